/**
 * Identifies the code of a run: a SHA-256 for each layer of Seedbed and each file of a user's scenario, and the git
 * commit if there is one.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { importsOf } from "../user-code/imports.ts";
import { LAYERS, type Layer, runLayerOf } from "./layers.ts";
import { toolRoot } from "./version.ts";
import { isSameHash, withVerbatimHash, withLineFeeds } from "./line-endings.ts";

export type Sources = { readonly [layerOrFile: string]: string };

/** The value that is stored instead of a hash for an import that could not be resolved. */
const NOT_HASHED = "not hashed";

/** Where `npm run build` stores the hashes of the files that it has bundled, relative to dist/. */
export const BUILT_HASHES = "bundle/hashes.json";

let hashed: Sources | null = null;

/**
 * Returns a hash for each layer of Seedbed that can affect runs, excluding tests and documents. The result is cached,
 * because a process keeps running the code that it started with.
 */
export function hashSources(): Sources {
  const built = path.join(toolRoot(), BUILT_HASHES);
  hashed ??= fs.existsSync(built) ? (JSON.parse(fs.readFileSync(built, "utf8")) as Sources) : hashLayers(toolRoot());
  return hashed;
}

/** Computes the hash of each layer that can affect runs, by reading its files below `root`. */
export function hashLayers(root: string): Sources {
  const sources: Record<string, string> = {};
  for (const layer of LAYERS.filter(({ changesRuns }) => changesRuns))
    sources[layer.name] = hashFiles(codeOf(layer, root, layer.path), path.join(root, layer.path));
  return sources;
}

/**
 * Hashes a user's file and everything that it imports (user-code/imports.ts). The keys are paths relative to `base`,
 * with slashes, so a project that is moved or copied has the same keys and hashes.
 */
export function hashUserFile(file: string, base: string = path.dirname(file)): Sources {
  const { files, packages, unknown } = importsOf(file);
  const sources: Record<string, string> = {};
  for (const each of files) sources[portable(path.relative(base, each))] = hashFile(each);
  for (const [name, manifest] of packages) sources[`package ${name}`] = hashFile(manifest);
  for (const name of unknown) sources[`import ${JSON.stringify(name)}`] = NOT_HASHED;
  return sources;
}

/** Returns the hash of a single file, without its imports. `hashUserFile` records this hash for each file. */
export function hashFile(file: string): string {
  return hashFiles([file], path.dirname(file));
}

/** Converts a path to forward slashes, so that stored paths are the same on every platform. */
export function portable(file: string): string {
  return file.split(path.sep).join("/");
}

/**
 * Lists the code files of a layer below `folder`, which is relative to `root`. The folder may be missing, because the
 * package omits unused code.
 */
function codeOf(layer: Layer, root: string, folder: string): string[] {
  if (!fs.existsSync(path.join(root, folder))) return [];
  return fs.readdirSync(path.join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const name = `${folder}/${entry.name}`;
    if (runLayerOf(name) !== layer) return [];
    if (entry.isDirectory()) return codeOf(layer, root, name);
    return entry.isFile() && isCode(entry.name) ? [path.join(root, name)] : [];
  });
}

/** True for source files. TLA+ specifications count as code, because runs are checked against them. */
function isCode(name: string): boolean {
  return /(?<!\.d)\.[cm]?[jt]s$/.test(name) || name.endsWith(".tla");
}

function hashFiles(files: readonly string[], base: string): string {
  const names = files.map((file) => portable(path.relative(base, file))).sort();
  return hashCode(
    Buffer.concat(
      names.flatMap((name) => [Buffer.from(`${name}\0`), fs.readFileSync(path.join(base, name)), Buffer.of(0)]),
    ),
  );
}

/** Returns the SHA-256 of source code, treating CRLF as LF. Compare such hashes with `isSameHash`. */
export function hashCode(bytes: Buffer): string {
  const sha256 = (text: string): string => createHash("sha256").update(text, "latin1").digest("hex");
  const text = bytes.toString("latin1");
  return text.includes("\r\n") ? withVerbatimHash(sha256(withLineFeeds(text)), sha256(text)) : sha256(text);
}

/** Returns the sorted names of the layers and files whose hashes differ between `then` and `now`. */
export function changedSources(then: Sources, now: Sources): string[] {
  const names = new Set([...Object.keys(then), ...Object.keys(now)]);
  // An unresolved import that is gone is not a change by itself: if it was removed, its file has another hash.
  const isGone = (name: string): boolean => then[name] === NOT_HASHED && now[name] === undefined;
  return [...names].filter((name) => !isSameHash(then[name], now[name]) && !isGone(name)).sort();
}

/** Returns the sorted names of the entries without a hash. Changes to those imports cannot be detected. */
export function unhashed(sources: Sources): string[] {
  return Object.keys(sources)
    .filter((name) => sources[name] === NOT_HASHED)
    .sort();
}

export type Commit = { readonly id: string; readonly isDirty: boolean };

/** Returns the git commit that is checked out in a folder. Null outside a git checkout, or if git is missing. */
export function gitCommit(cwd: string = "."): Commit | null {
  try {
    const git = (...args: string[]): string =>
      execFileSync("git", args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
    return { id: git("rev-parse", "HEAD"), isDirty: git("status", "--porcelain", "--untracked-files=no") !== "" };
  } catch {
    return null;
  }
}
