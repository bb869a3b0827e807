/**
 * The files that were installed with the program: its project and its packages. They are read from the real disk, and lie
 * below the simulated one. Before the guest changes one, it is copied to the simulated disk as if it had always been there.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { readCache } from "../../../sim/disk/file-data.ts";
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import type { Node } from "../../../sim/disk/names.ts";
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import { runAs } from "../../guards/guards.ts";
import type { Boot } from "../boot.ts";
import { type FileHash, type Fingerprint, hashOf } from "../project/fingerprint.ts";
import { isShipped } from "../project/own-programs.ts";
import type { GuestProgram } from "../project/program.ts";
import { isWithin, type Project, realOrNull } from "../project/project.ts";
import { isInPackages } from "../../files/paths.ts";
import { touch } from "../project/touched.ts";
import { parentOf } from "./paths.ts";
import { noteRead } from "../../loader/read-files.mjs";
import { forgettable } from "../../user-code/reload.ts";

type Entry = { readonly real: string; readonly size: number; readonly isDirectory: boolean };

/** By real path. Read once for the process, as the code is: WebAssembly modules have megabytes. */
const contents = forgettable(new Map<string, Uint8Array>());
const listings = forgettable(new Map<string, readonly string[]>());
const hashes = forgettable(new Map<string | Uint8Array, FileHash>());
/** By the guest's path. */
const entries = new WeakMap<Project, Map<string, Entry | null>>();
/** The paths that the simulated disk has taken over, by its root directory: a wiped disk has a new one. */
const copied = new WeakMap<Node, Set<string>>();

export class Assets {
  readonly #project: Project;
  readonly #disk: FileSystem;
  readonly #fingerprint: Fingerprint;
  readonly #seesProject: boolean;
  /** The `files` of the options. */
  readonly #named: readonly { readonly guest: string; readonly real: string }[];

  constructor({ host, options, fingerprint }: Boot, { project, name, entry }: GuestProgram) {
    this.#project = project;
    this.#disk = systemCallsOf(host.disk).fileSystem;
    this.#fingerprint = fingerprint;
    this.#seesProject = options.seesProject ?? !isShipped(entry);
    this.#named = (options.files ?? []).map((file) => ({
      guest: path.posix.resolve(path.posix.dirname(name), file),
      real: path.isAbsolute(file) ? (project.locate(file) ?? file) : path.resolve(path.dirname(entry), file),
    }));
    if (!entries.has(project)) entries.set(project, new Map());
  }

  /** Undefined where there is nothing. */
  status(file: string): { readonly size: number; readonly isDirectory: boolean } | undefined {
    const isMountPoint = (): boolean => this.#project.mountNames(file).length > 0;
    return this.#entryOf(file) ?? (isMountPoint() ? { size: 0, isDirectory: true } : undefined);
  }

  /** Undefined where there is no such file. All boots share the bytes. */
  read(file: string): Uint8Array | undefined {
    const entry = this.#entryOf(file);
    if (entry === null || entry.isDirectory) return undefined;
    const bytes = contents.get(entry.real) ?? runAs(null, () => new Uint8Array(fs.readFileSync(entry.real)));
    contents.set(entry.real, bytes);
    touch(entry.real);
    if (!isInPackages(file)) this.note(bytes);
    return bytes;
  }

  /** Adds what the guest has read of its project to the hash of the program. */
  note(read: string | Uint8Array): void {
    const hash = hashes.get(read) ?? runAs(null, () => hashOf(read));
    hashes.set(read, hash);
    this.#fingerprint(hash);
  }

  /** The names in a directory; undefined where there is none. */
  list(folder: string): readonly string[] | undefined {
    const entry = this.#entryOf(folder);
    if (entry === null) return this.status(folder) && this.#project.mountNames(folder);
    if (!entry.isDirectory) return undefined;
    const names = listings.get(entry.real) ?? runAs(null, () => fs.readdirSync(entry.real).sort());
    listings.set(entry.real, names);
    touch(entry.real);
    return names.filter((name) => this.#entryOf(path.posix.join(folder, name)) !== null);
  }

  /** Whether it is a file that the option `files` shows. */
  isNamed(file: string): boolean {
    return this.#namedPath(file) !== null && this.#entryOf(file)?.isDirectory === false;
  }

  /** Where a guest's path would be on the real disk. */
  locate(file: string): string | null {
    return this.#namedPath(file) ?? this.#project.locate(file);
  }

  /** The text of a file on the simulated disk, without an operation of the disk. */
  written(file: string): string | undefined {
    const node = this.#nodeAt(file);
    if (node === undefined || node.isDirectory) return undefined;
    return Buffer.from(readCache(node.data, 0, node.data.size)).toString();
  }

  /** Puts the installed directories above a path on the simulated disk, so that the guest can create it. */
  copyParents(file: string): void {
    const parent = parentOf(file);
    if (this.#nodeAt(parent) !== undefined) return;
    this.copyParents(parent);
    if (this.status(parent)?.isDirectory && this.#nodeAt(parentOf(parent))?.isDirectory) this.#disk.install(parent);
  }

  /** Moves an installed file, or a directory with all that it holds, to the simulated disk. */
  copy(file: string): void {
    this.copyParents(file);
    const status = this.status(file);
    // The crash checker rebuilds a disk from its recorded changes, and those have no installed files.
    if (status === undefined || this.#disk.isRebuilt || !this.#nodeAt(parentOf(file))?.isDirectory) return;
    if (status.isDirectory) this.#disk.install(file);
    else this.#disk.installFile(file, this.read(file)!);
    for (const name of this.list(file) ?? []) this.copy(`${file}/${name}`);
    const { root } = this.#disk.names;
    copied.set(root, (copied.get(root) ?? new Set()).add(file));
  }

  #nodeAt(file: string): Node | undefined {
    let node: Node | undefined = this.#disk.names.root;
    for (let from = 1; from < file.length && node !== undefined; ) {
      const end = file.indexOf("/", from) >>> 0;
      node = node.isDirectory ? node.entries.get(file.slice(from, end)) : undefined;
      from = end + 1;
    }
    return node;
  }

  #namedPath(file: string): string | null {
    const named = this.#named.find(({ guest }) => isWithin(file, guest, "/"));
    return named === undefined ? null : path.join(named.real, file.slice(named.guest.length));
  }

  #entryOf(file: string): Entry | null {
    if (copied.get(this.#disk.names.root)?.has(file)) return null;
    const named = this.#namedPath(file);
    if (named !== null) return runAs(null, () => entryAt(realOrNull(named)));
    if (!this.#seesProject && !file.includes("/node_modules/")) return null;
    const known = entries.get(this.#project)!;
    if (!known.has(file))
      runAs(null, () => {
        const entry = entryAt(this.#project.realPath(file));
        const missed = entry === null ? this.#project.locate(file) : null;
        if (entry !== null) noteRead(this.#project.locate(file) ?? entry.real, "probed");
        if (missed !== null && !fs.existsSync(missed)) touch(missed);
        known.set(file, entry);
      });
    return known.get(file)!;
  }
}

/** Null for a socket, a pipe or a device. */
function entryAt(real: string | null): Entry | null {
  const status = real === null ? undefined : fs.statSync(real, { throwIfNoEntry: false });
  if (status === undefined || !(status.isFile() || status.isDirectory())) return null;
  return { real: real!, size: status.isFile() ? status.size : 0, isDirectory: status.isDirectory() };
}
