/**
 * The result of inspecting a guest's program before it runs. The literal imports of its own files are followed once, to
 * find the directory that becomes /app and to report a program that Node could not start. Modules are loaded only at
 * run time.
 */
import * as fs from "node:fs";
import { isBuiltin } from "node:module";
import * as path from "node:path";
import { quoted, UsageError } from "../../command/errors.ts";
import { runAs } from "../../guards/guards.ts";
import type { Replacements } from "../modules/replacements.ts";
import { isPath, Resolver } from "../modules/resolver.ts";
import { type Source, sourceOf } from "../modules/source.ts";
import { firstBasesOf, isOwnProgram } from "./own-programs.ts";
import { isHiddenFile, manifestFolder, manifestOf, Project, packagesHolder, realOrNull } from "./project.ts";
import { ancestorsOf, isInPackages, isWithin } from "../../files/paths.ts";
import { forgettable } from "../../user-code/reload.ts";

export type GuestProgram = {
  /** The real path of the entry file. */
  readonly entry: string;
  /** The entry file's path as the guest sees it, such as "/app/server.ts". */
  readonly name: string;
  readonly project: Project;
  readonly resolver: Resolver;
  /** The real paths of the program's own files, as far as following its imports statically can find them. */
  readonly files: readonly string[];
  /**
   * The absolute specifiers in the program's imports, which are real paths. Any other absolute path is treated as a
   * guest path.
   */
  readonly absolute: ReadonlySet<string>;
  /** The guest paths of the directories that contain the program's own files, excluding packages. */
  readonly folders: readonly string[];
};

const known = forgettable(new Map<string, GuestProgram>());

/**
 * Inspects the program with this entry file, and caches the result. `root` is the directory to show as /app. Throws
 * UsageError for a syntax error or an unresolved `import` declaration that would stop Node before the program starts.
 */
export function programOf(entry: string, root?: string, replace: Replacements = {}): GuestProgram {
  const first = firstBasesOf(entry);
  const key = [entry, root, JSON.stringify(replace), ...first].join("\0");
  const program = known.get(key) ?? runAs(null, () => inspect(entry, root, new Resolver(first), replace));
  known.set(key, program);
  return program;
}

function inspect(
  given: string,
  givenRoot: string | undefined,
  resolver: Resolver,
  replace: Replacements,
): GuestProgram {
  const entry = realOrNull(given);
  if (entry === null || !fs.statSync(entry).isFile())
    throw new UsageError(`There is no file ${quoted(given)} to run as a guest.`);
  const wanted = givenRoot === undefined ? undefined : realOrNull(givenRoot);
  if (wanted === null || (wanted !== undefined && !isWithin(given, givenRoot!)))
    throw new UsageError(`root must be a directory that holds ${quoted(given)}, found ${quoted(givenRoot)}.`);
  const start = packagesHolder(entry) ?? path.dirname(entry);
  const found = wanted ?? topOf(start);
  const { files, holders, absolute } = follow(entry, found, resolver, replace);
  const own = files.filter((file) => !isInPackages(file)).map((file) => path.dirname(file));
  const root = wanted === undefined ? commonFolder([start, ...own, ...holders]) : commonFolder([wanted, ...own]);
  const project = new Project(root, found ?? commonFolder([start, ...own]), files);
  const folders = [...new Set(own)].map((folder) => project.guestPath(folder)!).sort(); // `root` contains them all
  return { entry, name: project.admit(entry), project, resolver, files, absolute, folders };
}

/** Returns the workspace root above a directory, or else the directory of the nearest package.json, or else null. */
export function topOf(folder: string): string | null {
  const nearest = manifestFolder(folder);
  const isWorkspace = (each: string): boolean =>
    manifestOf(each).workspaces !== undefined || fs.existsSync(path.join(each, "pnpm-workspace.yaml"));
  return nearest === null ? null : (ancestorsOf(nearest).find(isWorkspace) ?? nearest);
}

/**
 * Follows imports from the entry file. Returns the program's own files, and the ancestor directories whose node_modules
 * it uses.
 */
function follow(
  entry: string,
  top: string | null,
  resolver: Resolver,
  replace: Replacements,
): Pick<GuestProgram, "files" | "absolute"> & { readonly holders: readonly string[] } {
  /**
   * The files found so far. The value is true if Node loads the file before running any code, through `import`
   * declarations only.
   */
  const files = new Map([[entry, true]]);
  const holders = new Set<string>();
  const absolute = new Set<string>();
  for (const specifier of [...Object.keys(replace).filter(isPath), ...Object.values(replace)]) {
    if (specifier === false) continue;
    const found = resolver.resolve(specifier, entry, "require");
    if ("code" in found) throw cannotLoad(entry, `Could not resolve ${quoted(specifier)} of the option replace`);
    if (!found.isPackage && !files.has(found.file)) files.set(found.file, false);
  }
  for (const [file, isNeeded] of files) {
    const source = read(file, isNeeded, entry);
    for (const specifier of source?.specifiers() ?? []) {
      // Skip built-in modules. Guests have node:sqlite even on versions of Node that lack it.
      if (isBuiltin(specifier) || specifier === "node:sqlite") continue;
      if (!isPath(specifier) && Object.hasOwn(replace, specifier)) continue;
      const isDeclared = isNeeded && source!.declaredImports().includes(specifier);
      const found = resolver.resolve(
        specifier,
        file,
        source!.format === "module" && !source!.isCompiled ? "import" : "require",
      );
      if ("code" in found && isDeclared && !source!.isCompiled)
        throw cannotLoad(entry, `Could not resolve ${quoted(specifier)} (${placeOf(specifier, source!, entry)})`);
      if ("code" in found || isHiddenFile(found.file)) continue;
      if (path.isAbsolute(specifier)) absolute.add(specifier);
      const isOwn = !found.isPackage || (top !== null && isWithin(found.file, top));
      const holder = packagesHolder(found.file);
      if (holder !== null && isWithin(entry, holder)) holders.add(holder);
      else if (found.isPackage) holders.add(linkHolder(file, specifier) ?? path.dirname(entry));
      if (!((holder === null && isOwn) || isOwnProgram(found.file)) || files.get(found.file) === true) continue;
      // If the file turns out to be statically imported, move it to the end of the map, so that it is visited again as
      // required.
      if (isDeclared) files.delete(found.file);
      if (!files.has(found.file)) files.set(found.file, isDeclared);
    }
  }
  return { files: [...files.keys()], absolute, holders: [...holders].filter((holder) => isWithin(entry, holder)) };
}

function read(file: string, isNeeded: boolean, entry: string): Source | null {
  if (/\.(?:json|node)$/.test(file)) return null;
  try {
    return sourceOf(file);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    if (!isNeeded) return null;
    const { line } = error as SyntaxError & { line?: number };
    throw cannotLoad(entry, `${error.message} (${path.relative(path.dirname(entry), file)}:${line ?? 1})`);
  }
}

function linkHolder(importer: string, specifier: string): string | undefined {
  const hasLink = (folder: string): boolean =>
    fs.existsSync(path.join(folder, "node_modules", specifier.split("/")[0]!));
  return ancestorsOf(path.dirname(importer)).find(hasLink);
}

function placeOf(specifier: string, { file, text }: Source, entry: string): string {
  const line = text.split("\n").findIndex((each) => [`"${specifier}"`, `'${specifier}'`].some((s) => each.includes(s)));
  return `${path.relative(path.dirname(entry), file)}:${line + 1}`;
}

function cannotLoad(entry: string, why: string): UsageError {
  return new UsageError(`The guest ${path.basename(entry)} cannot be loaded: ${why}. Entry file: ${entry}`);
}

function commonFolder(folders: readonly string[]): string {
  return ancestorsOf(folders[0]!).find((folder) => folders.every((each) => isWithin(each, folder))) ?? folders[0]!;
}
