/**
 * A guest's program and its packages as one text. It is made by a process of its own, once for the same files: the text
 * is kept in a cache, together with a hash of each file that went into it.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { quoted, UsageError } from "../../errors.ts";
import { runAs } from "../../guards.ts";
import { overlayFolder } from "../../loader/overlay.mjs";
import { isOptionalPackage } from "../../package-table.ts";
import { findPackage, packageFolder, searchPath } from "../../packages.ts";
import { ownProgram } from "../../spawn.ts";
import type { LineTable } from "./lines.ts";
import { firstBasesOf, isOwnProgram } from "./optional.ts";
import { ownFolders } from "./places.ts";

export type Bundle = {
  /** Where the guest believes its program to be: "/app/server.ts". */
  readonly name: string;
  /** The real folder that the guest sees as "/app". */
  readonly root: string;
  readonly code: string;
  /** SHA-256 of the code. */
  readonly hash: string;
  /** The real files that went into it. */
  readonly files: readonly string[];
  /** The folders that hold the program's own files, not those of packages, as the guest sees them. */
  readonly folders: readonly string[];
  readonly lines: LineTable;
  /** The file that holds the source map of the code. */
  readonly mapFile: string;
};

/** What the cache keeps, and the bundling process writes. */
export type BundleRecord = {
  readonly name: string;
  readonly root: string;
  readonly code: string;
  /** Absolute paths with the SHA-256 of what was in them. */
  readonly inputs: { readonly [file: string]: string };
  /** The same for configuration files; null for one that does not exist. */
  readonly configs: { readonly [file: string]: string | null };
  /**
   * Where each imported package was; null if it was not installed. After an upgrade pnpm keeps the files of the previous
   * version, so the inputs alone would look unchanged.
   */
  readonly packages: readonly (readonly [importer: string, name: string, folder: string | null])[];
  /** Files that would resolve an import if they existed. */
  readonly absent: readonly string[];
  readonly lines: LineTable;
};

/** Part of the key: a cache that another way of bundling has written is not read. */
const FORMAT = 12;
const known = new Map<string, Bundle>();

/**
 * The bundle of an entry file; throws UsageError when it cannot be made. The same for as long as the process lives. Its
 * root is `within` or a folder above that.
 */
export function bundleOf(entry: string, within: string = path.dirname(entry)): Bundle {
  const first = firstBasesOf(entry);
  const key = [entry, within, ...first].join("\0");
  let bundle = known.get(key);
  if (bundle === undefined) {
    const file = runAs(null, () => cacheFileOf(entry, within, first));
    const { name, root, code, inputs, lines } = runAs(null, () => recordOf(entry, within, file, first));
    const files = Object.keys(inputs);
    bundle = {
      name,
      root,
      code,
      hash: hashOf(code),
      files,
      folders: ownFolders(root, files),
      lines,
      mapFile: mapFileOf(file),
    };
    known.set(key, bundle);
  }
  return bundle;
}

export function hashOf(contents: string | Uint8Array): string {
  return createHash("sha256").update(contents).digest("hex");
}

export function mapFileOf(cacheFile: string): string {
  return cacheFile.replace(/(\.json)?$/, ".map");
}

function cacheFileOf(entry: string, within: string, first: readonly string[]): string {
  // Packages of a workspace share one Seedbed, and each may have its own versions.
  const bases = isOwnProgram(entry) ? [...first, process.cwd()] : [];
  const key = hashOf([FORMAT, process.version, entry, within, ...bases].join("\0"));
  return path.join(overlayFolder() ?? cacheFolder(entry), `${key.slice(0, 32)}.json`);
}

function recordOf(entry: string, within: string, file: string, first: readonly string[]): BundleRecord {
  if (!fs.existsSync(entry)) throw new UsageError(`There is no file ${quoted(entry)} to run as a guest.`);
  const cached = read(file);
  // All processes of an overlay run its first bundle.
  if (cached !== null && overlayFolder() !== null) return cached;
  if (cached !== null && isCurrent(cached, first) && fs.existsSync(mapFileOf(file))) return cached;
  make(entry, within, file, first);
  const made = read(file);
  if (made === null) throw new Error(`The bundle of ${entry} was not written to ${file}.`);
  return made;
}

function isCurrent({ inputs, configs, packages, absent }: BundleRecord, first: readonly string[]): boolean {
  return (
    Object.entries({ ...inputs, ...configs }).every(([input, hash]) => hashOfFile(input) === hash) &&
    !absent.some((file) => fs.existsSync(file)) &&
    packages.every(([importer, name, folder]) => importedFolder(importer, name, first) === folder)
  );
}

/** The directory of the package that `importer` gets for this name. */
export function importedFolder(importer: string, name: string, first: readonly string[]): string | null {
  if (isOwnProgram(importer) && isOptionalPackage(name))
    return findPackage(name, searchPath(name, first))?.folder ?? null;
  return packageFolder(name, path.dirname(importer));
}

/** With the packages of the project where there are some, so that it goes with them. */
function cacheFolder(entry: string): string {
  for (let folder = path.dirname(entry); ; folder = path.dirname(folder)) {
    const modules = path.join(folder, "node_modules");
    if (fs.existsSync(modules)) return path.join(modules, ".cache", "seedbed");
    if (path.dirname(folder) === folder) return path.join(os.tmpdir(), `seedbed-${os.userInfo().uid}`);
  }
}

function read(file: string): BundleRecord | null {
  try {
    return JSON.parse(fs.readFileSync(file, "utf8")) as BundleRecord;
  } catch {
    return null;
  }
}

export function hashOfFile(file: string): string | null {
  try {
    return hashOf(fs.readFileSync(file));
  } catch {
    return null;
  }
}

function make(entry: string, within: string, out: string, first: readonly string[]): void {
  const { status, stderr } = spawnSync(
    process.execPath,
    [...ownProgram("make", import.meta.url), entry, within, out, ...first],
    {
      encoding: "utf8",
      stdio: ["ignore", "ignore", "pipe"],
    },
  );
  if (status !== 0)
    throw new UsageError(`The guest ${path.basename(entry)} cannot be bundled: ${stderr.trim()}. Entry file: ${entry}`);
}
