/** The process that bundles one guest: `make.ts ENTRY WITHIN OUT [BASE...]`. Writes a BundleRecord; errors go to stderr. */
import * as fs from "node:fs";
import { isBuiltin, SourceMap, type SourceMapPayload } from "node:module";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { BuildFailure, Message, Metafile } from "esbuild";
import { loadEsbuild } from "../../esbuild.ts";
import { type BundleRecord, hashOf, hashOfFile, importedFolder, mapFileOf } from "./bundle.ts";
import { type LineTable, makeLineTable } from "./lines.ts";
import { absentFiles, deferMissing, isMissing, missingAtStart, unresolvedIn } from "./missing.ts";
import { asFunction, LINES_BEFORE } from "./module-text.ts";
import { isOwnProgram, packageNameOf, resolveOptional } from "./optional.ts";
import { guestPath, keepPlaces, placeIn } from "./places.ts";

const [entry, within, out, ...first] = process.argv.slice(2) as [string, string, string, ...string[]];
/** The tsconfig.json files that were read or looked for. */
const consulted = new Set<string>();

type Built = {
  readonly text: string;
  readonly map: string;
  readonly files: readonly string[];
  readonly packages: BundleRecord["packages"];
  readonly absent: readonly string[];
};

/** One text, with the files that went into it. */
async function build(entry: string, format: "cjs" | "esm", unresolved: ReadonlyMap<string, Message>): Promise<Built> {
  const esbuild = await loadEsbuild();
  const { outputFiles, metafile } = await esbuild.build({
    entryPoints: [entry],
    absWorkingDir: path.dirname(entry),
    bundle: true,
    platform: "node",
    format,
    target: "node20",
    // What stays of import() becomes a call of the guest's own require.
    supported: { "dynamic-import": false },
    // Nothing is written: the map names its sources relative to this.
    outfile: path.join(path.dirname(entry), "bundle.js"),
    write: false,
    sourcemap: "external",
    sourcesContent: false,
    metafile: true,
    logLevel: "silent",
    legalComments: "none",
    plugins: [
      keepPlaces(consulted),
      ...(isOwnProgram(entry) ? [resolveOptional(first)] : []),
      ...(unresolved.size > 0 ? [deferMissing(unresolved)] : []),
    ],
  });
  const { entryPoint } = Object.values(metafile.outputs).find((output) => output.entryPoint !== undefined)!;
  const errors = missingAtStart(metafile, entryPoint!).map((specifier) => unresolved.get(specifier));
  if (errors.length > 0) throw new Error(describe({ errors }));
  const base = path.dirname(entry);
  const files = Object.keys(metafile.inputs)
    .filter((input) => !isMissing(input))
    .map((input) => path.resolve(base, input));
  const [map, text] = [".map", ".js"].map((end) => outputFiles.find(({ path }) => path.endsWith(end))!.text);
  const packages = packagesOf(metafile, base);
  // The text becomes the body of a function, where the line of the interpreter is a syntax error.
  return { text: text!.replace(/^#!.*/, ""), map: map!, files, packages, absent: absentFiles(metafile, base) };
}

/** Builds again for as long as the errors are ones that another way of building avoids. */
async function buildAnyhow(entry: string): Promise<Built & { readonly isModule: boolean }> {
  let isModule = false;
  const unresolved = new Map<string, Message>();
  for (;;) {
    try {
      return { ...(await build(entry, isModule ? "esm" : "cjs", unresolved)), isModule };
    } catch (error) {
      const more = [...unresolvedIn(error)].filter(([specifier]) => !unresolved.has(specifier));
      const awaits: boolean = !isModule && /Top-level await/.test(describe(error));
      if (more.length === 0 && !awaits) throw error;
      for (const [specifier, message] of more) unresolved.set(specifier, message);
      isModule ||= awaits;
    }
  }
}

/** Each package once for each directory that imports it. */
function packagesOf({ inputs }: Metafile, base: string): BundleRecord["packages"] {
  const found = new Map<string, readonly [string, string]>();
  for (const [input, { imports }] of Object.entries(inputs)) {
    const file = path.resolve(base, input);
    for (const { original, path: resolved } of imports) {
      const specifier = original ?? resolved;
      if (!/^[@\w]/.test(specifier) || isBuiltin(specifier)) continue;
      const name = packageNameOf(specifier);
      found.set(`${path.dirname(file)}\0${name}`, [file, name]);
    }
  }
  return [...found.values()].map(([importer, name]) => [importer, name, importedFolder(importer, name, first)]);
}

function linesOf(code: string, map: SourceMapPayload, root: string): LineTable {
  const found = new SourceMap(map);
  return makeLineTable(
    code.split("\n").length,
    (line) => {
      const place = found.findEntry(line, Number.MAX_SAFE_INTEGER);
      if (!("originalSource" in place) || place.originalSource === undefined) return null;
      return { file: place.originalSource, line: place.originalLine };
    },
    (url) => (url.startsWith("file:") ? guestPath(root, fileURLToPath(url)) : url),
  );
}

/** The source map of the final text, with absolute sources. */
function mapOf({ map }: Built, entry: string, linesBefore: number): SourceMapPayload {
  const { sources, mappings } = JSON.parse(map) as { sources: string[]; mappings: string };
  const base = pathToFileURL(entry);
  return {
    ...JSON.parse(map),
    sources: sources.map((source) => new URL(source, base).href),
    mappings: ";".repeat(linesBefore) + mappings,
  };
}

async function make(entry: string): Promise<{ record: BundleRecord; map: object }> {
  const built = await buildAnyhow(entry);
  const { files, packages, absent, isModule } = built;
  const linesBefore = isModule ? LINES_BEFORE : 0;
  const text = isModule ? asFunction(built.text) : built.text;
  const root = rootOf(within === path.dirname(entry) ? files : [...files, within + path.sep + path.basename(entry)]);
  const inputs = Object.fromEntries(files.map((file) => [file, hashOf(fs.readFileSync(file))]));
  const configs = Object.fromEntries([...consulted].map((file) => [file, hashOfFile(file)]));
  const code = placeIn(text, root);
  const map = mapOf(built, entry, linesBefore);
  const lines = linesOf(code, map, root);
  return {
    record: { name: guestPath(root, entry), root, code, inputs, configs, packages, absent, lines },
    map,
  };
}

/**
 * The directory that the guest sees as /app. It is never inside node_modules: a guest may read the files of its packages,
 * and those are recognized by that part of their path.
 */
function rootOf(files: readonly string[]): string {
  const parts = commonFolder(files).split(path.sep);
  const at = parts.indexOf("node_modules");
  return (at === -1 ? parts : parts.slice(0, at)).join(path.sep) || path.sep;
}

/** The folder that holds all of them. */
function commonFolder(files: readonly string[]): string {
  let folder = path.dirname(files[0]!);
  while (!files.every((file) => file.startsWith(folder === path.sep ? folder : folder + path.sep)))
    folder = path.dirname(folder);
  return folder;
}

function describe(error: unknown): string {
  const { errors } = error as BuildFailure;
  if (!Array.isArray(errors)) return error instanceof Error ? error.message : String(error);
  return errors
    .slice(0, 5)
    .map(({ text, location }) =>
      // What a plugin throws is placed in esbuild itself.
      location === null || location.file.endsWith("esbuild/lib/main.js")
        ? text
        : `${text} (${location.file}:${location.line})`,
    )
    .join("\n");
}

/** Several processes may want the same guest at once: each writes a file of its own, and the last one wins. */
function writeJson(file: string, value: object): void {
  const part = `${file}.${process.pid}`;
  fs.writeFileSync(part, JSON.stringify(value));
  fs.renameSync(part, file);
}

try {
  const { record, map } = await make(entry);
  fs.mkdirSync(path.dirname(out), { recursive: true });
  writeJson(mapFileOf(out), map);
  writeJson(out, record);
} catch (error) {
  process.stderr.write(`${describe(error)}\n`);
  process.exitCode = 1;
}
