/** Finds the corpus folders of a project. A project's root is the nearest folder with a package.json or a .git. */
import * as fs from "node:fs";
import * as path from "node:path";
import { entriesOf, foldersUpTo } from "../../runtime/files/find-file.ts";
import { packageRoot } from "../../runtime/sources/version.ts";
import { CORPUS_FOLDER, corpusFilesOf, entriesIn, hasRepros } from "./file.ts";

/** Maximum number of folders to scan. Outside a project, the working folder may contain a whole disk. */
const FOLDERS_MAX = 20_000;
/** Names of folders that are not scanned, because they hold packages or stale copies of the sources. */
const SKIPPED = /^(\..*|node_modules|dist|build)$/;

/**
 * Returns the corpus folder of the working folder, and the corpus folders next to and above a scenario's file. The
 * paths are relative to the working folder.
 */
export function corpusFoldersOf(file: string | null): string[] {
  return withOthers(file === null ? [] : upToProject(path.dirname(path.resolve(file))));
}

/**
 * Returns the corpus files of a scenario: those next to or above its source file, and any left behind when it moved.
 */
export function corpusFilesFor(name: string, file: string | null): string[] {
  const near = corpusFoldersOf(file);
  // Look beyond the project too: the scenario may have moved into a package of a larger repository.
  const around = file === null ? [] : reachableCorpusFolders(path.dirname(file));
  const far = around.filter((folder) => !near.includes(folder));
  const isLeftBehind = (corpus: string): boolean =>
    hasRepros(corpus) && recordedFilesOf(corpus).every((each) => fs.realpathSync(each) === fs.realpathSync(file!));
  return [...corpusFilesOf(name, near), ...corpusFilesOf(name, far).filter(isLeftBehind)];
}

/**
 * Returns the existing scenario files that the entries of a corpus file refer to. Each is looked for at its recorded
 * path, and relative to the corpus folder's parent in case both were moved together.
 */
export function recordedFilesOf(corpus: string): string[] {
  const parent = path.dirname(path.dirname(corpus));
  const places = entriesIn(corpus).flatMap(({ repro }) => repro.file ?? []);
  const ends = (place: string): string[] => place.split("/").map((_, i, parts) => parts.slice(i).join("/"));
  const files = places.flatMap((place) => [
    path.resolve(place),
    ...ends(place).map((end) => path.resolve(parent, end)),
  ]);
  return [...new Set(files)].filter((each) => fs.existsSync(each));
}

/** The top folder of the project around `start`. */
export function projectOf(start: string): string {
  return upToProject(path.resolve(start)).at(-1)!;
}

/** Returns the corpus folder of the working folder, and all other corpus folders in its project. */
export function allCorpusFolders(): string[] {
  return withOthers(isSeedbed(".") ? [] : projectFolders(".").map(({ folder }) => folder));
}

/**
 * Returns the project's corpus folders, plus those from `start` up to the root of its git repository. A campaign looks
 * there for entries that a moved scenario left behind.
 */
export function reachableCorpusFolders(start: string): string[] {
  const home = path.resolve(start);
  return [...new Set([...allCorpusFolders(), ...withOthers(foldersUpTo([".git"], home) ?? [home])])];
}

/** The folders of the project around `start`, breadth first, with the names of their files. */
export function projectFolders(start: string): { readonly folder: string; readonly files: readonly string[] }[] {
  const folders = [projectOf(start)];
  const found = [];
  for (const folder of folders) {
    const entries = entriesOf(folder);
    const inner = entries.filter((each) => each.isDirectory() && !SKIPPED.test(each.name));
    if (folders.length < FOLDERS_MAX) for (const { name } of inner) folders.push(path.join(folder, name));
    found.push({ folder, files: entries.flatMap((each) => (each.isFile() ? each.name : [])) });
  }
  return found;
}

export function isSeedbed(folder: string): boolean {
  return fs.realpathSync(folder) === fs.realpathSync(packageRoot());
}

function withOthers(parents: readonly string[]): string[] {
  const others = parents
    .filter((parent) => entriesOf(path.join(parent, CORPUS_FOLDER)).length > 0 && !isSeedbed(parent))
    .map((parent) => path.relative(".", path.join(fs.realpathSync(parent), CORPUS_FOLDER)));
  return [...new Set([CORPUS_FOLDER, ...others])];
}

function upToProject(start: string): string[] {
  return foldersUpTo(["package.json", ".git"], start) ?? [start];
}
