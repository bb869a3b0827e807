/** The simulated disk as one boot sees it: its working directory, its open files, and the way to submit an operation. */
import type { Node } from "../../../../sim/disk/names.ts";
import type { SystemCall, SystemCalls, SystemFiles } from "../../../../sim/disk/system-calls.ts";
import { DiskError } from "../../../../sim/host.ts";
import { type Descriptor, DIRECT_BYTES } from "../../files/descriptors.ts";
import { type Folder, folderOf } from "../../files/folder.ts";
import { checkLastName, checkPathLength, LinuxError } from "../../files/linux-error.ts";
import { FILE_OPERATIONS, type FilesOfBoot } from "../../files/operations.ts";
import { canonical } from "../../files/paths.ts";
import { withSync } from "../../files/synchronous.ts";
import { FIRST_DIRECTORY, mountDisk } from "../files.ts";
import { ERRNO, errnoOf, FILE_TYPE, WORKING_DIRECTORY } from "./abi.ts";
import { Locks } from "./locks.ts";
import { Mappings } from "./mappings.ts";
import { lengthOf, type Span } from "./memory.ts";
import type { Resource, Task } from "./task.ts";

/** A path as the program gave it, the folder that it is relative to, and its canonical form. */
export type Place = { readonly given: string; readonly base: string; readonly path: string };

/** Go's library probes these for optional files. Until a program creates one, that costs no disk operation. */
const SYSTEM_FOLDER = /^\/(?:etc|usr|proc|sys|dev|lib)(?=\/)/;
/** A program that fails does not do so for lack of these. */
const PROBED = /^\/(?:usr|proc|sys)\/|^\/etc\/localtime$/;

export function errnoOfDisk(error: DiskError): number {
  return errnoOf(error instanceof LinuxError ? error.linuxCode : error.code);
}

export class Volume {
  readonly task: Task;
  readonly calls: SystemCalls;
  readonly boot: FilesOfBoot;
  readonly locks: Locks;
  readonly mappings: Mappings;
  directory: Folder;
  readonly #onMissing: (path: string) => void;

  constructor(task: Task, onMissing: (path: string) => void) {
    this.task = task;
    ({ calls: this.calls, boot: this.boot } = mountDisk(task.host));
    this.directory = folderOf(task.host, FIRST_DIRECTORY);
    this.locks = new Locks(task);
    this.mappings = new Mappings(task);
    this.#onMissing = onMissing;
  }

  /** Throws DiskError: EINVAL for a descriptor of another kind. */
  fileOf(descriptor: number): DiskFile {
    const { resource } = this.task.get(descriptor);
    if (resource instanceof DiskFile) return resource;
    throw new DiskError("EINVAL", `${descriptor} is not a file of the disk`);
  }

  /** `folder` is a descriptor, or WORKING_DIRECTORY. Throws DiskError. */
  place(folder: number, given: string): Place {
    checkPathLength(given);
    const base = folder === WORKING_DIRECTORY || given.startsWith("/") ? this.directory.path : this.fileOf(folder).path;
    return { given, base, path: canonical(given, base) };
  }

  /** Null if there is nothing at the path. It takes no time, and meets no fault. */
  nodeAt(path: string): Node | null {
    try {
      return this.calls.fileSystem.names.node("stat", path);
    } catch (error) {
      if (error instanceof DiskError) return null;
      throw error;
    }
  }

  /** Performs the calls in turn, up to the first error. Returns a ticket for the result of the first, or for that error. */
  submit(call: SystemCall<unknown>, ...more: SystemCall<unknown>[]): number {
    return this.task.block((finish) =>
      this.task.host.spawn(call.name, async () => {
        let result: unknown;
        try {
          result = await this.calls.submit(call);
          for (const next of more) await this.calls.submit(next);
        } catch (error) {
          if (!(error instanceof DiskError)) throw error;
          if (error.code === "ENOENT") this.#onMissing(call.path);
          result = errnoOfDisk(error);
        }
        finish(typeof result === "number" ? result : 0);
      }),
    );
  }

  /** Submits work on paths, after the checks that their canonical forms have lost. */
  atPlaces(name: SystemCall<unknown>["name"], places: readonly Place[], work: (files: SystemFiles) => unknown): number {
    const { path } = places[0]!;
    const system = SYSTEM_FOLDER.exec(path)?.[0];
    if (system !== undefined && this.nodeAt(system) === null) {
      if (!PROBED.test(path)) this.#onMissing(path);
      return ERRNO.ENOENT;
    }
    const checked = (files: SystemFiles): unknown => {
      for (const place of places) this.#walk(files, place);
      if (this.task.followsLinux) for (const { given } of places) checkLastName(name, given);
      return work(files);
    };
    return this.submit({ name, path, work: checked });
  }

  /** Performs one of the file operations of guests. */
  operate(files: SystemFiles, name: string, ...args: unknown[]): unknown {
    return FILE_OPERATIONS[name]!.work(files, this.boot, ...args);
  }

  /** What precedes "." or ".." must be a folder, and what precedes a final slash must not be a file. */
  #walk(files: SystemFiles, { given, base, path }: Place): void {
    for (const { index } of given.matchAll(/\/\.\.?(?=\/|$)/g))
      files.openDirectory(canonical(given.slice(0, index + 1), base));
    if (given.endsWith("/") && this.nodeAt(path) !== null) files.openDirectory(path);
  }
}

/** An open file or folder of the disk. */
export class DiskFile implements Resource {
  readonly type: number = FILE_TYPE.regular;
  /** Its number for the file operations of guests, which is not the program's descriptor. */
  readonly handle: number;
  readonly open: Descriptor;
  readonly node: Node;
  /** The entries of a folder that `getdents64` has yet to return, last first. */
  unlisted: string[] | null = null;
  /** Null for a file. */
  readonly folder: Folder | null;
  readonly #volume: Volume;

  constructor(volume: Volume, handle: number) {
    this.#volume = volume;
    this.handle = handle;
    this.open = volume.boot.descriptors.get(handle);
    this.node = "directory" in this.open.is ? this.open.is.directory.node : volume.boot.descriptors.file(handle).node;
    this.folder = this.node.isDirectory ? folderOf(volume.task.host, this.open.path, this.node) : null;
  }

  get path(): string {
    return this.folder?.path ?? this.open.path;
  }

  /** O_DIRECT needs aligned buffers too. */
  accepts(spans: readonly Span[]): boolean {
    return !this.open.isDirect || spans.every(([address, length]) => length === 0 || address % DIRECT_BYTES === 0);
  }

  submit(name: SystemCall<unknown>["name"], work: (files: SystemFiles) => unknown, length = 0): number {
    return this.#volume.submit({ name, path: this.open.path, length, work });
  }

  read(into: readonly Span[], position: number | null = null): number {
    if (!this.accepts(into)) return ERRNO.EINVAL;
    const { task } = this.#volume;
    const views = (): Uint8Array[] => into.map(([address, length]) => task.memory.bytes(address, length));
    const work = (files: SystemFiles): unknown =>
      this.#volume.operate(files, "readBuffers", this.handle, views(), position);
    return this.submit("read", work, lengthOf(into));
  }

  write(bytes: Uint8Array, position: number | null = null): number {
    const { open, node, handle } = this;
    const work = (files: SystemFiles): number => {
      const offset = open.isAppending && !node.isDirectory ? node.data.size : (position ?? open.position);
      try {
        return this.#volume.operate(files, "writeBuffer", handle, bytes, 0, bytes.length, position) as number;
      } finally {
        // A write that fails may have stored a part.
        this.#volume.mappings.refresh(node, offset, offset + bytes.length);
      }
    };
    const call = { name: "write", path: open.path, length: bytes.length, work } as const;
    const [write, sync] = withSync(this.#volume.boot.descriptors, handle, call);
    return sync === undefined ? this.#volume.submit(write) : this.#volume.submit(write, sync);
  }

  /** `result` is what the call returns if it succeeds. */
  close(result = 0): number {
    this.#volume.locks.release(this);
    return this.submit("close", (files) => {
      this.#volume.operate(files, "close", this.handle);
      return result;
    });
  }
}
