/**
 * A guest's program and its packages as one text. It is made by a process of its own, once for the same files: the text
 * is kept in a cache, together with a hash of each file that went into it.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as os from "node:os";
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/errors.ts";
import { runAs } from "../../runtime/guards.ts";
import { ownProgram } from "../../runtime/spawn.ts";
import type { LineTable } from "./lines.ts";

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
  readonly lines: LineTable;
};

/** What the cache keeps, and the bundling process writes. */
export type BundleRecord = {
  readonly name: string;
  readonly root: string;
  readonly code: string;
  /** Absolute paths with the SHA-256 of what was in them. */
  readonly inputs: { readonly [file: string]: string };
  /** Optional packages that were not installed, each with the file that asks for it. */
  readonly absent: readonly (readonly [importer: string, specifier: string])[];
  readonly lines: LineTable;
};

/** Part of the key: a cache that another way of bundling has written is not read. */
const FORMAT = 7;
const known = new Map<string, Bundle>();

/** The bundle of an entry file; throws UsageError when it cannot be made. The same for as long as the process lives. */
export function bundleOf(entry: string): Bundle {
  let bundle = known.get(entry);
  if (bundle === undefined) {
    const { name, root, code, inputs, lines } = runAs(null, () => recordOf(entry));
    bundle = { name, root, code, hash: hashOf(code), files: Object.keys(inputs), lines };
    known.set(entry, bundle);
  }
  return bundle;
}

export function hashOf(contents: string | Uint8Array): string {
  return createHash("sha256").update(contents).digest("hex");
}

function recordOf(entry: string): BundleRecord {
  if (!fs.existsSync(entry)) throw new UsageError(`There is no file ${quoted(entry)}, so no guest can be made of it.`);
  const file = path.join(cacheFolder(entry), `${hashOf(`${FORMAT}\0${process.version}\0${entry}`).slice(0, 32)}.json`);
  const cached = read(file);
  if (cached !== null && isCurrent(cached)) return cached;
  make(entry, file);
  const made = read(file);
  if (made === null) throw new Error(`The bundle of ${entry} was not written to ${file}.`);
  return made;
}

function isCurrent({ inputs, absent }: BundleRecord): boolean {
  return Object.entries(inputs).every(([input, hash]) => hashOfFile(input) === hash) && !absent.some(isInstalled);
}

export function isInstalled([importer, specifier]: BundleRecord["absent"][number]): boolean {
  const name = specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");
  const folders = createRequire(importer).resolve.paths(name);
  // Null for a module of Node.
  return folders?.some((folder) => fs.existsSync(path.join(folder, name))) ?? true;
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

function hashOfFile(file: string): string | null {
  try {
    return hashOf(fs.readFileSync(file));
  } catch {
    return null;
  }
}

function make(entry: string, out: string): void {
  const { status, stderr } = spawnSync(process.execPath, [...ownProgram("make", import.meta.url), entry, out], {
    encoding: "utf8",
    stdio: ["ignore", "ignore", "pipe"],
  });
  if (status !== 0)
    throw new UsageError(`The guest ${path.basename(entry)} cannot be bundled: ${stderr.trim()}. It is ${entry}.`);
}
