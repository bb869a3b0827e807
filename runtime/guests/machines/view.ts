/**
 * Shows the files as they will be after some calls that have not reached the disk yet. A view is a thin layer over the
 * disk, which it never changes. It is a second model of sim/disk/file-system.ts, so timeline.ts compares the two.
 */
import { readCache } from "../../../sim/disk/file-data.ts";
import type { OpenDirectory, OpenFile } from "../../../sim/disk/file-system.ts";
import {
  descend,
  inheritInode,
  linkAt,
  type Stamp,
  type SymbolicLink,
  stamped,
  withChanges,
} from "../../../sim/disk/metadata.ts";
import { diskError, type FileNode, type Node } from "../../../sim/disk/names.ts";
import { compareCodePoints, splitPath } from "../../../sim/disk/paths.ts";
import type { FileStatus, FileTimes, SystemFiles } from "../../../sim/disk/system-calls.ts";

export type Handle = OpenFile | OpenDirectory;

/** The file operations that a `View`, which is an overlay of the disk, can answer. */
export type ViewFiles = Omit<SystemFiles, "space" | "inStoredOrder">;

/**
 * A file or directory in an overlay of the disk. It has either the pending changes to the disk's file `real`, or a new
 * file.
 */
class Layer {
  readonly real: Node | null;
  readonly isDirectory: boolean;
  links: number;
  openCount: number;
  isInodeReserved: boolean;
  /** The file that a pending call has last removed from this directory. */
  lastRemoved: Layer | undefined;
  times: FileTimes | null;
  size: number;
  /** The number of leading bytes that still come from the disk's file, below `writes`. */
  realBytes: number;
  writes: { readonly offset: number; readonly bytes: Uint8Array }[] = [];
  /** The directory entries that differ from the disk's. Null stands for a removed name. */
  readonly entries: Map<string, Layer | null> = new Map();

  constructor(real: Node | null, isDirectory: boolean) {
    const file = real?.isDirectory === false ? real : null;
    this.real = real;
    this.isDirectory = isDirectory;
    this.links = file === null ? 1 : Number(file.isLinked) + (file.extraLinks ?? 0);
    this.times = real?.times ?? null;
    this.size = file?.data.size ?? 0;
    this.realBytes = this.size;
    this.openCount = file?.openCount ?? 0;
    this.isInodeReserved = file?.isInodeReserved ?? false;
  }

  get isLinked(): boolean {
    return this.links > 0;
  }

  loseFile(file: Layer): void {
    file.links -= 1;
    this.lastRemoved = file;
  }
}

type Place = { readonly directory: Layer; readonly name: string; readonly node: Layer | null };

export class View implements ViewFiles {
  readonly #layers: Map<Node, Layer> = new Map();
  readonly #root: Layer;

  constructor(root: Node) {
    this.#root = this.#layerOf(root);
  }

  open(path: string, { create, exclusive }: Parameters<SystemFiles["open"]>[1]): OpenFile {
    const place = this.#place(path);
    if (place.node !== null && exclusive) throw diskError("EEXIST", "open", path);
    if (place.node?.isDirectory) throw diskError("EISDIR", "open", path);
    if (place.node === null && !create) throw diskError("ENOENT", "open", path);
    const node = place.node ?? new Layer(null, false);
    if (place.node === null) place.directory.entries.set(place.name, node);
    node.openCount += 1;
    return { path, node } as unknown as OpenFile; // Only this view looks at the handle's node.
  }

  openDirectory(path: string): OpenDirectory {
    return { path, node: this.#directory(path) } as unknown as OpenDirectory;
  }

  read(file: OpenFile, offset: number, length: number): Uint8Array {
    const { real, size, realBytes, writes } = this.#at(file);
    const end = Math.min(size, offset + length);
    const found = new Uint8Array(Math.max(0, end - offset));
    if (offset < realBytes) found.set(readCache((real as FileNode).data, offset, Math.min(end, realBytes) - offset));
    for (const write of writes) {
      const from = Math.max(offset, write.offset);
      const to = Math.min(end, write.offset + write.bytes.length);
      if (from < to) found.set(write.bytes.subarray(from - write.offset, to - write.offset), from - offset);
    }
    return found;
  }

  write(file: OpenFile, offset: number, bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    const layer = this.#at(file);
    layer.writes.push({ offset, bytes });
    layer.size = Math.max(layer.size, offset + bytes.length);
  }

  truncate(file: OpenFile, length: number): void {
    const layer = this.#at(file);
    layer.size = length;
    layer.realBytes = Math.min(layer.realBytes, length);
    layer.writes = layer.writes
      .filter(({ offset }) => offset < length)
      .map(({ offset, bytes }) => ({ offset, bytes: bytes.subarray(0, length - offset) }));
  }

  rename(from: string, to: string): void {
    const source = this.#place(from);
    const target = this.#place(to);
    const moved = source.node;
    if (from === "/" || to === "/") throw diskError("EINVAL", "rename", from);
    if (moved === null) throw diskError("ENOENT", "rename", from);
    if (moved === target.node) return;
    if (moved.isDirectory && to.startsWith(`${from}/`)) throw diskError("EINVAL", "rename", to);
    if (from.startsWith(`${to}/`)) throw diskError("ENOTEMPTY", "rename", to);
    if (target.node !== null) {
      if (target.node.isDirectory !== moved.isDirectory)
        throw diskError(moved.isDirectory ? "ENOTDIR" : "EISDIR", "rename", to);
      if (!moved.isDirectory) target.directory.loseFile(target.node);
      else if (this.list(to).length > 0) throw diskError("ENOTEMPTY", "rename", to);
    }
    source.directory.entries.set(source.name, null);
    target.directory.entries.set(target.name, moved);
  }

  link(from: string, to: string): void {
    const node = this.#at(from);
    const target = this.#place(to);
    if (target.node !== null) throw diskError("EEXIST", "link", to);
    if (node.isDirectory) throw diskError("EISDIR", "link", from);
    node.links += 1;
    target.directory.entries.set(target.name, node);
  }

  unlink(path: string): void {
    const { directory, name, node } = this.#place(path);
    if (node === null) throw diskError("ENOENT", "unlink", path);
    if (node.isDirectory) throw diskError("EISDIR", "unlink", path);
    directory.loseFile(node);
    directory.entries.set(name, null);
  }

  mkdir(path: string): void {
    const { directory, name, node } = this.#place(path);
    if (node !== null) throw diskError("EEXIST", "mkdir", path);
    directory.entries.set(name, new Layer(null, true));
  }

  rmdir(path: string): void {
    if (path === "/") throw diskError("EINVAL", "rmdir", path);
    if (this.list(path).length > 0) throw diskError("ENOTEMPTY", "rmdir", path);
    const { directory, name } = this.#place(path);
    directory.entries.set(name, null);
  }

  list(path: string): readonly string[] {
    const { real, entries } = this.#directory(path);
    const names = new Set([...(real?.isDirectory ? real.entries.keys() : []), ...entries.keys()]);
    return [...names].filter((name) => entries.get(name) !== null).sort(compareCodePoints);
  }

  status(of: string | Handle): FileStatus {
    const { isDirectory, size, links, times } = this.#at(of);
    return { isDirectory, size, isLinked: links > 0, extraLinks: links > 1 ? links - 1 : undefined, times };
  }

  touch(of: string | Handle, times: Partial<FileTimes>): void {
    const layer = this.#at(of);
    layer.times = withChanges(layer.times, times);
  }

  stamp(of: string | Handle, event: Stamp, nowMs: number): void {
    const found = typeof of === "string" ? this.#descend(of) : { entry: this.#at(of), path: of };
    if (found?.path === of) found.entry.times = stamped(found.entry, event, nowMs) ?? found.entry.times;
  }

  firstLink(path: string): SymbolicLink | null {
    return linkAt(this.#descend(path));
  }

  reuseInode(path: string): void {
    const { directory, node } = this.#place(path);
    if (node === null) throw diskError("ENOENT", "stat", path);
    const onDisk = directory.real?.isDirectory ? directory.real.lastRemoved : undefined;
    inheritInode(node, directory.lastRemoved ?? (onDisk && this.#layerOf(onDisk)));
  }

  /** `file` is undefined if a rerun closes a file that it has not opened, and is then discarded. */
  close(file: OpenFile | undefined): void {
    if (file !== undefined) this.#at(file).openCount -= 1;
  }

  // These two calls change nothing that a running program can see.
  sync(): void {}
  syncDir(): void {}

  #layerOf(node: Node | Layer): Layer {
    if (node instanceof Layer) return node;
    const layer = this.#layers.get(node) ?? new Layer(node, node.isDirectory);
    this.#layers.set(node, layer);
    return layer;
  }

  #child({ real, entries }: Layer, name: string): Layer | null {
    const node = entries.has(name) || !real?.isDirectory ? entries.get(name) : real.entries.get(name);
    return node ? this.#layerOf(node) : null;
  }

  #descend(path: string): { readonly entry: Layer; readonly path: string } | null {
    return descend(this.#root, path, (directory, name) => this.#child(directory, name));
  }

  /** Resolves a path to its parent directory and its last component. The root is its own parent. */
  #place(path: string): Place {
    let place: Place = { directory: this.#root, name: "", node: this.#root };
    for (const name of splitPath(path)) {
      const directory = place.node;
      if (!directory?.isDirectory) throw diskError(directory === null ? "ENOENT" : "ENOTDIR", "open", path);
      place = { directory, name, node: this.#child(directory, name) };
    }
    return place;
  }

  #at(of: string | Handle): Layer {
    if (typeof of !== "string") return this.#layerOf(of.node);
    const { node } = this.#place(of);
    if (node === null) throw diskError("ENOENT", "stat", of);
    return node;
  }

  #directory(path: string): Layer {
    const layer = this.#at(path);
    if (!layer.isDirectory) throw diskError("ENOTDIR", "open", path);
    return layer;
  }
}
