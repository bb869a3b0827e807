/**
 * Converts the execution counts of compiled scripts to the coverage of source files.
 *
 * A script does not mirror a file's code: bundlers drop unused functions and add helpers, and one file may be part of
 * several scripts. So the statements, functions and branches of a file are listed from the file alone. Each script then
 * adds its counts to the items that start at the same position.
 */
import * as fs from "node:fs";
import { pathToFileURL } from "node:url";
import { loadEsbuild } from "../../runtime/packages/esbuild.ts";
import type { Range } from "./counts.ts";
import { makeIgnore, type SyntaxNode } from "./ignored.ts";
import type { FileCoverage, Libraries, Location } from "./libraries.ts";
import { parseMap, type Script } from "./script.ts";

/**
 * Returns the file's coverage with all counts at 0, or undefined if an ignore comment excludes the file. Throws if the
 * file cannot be parsed.
 */
export async function emptyCoverage(file: string, libraries: Libraries): Promise<FileCoverage | undefined> {
  const found = (await coverageOf(await asScript(file), [], libraries)).get(file);
  if (found === undefined) return undefined;
  const { path, statementMap, fnMap, branchMap, s, f, b } = found;
  // Remove constructors that are not in the source. The compiler adds them to initialize fields.
  const lines = fs.readFileSync(file, "utf8").split("\n");
  for (const [id, { name, decl }] of Object.entries(fnMap))
    if (name === "constructor" && !lines[decl.start.line - 1]?.includes("constructor"))
      for (const table of [fnMap, f]) Reflect.deleteProperty(table, id);
  return { path, statementMap, fnMap, branchMap, s, f, b };
}

async function asScript(file: string): Promise<Script> {
  const text = fs.readFileSync(file, "utf8");
  if (/\.[cm]?js$/.test(file)) return { files: [file], code: text, map: null };
  // Use esbuild's `build`, because `transform` does not read tsconfig.json. No file is written.
  const { outputFiles } = await (await loadEsbuild()).build({
    entryPoints: [file],
    outfile: `${file}.js`,
    write: false,
    target: "node20",
    sourcemap: "external",
    sourcesContent: false,
    logLevel: "silent",
  });
  const [map, code] = [".map", ".js"].map((end) => outputFiles.find(({ path }) => path.endsWith(end))!.text);
  const parsed = parseMap(map!, pathToFileURL(file).href);
  // Include the source text, in which ast-v8-to-istanbul looks for ignore comments.
  return { files: [file], code: code!, map: { ...parsed, sourcesContent: parsed.sources.map(() => text) } };
}

/** Converts a script's execution counts to Istanbul coverage, keyed by source file. */
export async function coverageOf(
  { files, code, map }: Script,
  ranges: readonly Range[],
  { parse, convert }: Libraries,
): Promise<Map<string, FileCoverage>> {
  const parseAs = (sourceType: string): SyntaxNode =>
    parse(code, { ecmaVersion: "latest", sourceType, allowReturnOutsideFunction: true });
  let ast: SyntaxNode;
  try {
    ast = parseAs("module");
  } catch {
    ast = parseAs("script");
  }
  const converted = await convert({
    // Disable the sourceMappingURL comment, or ast-v8-to-istanbul would load the map that it names.
    code: code.replaceAll("sourceMappingURL=", "sourceMappingURL:"),
    ast,
    sourceMap: map ?? undefined,
    coverage: { url: pathToFileURL(files[0]!).href, functions: [{ ranges }] },
    ignoreNode: makeIgnore(),
  });
  return new Map(Object.entries(converted));
}

/** Adds the counts that one script has for a file (`part`) to that file's `total`. */
export function addCounts(total: FileCoverage, part: FileCoverage): void {
  for (const [to, from] of pairs(statementsOf(total), statementsOf(part))) total.s[to]! += part.s[from]!;
  for (const [to, from] of pairs(functionsOf(total), functionsOf(part))) total.f[to]! += part.f[from]!;
  // Clamp branch counts at 0. The count of an implicit else is a difference, which an exception can make negative.
  for (const [to, from] of pairs(branchesOf(total), branchesOf(part)))
    total.b[to] = total.b[to]!.map((count, arm) => count + Math.max(0, part.b[from]![arm] ?? 0));
}

type Place = { readonly id: string; readonly kind: string; readonly at: Location };

function statementsOf({ statementMap }: FileCoverage): Place[] {
  return Object.entries(statementMap).map(([id, at]) => ({ id, kind: "", at }));
}

function functionsOf({ fnMap }: FileCoverage): Place[] {
  return Object.entries(fnMap).map(([id, { loc }]) => ({ id, kind: "", at: loc }));
}

function branchesOf({ branchMap }: FileCoverage): Place[] {
  return Object.entries(branchMap).map(([id, { type, loc }]) => ({ id, kind: type, at: loc }));
}

/**
 * Matches the ids of two lists of source positions by line and column. Positions left over are matched by their order
 * within the line, because rewriting `import.meta` shifts columns.
 */
function pairs(wanted: readonly Place[], given: readonly Place[]): (readonly [string, string])[] {
  const found: (readonly [string, string])[] = [];
  const pairBy = (keyOf: (place: Place) => string, some: readonly Place[], others: readonly Place[]) => {
    const waiting = new Map<string, Place[]>();
    for (const place of others) waiting.set(keyOf(place), [...(waiting.get(keyOf(place)) ?? []), place]);
    const unpaired = some.filter((place) => {
      const other = waiting.get(keyOf(place))?.shift();
      if (other !== undefined) found.push([place.id, other.id]);
      return other === undefined;
    });
    return [unpaired, [...waiting.values()].flat()] as const;
  };
  const rest = pairBy(({ kind, at }) => `${kind} ${at.start.line} ${at.start.column}`, wanted, given);
  pairBy(({ kind, at }) => `${kind} ${at.start.line}`, ...rest);
  return found;
}
