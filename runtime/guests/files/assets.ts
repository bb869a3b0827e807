/**
 * The files installed with a guest: its project and its packages. They are read from the real disk, and form a
 * read-only layer under the simulated disk. Before the guest changes such a file, it is copied to the simulated disk as
 * if it had always been there.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { readCache } from "../../../sim/disk/file-data.ts";
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import type { Node } from "../../../sim/disk/names.ts";
import { firstLinkIn, systemCallsOf } from "../../../sim/disk/system-calls.ts";
import { runAs } from "../../guards/guards.ts";
import type { Boot } from "../boot.ts";
import { type FileHash, type Fingerprint, hashOf } from "../project/fingerprint.ts";
import { isShipped } from "../project/own-programs.ts";
import type { GuestProgram } from "../project/program.ts";
import { type Project, realOrNull } from "../project/project.ts";
import { isInPackages, isWithin } from "../../files/paths.ts";
import { touch } from "../project/touched.ts";
import { resolveLinks } from "./links.ts";
import { parentOf } from "./paths.ts";
import { overlaidText } from "../../loader/overlay.mjs";
import { noteRead } from "../../loader/read-files.mjs";
import { forgettable } from "../../user-code/reload.ts";

type Entry = { readonly real: string; readonly size: number; readonly isDirectory: boolean };

/**
 * File contents by real path. Each file is read once per process, because WebAssembly modules can be megabytes in size.
 */
const contents = forgettable(new Map<string, Uint8Array>());
const listings = forgettable(new Map<string, readonly string[]>());
const hashes = forgettable(new Map<string | Uint8Array, FileHash>());
/** For each project, the installed file or directory at each guest path looked up so far, or null if there is none. */
const entries = new WeakMap<Project, Map<string, Entry | null>>();
/**
 * The installed paths already copied to each simulated disk. Keyed by the disk's root directory, which a wipe replaces.
 */
const copied = new WeakMap<Node, Set<string>>();

export class Assets {
  readonly #project: Project;
  readonly #disk: FileSystem;
  readonly #fingerprint: Fingerprint;
  readonly #process: Boot["process"];
  readonly #seesProject: boolean;
  /** The paths in the guest option `files`, each as the guest sees it and as it is on the real disk. */
  readonly #named: readonly { readonly guest: string; readonly real: string }[];

  constructor({ host, options, fingerprint, process }: Boot, { project, name, entry }: GuestProgram) {
    this.#project = project;
    this.#process = process;
    this.#disk = systemCallsOf(host.disk).fileSystem;
    this.#fingerprint = fingerprint;
    this.#seesProject = options.seesProject ?? !isShipped(entry);
    this.#named = (options.files ?? []).map((file) => ({
      guest: path.posix.resolve(path.posix.dirname(name), file),
      real: path.isAbsolute(file) ? (project.locate(file) ?? file) : path.resolve(path.dirname(entry), file),
    }));
    if (!entries.has(project)) entries.set(project, new Map());
  }

  /** Returns the size and type of an installed file or directory, or undefined if nothing is installed at that path. */
  status(file: string): { readonly size: number; readonly isDirectory: boolean } | undefined {
    const isMountPoint = (): boolean => this.#project.mountNames(file).length > 0;
    return this.#entryOf(file) ?? (isMountPoint() ? { size: 0, isDirectory: true } : undefined);
  }

  /**
   * Returns an installed file's contents, or undefined if there is no such file. All boots share the returned bytes.
   */
  read(file: string): Uint8Array | undefined {
    const entry = this.#entryOf(file);
    if (entry === null || entry.isDirectory) return undefined;
    const bytes = contents.get(entry.real) ?? runAs(null, () => bytesOf(entry.real));
    contents.set(entry.real, bytes);
    touch(entry.real);
    if (!isInPackages(file)) this.note(bytes);
    return bytes;
  }

  /** Adds content that the guest has read from its project to the program's fingerprint. */
  note(read: string | Uint8Array): void {
    const hash = hashes.get(read) ?? runAs(null, () => hashOf(read));
    hashes.set(read, hash);
    this.#fingerprint(hash);
  }

  /** Returns the names in an installed directory, or undefined if there is no such directory. */
  list(folder: string): readonly string[] | undefined {
    const entry = this.#entryOf(folder);
    if (entry === null) return this.status(folder) && this.#project.mountNames(folder);
    if (!entry.isDirectory) return undefined;
    const names = listings.get(entry.real) ?? runAs(null, () => fs.readdirSync(entry.real).sort());
    listings.set(entry.real, names);
    touch(entry.real);
    return names.filter((name) => this.#entryOf(path.posix.join(folder, name)) !== null);
  }

  /** True if the path is a regular file that the guest option `files` makes visible. */
  isNamed(file: string): boolean {
    return this.#namedPath(file) !== null && this.#entryOf(file)?.isDirectory === false;
  }

  /**
   * Maps a guest path to its place on the real disk, whether or not a file exists there. Null if the path has no such
   * place.
   */
  locate(file: string): string | null {
    return this.#namedPath(file) ?? this.#project.locate(file);
  }

  /**
   * Returns the text of a file on the simulated disk, or undefined. It bypasses disk operations, so it has no latency
   * or faults.
   */
  written(file: string): string | undefined {
    const timeline = this.#process?.machine.timeline;
    if (timeline) return timeline.peek(file);
    const node = this.#nodeAt(file);
    if (node === undefined || node.isDirectory) return undefined;
    return Buffer.from(readCache(node.data, 0, node.data.size)).toString();
  }

  /** Resolves the guest's symbolic links in an absolute path, without making a simulated disk operation. */
  resolve(file: string): string {
    const onDisk = { firstLink: (each: string) => firstLinkIn(this.#disk.names, each) };
    return resolveLinks(this.#process?.machine.timeline ?? onDisk, file, true);
  }

  /** Creates a path's installed parent directories on the simulated disk, so that the guest can create the path. */
  copyParents(file: string): void {
    const parent = parentOf(file);
    if (this.#nodeAt(parent) !== undefined) return;
    this.copyParents(parent);
    if (this.status(parent)?.isDirectory && this.#nodeAt(parentOf(parent))?.isDirectory) this.#disk.install(parent);
  }

  /**
   * Copies an installed file or directory tree to the simulated disk, and hides the installed original from then on.
   */
  copy(file: string): void {
    this.copyParents(file);
    const status = this.status(file);
    // Skip a disk that the crash checker rebuilt from recorded changes, because those changes include no installed
    // files.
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

/** Describes the real file or directory at a path. Returns null if it is missing, or is a socket, pipe or device. */
function entryAt(real: string | null): Entry | null {
  const status = real === null ? undefined : fs.statSync(real, { throwIfNoEntry: false });
  if (status === undefined || !(status.isFile() || status.isDirectory())) return null;
  return { real: real!, size: status.isFile() ? status.size : 0, isDirectory: status.isDirectory() };
}

function bytesOf(file: string): Uint8Array {
  const text = overlaidText(file);
  return new Uint8Array(text === undefined ? fs.readFileSync(file) : Buffer.from(text));
}
