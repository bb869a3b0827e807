/**
 * The file system of one disk. It implements the effect of each operation on names and bytes, without latency, faults
 * or events.
 *
 * Errors are those of POSIX on Linux, checked in the same order as Linux checks them. The conformance suite compares
 * them with Node's fs.
 */
import { hashText } from "../hash.ts";
import { DiskError, type DiskErrorCode } from "../host.ts";
import type { Kernel } from "../kernel.ts";
import type { ChangeRecorder } from "./changes.ts";
import { Slab } from "./slab.ts";
import {
  createFileData,
  makeStable,
  missingPages,
  readCache,
  type Space,
  truncateData,
  writeBytes,
} from "./file-data.ts";
import { createDirectory, type DirectoryNode, diskError, eachFile, type FileNode, NameTree } from "./names.ts";
import { SECTORS_PER_PAGE } from "./options.ts";
import { hashPath, isAtOrBelow } from "./paths.ts";

/** Further file names for the trace. An operation's `path` is only the name under which its file was opened. */
export type FileNames = {
  /** The present name of an open file that has been renamed. */
  present?: string;
  /** The target of a rename. */
  readonly to?: string;
};

/** An open file handle. It is valid until it is closed or the host's process ends. */
export type OpenFile = {
  readonly path: string;
  readonly pathHash: number;
  readonly node: FileNode;
  readonly names?: FileNames;
  /** The name of the host whose process has opened the file. */
  readonly opener?: string | undefined;
  isOpen: boolean;
};

/**
 * An open directory handle. It refers to the directory's node, so it stays valid across a rename. `path` is the name
 * under which it was opened.
 */
export type OpenDirectory = { readonly path: string; readonly node: DirectoryNode };

/** The error of a write whose first `writtenBytes` bytes were stored. */
export class PartialWriteError extends DiskError {
  readonly writtenBytes: number;

  constructor(path: string, writtenBytes: number, code: DiskErrorCode = "ENOSPC", verb = "write") {
    super(code, "");
    this.message = diskError(code, verb, path).message;
    this.writtenBytes = writtenBytes;
  }
}

export class FileSystem {
  readonly names: NameTree;
  readonly space: Space;
  /** Records changes to the file system. Null unless the crash checker, a profile or an explanation needs them. */
  recorder: ChangeRecorder | null = null;
  /** True if the crash checker uses this file system, and so rebuilds it from the recorded changes. */
  isRebuilt = false;
  /** True once a program has appended to a file that has durable contents. */
  hasAppended = false;
  /** Collects the paths that programs read. Null unless a service is being tested in episodes. */
  readPaths: Set<string> | null = null;
  /**
   * Called before a file of the guest's project is copied onto this disk, which happens outside any system call. A
   * `CallScheduler` sets it, to apply its pending calls first. Null if there is no scheduler.
   */
  beforeInstall: (() => void) | null = null;
  readonly #handles: Set<OpenFile> = new Set();
  /** Returns the disk's current capacity in pages, which faults can reduce. */
  readonly #pagesMax: () => number;

  constructor(kernel: Pick<Kernel, "mark">, sectorBytes: number, pagesMax: () => number) {
    this.names = new NameTree(() => kernel.mark("disk.journal-full"));
    this.space = { sectorBytes, pageBytes: sectorBytes * SECTORS_PER_PAGE, slab: new Slab(), usedPages: 0 };
    this.#pagesMax = pagesMax;
  }

  /** The number of free pages, taking active `disk-full` faults into account. */
  get freePages(): number {
    return Math.max(0, this.#pagesMax() - this.space.usedPages);
  }

  /** Creates a durable directory as if it had always existed. Does nothing if the path exists. */
  install(path: string): void {
    this.#announceInstall(path);
    const folder = createDirectory();
    if (this.names.install(path, folder)) this.recorder?.record({ verb: "install", path }, folder);
  }

  /**
   * Creates a durable file as if it had always existed. Does nothing if the path exists. The recorder is not notified.
   */
  installFile(path: string, bytes: Uint8Array): void {
    this.#announceInstall(path);
    const data = createFileData(this.space, hashPath(path));
    if (!this.names.install(path, { isDirectory: false, data, openCount: 0, isLinked: true })) return;
    writeBytes(data, 0, bytes);
    makeStable(data);
  }

  open(path: string, isCreating: boolean, isExclusive: boolean, opener?: string): OpenFile {
    if (isExclusive && !isCreating) throw diskError("EINVAL", "open exclusive without create", path);
    const place = this.names.place("open", path);
    if (place === null) throw diskError(isExclusive ? "EEXIST" : "EISDIR", "open", path);
    let node = place.node;
    if (node !== undefined && isExclusive) throw diskError("EEXIST", "open", path);
    if (node?.isDirectory) throw diskError("EISDIR", "open", path);
    const pathHash = hashPath(path);
    if (node === undefined) {
      if (!isCreating) this.recorder?.read(path, null);
      if (!isCreating) throw diskError("ENOENT", "open", path);
      this.#requireRoom("open", path);
      node = { isDirectory: false, data: createFileData(this.space, pathHash), openCount: 0, isLinked: true };
      this.names.apply("create", [{ directory: place.directory, name: place.name, path, after: node }], null);
      this.recorder?.record({ verb: "create", path }, node);
    }
    node.openCount += 1;
    const file: OpenFile = { path, pathHash, node, names: {}, opener, isOpen: true };
    this.#handles.add(file);
    return file;
  }

  get handles(): ReadonlySet<OpenFile> {
    return this.#handles;
  }

  /** Throws EBADF if the file handle is closed. */
  require(file: OpenFile, verb: string): void {
    if (!file.isOpen) throw diskError("EBADF", verb, file.path);
  }

  close(file: OpenFile): void {
    this.require(file, "close");
    this.#release(file);
    this.#handles.delete(file);
  }

  #release(file: OpenFile): void {
    file.isOpen = false;
    file.node.openCount -= 1;
    this.#freeIfGone(file.node);
  }

  /** Closes all file handles, or only those of the host `opener`. Called when the host's process ends. */
  closeAll(opener?: string): void {
    for (const file of this.#handles) {
      if (opener !== undefined && file.opener !== opener) continue;
      // The pending calls of other processes were answered as if the file were still open (machines/timeline.ts).
      file.node.isInodeReserved = true;
      this.close(file);
    }
  }

  read(file: OpenFile, offset: number, length: number): Uint8Array {
    this.require(file, "read");
    requireRange("read", file.path, offset, length);
    this.readPaths?.add(file.path);
    const bytes = readCache(file.node.data, offset, length);
    if (bytes.length > 0 || offset === 0) this.recorder?.read(file.names?.present ?? file.path, bytes);
    return bytes;
  }

  /** Writes bytes at an offset. If the disk is too full, it writes the pages that fit and then throws ENOSPC. */
  write(file: OpenFile, offset: number, bytes: Uint8Array): void {
    this.require(file, "write");
    requireRange("write", file.path, offset, bytes.length);
    const { data } = file.node;
    if (data.stableSize > 0 && offset >= data.size) this.hasAppended = true;
    const { pageBytes } = this.space;
    const free = this.#pagesMax() - this.space.usedPages;
    if (Math.floor(bytes.length / pageBytes) + 2 > free && missingPages(data, offset, offset + bytes.length) > free) {
      let end = offset;
      for (
        let index = Math.floor(offset / pageBytes);
        missingPages(data, offset, (index + 1) * pageBytes) <= free;
        index += 1
      ) {
        end = (index + 1) * pageBytes;
      }
      if (end <= offset) throw diskError("ENOSPC", "write", file.path);
      this.#store(file, offset, bytes.subarray(0, end - offset));
      throw new PartialWriteError(file.path, end - offset);
    }
    this.#store(file, offset, bytes);
  }

  #store({ path, node, names }: OpenFile, offset: number, bytes: Uint8Array): void {
    writeBytes(node.data, offset, bytes);
    if (bytes.length > 0)
      this.recorder?.record({ verb: "write", path, ...names, node, offset, bytes: new Uint8Array(bytes) });
  }

  truncate(file: OpenFile, length: number): void {
    this.require(file, "truncate");
    requireRange("truncate", file.path, length, 0);
    const { path, node } = file;
    if (length !== node.data.size) this.recorder?.record({ verb: "truncate", path, ...file.names, node, length });
    truncateData(node.data, length);
  }

  rename(from: string, to: string): void {
    const source = this.names.place("rename", from);
    const target = this.names.place("rename", to);
    if (source === null || target === null) throw diskError("EINVAL", "rename", from);
    const moved = source.node;
    if (moved === undefined) throw diskError("ENOENT", "rename", from);
    if (moved === target.node) return;
    if (moved.isDirectory && `${to}/`.startsWith(`${from}/`)) throw diskError("EINVAL", "rename", to);
    // If the target is an ancestor of the source, Linux reports ENOTEMPTY before it compares the file types.
    if (from.startsWith(`${to}/`)) throw diskError("ENOTEMPTY", "rename", to);
    if (target.node !== undefined) requireReplaceable(moved.isDirectory, target.node, to);
    const replaced = target.node;
    this.names.apply(
      "rename",
      [
        { directory: source.directory, name: source.name, path: from, after: null },
        { directory: target.directory, name: target.name, path: to, after: moved },
      ],
      replaced?.isDirectory ? replaced : null,
    );
    if (replaced !== undefined && !replaced.isDirectory) this.#unlinked(replaced, target.directory);
    for (const { path, node, names = {} } of this.#handles) {
      const name = names.present ?? path;
      if (node.isLinked && isAtOrBelow(name, from)) names.present = to + name.slice(from.length);
    }
    this.recorder?.record({ verb: "rename", path: from, to });
  }

  /**
   * Creates a hard link `to` for the file `from`. A directory cannot be linked, and the caller must report that as
   * EPERM.
   */
  link(from: string, to: string): void {
    const node = this.names.node("link", from);
    const place = this.names.place("link", to);
    if (place === null || place.node !== undefined) throw diskError("EEXIST", "link", to);
    if (node.isDirectory) throw diskError("EISDIR", "link", from);
    node.extraLinks = (node.extraLinks ?? 0) + 1;
    this.names.apply("create", [{ directory: place.directory, name: place.name, path: to, after: node }], null);
    this.recorder?.record({ verb: "link", path: from, to });
  }

  unlink(path: string): void {
    const place = this.names.place("unlink", path);
    if (place === null) throw diskError("EISDIR", "unlink", path);
    if (place.node === undefined) throw diskError("ENOENT", "unlink", path);
    if (place.node.isDirectory) throw diskError("EISDIR", "unlink", path);
    this.names.apply("unlink", [{ directory: place.directory, name: place.name, path, after: null }], null);
    this.#unlinked(place.node, place.directory);
    this.recorder?.record({ verb: "unlink", path });
  }

  mkdir(path: string): void {
    const place = this.names.place("mkdir", path);
    if (place === null || place.node !== undefined) throw diskError("EEXIST", "mkdir", path);
    this.#requireRoom("mkdir", path);
    const created = createDirectory();
    this.names.apply("mkdir", [{ directory: place.directory, name: place.name, path, after: created }], null);
    this.recorder?.record({ verb: "mkdir", path }, created);
  }

  rmdir(path: string): void {
    const place = this.names.place("rmdir", path);
    if (place === null) throw diskError("EINVAL", "rmdir", path);
    const { node } = place;
    if (node === undefined) throw diskError("ENOENT", "rmdir", path);
    if (!node.isDirectory) throw diskError("ENOTDIR", "rmdir", path);
    if (node.entries.size > 0) throw diskError("ENOTEMPTY", "rmdir", path);
    this.names.apply("rmdir", [{ directory: place.directory, name: place.name, path, after: null }], node);
    this.recorder?.record({ verb: "rmdir", path });
  }

  /**
   * Recomputes the number of pages in use and drops all file handles. Called after a power loss, a rollback or a wipe
   * has changed the files.
   */
  recount(root: DirectoryNode): void {
    this.#handles.clear();
    this.space.usedPages = 0;
    const counted = new Set<FileNode>();
    const inodes = new Set<number>();
    eachFile(root, "entries", (path, file) => {
      if (counted.has(file)) {
        file.extraLinks = (file.extraLinks ?? 0) + 1;
        return;
      }
      counted.add(file);
      // A power loss can bring back a file whose inode number another one has got. One of the two then loses it.
      const inode = file.times?.inode;
      if (inode !== undefined && inodes.has(inode)) file.times = { ...file.times!, inode: hashText(path).lo >>> 0 };
      if (inode !== undefined) inodes.add(inode);
      if (file.extraLinks) file.extraLinks = 0;
      file.openCount = 0;
      file.isLinked = true;
      this.space.usedPages += file.data.pages.size;
    });
  }

  #announceInstall(path: string): void {
    if (this.beforeInstall !== null && this.names.place("install", path)?.node === undefined) this.beforeInstall();
  }

  #unlinked(node: FileNode, directory: DirectoryNode): void {
    directory.lastRemoved = node;
    if (node.extraLinks) node.extraLinks -= 1;
    else node.isLinked = false;
    this.#freeIfGone(node);
  }

  /**
   * Releases a file's disk space if it has neither a name nor an open handle. Its bytes are kept, because a power loss
   * may undo the unlink.
   */
  #freeIfGone(node: FileNode): void {
    if (!node.isLinked && node.openCount === 0) this.space.usedPages -= node.data.pages.size;
  }

  #requireRoom(verb: string, path: string): void {
    if (this.space.usedPages >= this.#pagesMax()) throw diskError("ENOSPC", verb, path);
  }
}

function requireRange(verb: string, path: string, offset: number, length: number): void {
  const isValid = Number.isSafeInteger(offset) && offset >= 0 && Number.isSafeInteger(length) && length >= 0;
  if (!isValid || !Number.isSafeInteger(offset + length)) {
    throw diskError("EINVAL", `${verb} at ${offset}, length ${length}`, path);
  }
}

function requireReplaceable(isMovedDirectory: boolean, target: FileNode | DirectoryNode, to: string): void {
  let code: DiskErrorCode | null = null;
  if (!target.isDirectory) code = isMovedDirectory ? "ENOTDIR" : null;
  else if (!isMovedDirectory) code = "EISDIR";
  else if (target.entries.size > 0) code = "ENOTEMPTY";
  if (code !== null) throw diskError(code, "rename", to);
}
