/**
 * The disk as an operating system gives it to programs that were not written for a Host: calls that block, calls that
 * complete later, and what `stat` tells. Both kinds are operations of the same disk, with its latencies and faults.
 *
 * A call that blocks is done at once, ahead of what waits in the queue, as a system call overtakes other threads. Its
 * time is paid when the present event is over: the thread of the program is taken for as long.
 */
import type { Disk } from "../host.ts";
import { sane } from "./attached-disk.ts";
import type { DiskEffects } from "./effects.ts";
import type { FileSystem, OpenDirectory, OpenFile } from "./file-system.ts";
import type { SyncScope } from "./flush.ts";
import { diskError, type Node } from "./names.ts";
import type { Operation, OperationName } from "./service-queue.ts";

/** Milliseconds since 1970 on the clock of the host. Whoever changes a file says when: the disk has no clock. */
export type FileTimes = {
  accessedMs: number;
  modifiedMs: number;
  changedMs: number;
  bornMs: number;
  /** The nanoseconds beyond the last whole microsecond, which the numbers above cannot hold. */
  accessedNs?: number;
  modifiedNs?: number;
};

export type FileStatus = {
  readonly isDirectory: boolean;
  readonly size: number;
  /** False for an open file whose name was removed. */
  readonly isLinked: boolean;
  /** Null for what no call has given times. */
  readonly times: FileTimes | null;
};

export type DiskSpace = { readonly pageBytes: number; readonly pages: number; readonly freePages: number };

/** One operation: which it counts as (for latency, faults and triggers), on what, and what it does. */
export type SystemCall<T> = {
  readonly name: OperationName;
  readonly path: string;
  /** Bytes to move. Default 0. */
  readonly length?: number;
  /** May do several things; they happen as one. Throws DiskError. */
  readonly work: (files: SystemFiles) => T;
};

export type SystemCalls = {
  /** Throws DiskError. Null when the program has ended: nothing was done, and its code must not go on. */
  block<T>(call: SystemCall<T>): { readonly value: T } | null;
  /** In the order of submission, but a sync begins at once and holds up only other syncs. Rejects with DiskError; never settles once the program has ended. */
  submit<T>(call: SystemCall<T>): Promise<T>;
  /**
   * Folders that the machine had before its first boot: durable whatever fails, and no operation. Those above one must
   * come first; one that is there stays as it is.
   */
  install(folders: readonly string[]): void;
  /** For the crash checker, which loads and records it. */
  readonly fileSystem: FileSystem;
};

/** What one call may do. Paths are absolute and canonical. */
export type SystemFiles = {
  open(path: string, options: { readonly create: boolean; readonly exclusive: boolean }): OpenFile;
  /** The handle holds no resources and needs no `close`. */
  openDirectory(path: string): OpenDirectory;
  close(file: OpenFile): void;
  read(file: OpenFile, offset: number, length: number): Uint8Array;
  write(file: OpenFile, offset: number, bytes: Uint8Array): void;
  truncate(file: OpenFile, length: number): void;
  sync(file: OpenFile, scope?: SyncScope): void;
  rename(from: string, to: string): void;
  unlink(path: string): void;
  mkdir(path: string): void;
  rmdir(path: string): void;
  list(path: string): readonly string[];
  /** The order in which the disk gives these entries of a directory to a call that does not sort them. */
  inStoredOrder<T>(entries: readonly T[], nameOf: (entry: T) => string): readonly T[];
  syncDir(of: string | OpenDirectory): void;
  status(of: string | OpenFile | OpenDirectory): FileStatus;
  space(): DiskSpace;
  /** Sets the times that are given. They survive everything but the file. */
  touch(of: string | OpenFile | OpenDirectory, times: Partial<FileTimes>): void;
};

const SYSTEM_CALLS = Symbol("system calls");

/** The same disk with its system calls. */
export function withSystemCalls(disk: Disk, calls: SystemCalls): Disk {
  return Object.defineProperty(disk, SYSTEM_CALLS, { value: calls });
}

/** The system calls of a simulated disk. Throws TypeError for another one. */
export function systemCallsOf(disk: Disk): SystemCalls {
  const calls = (disk as { [SYSTEM_CALLS]?: SystemCalls })[SYSTEM_CALLS];
  if (calls === undefined) throw new TypeError("This disk has no system calls: it is not a simulated one.");
  return calls;
}

/** `Disk.readSync` as one blocking call. */
export function readSyncBy(block: SystemCalls["block"]): NonNullable<Disk["readSync"]> {
  return (path, { offset, length }) => {
    const work = (files: SystemFiles): Uint8Array => {
      const file = files.open(path, { create: false, exclusive: false });
      try {
        return files.read(file, offset, length);
      } finally {
        files.close(file);
      }
    };
    const done = block({ name: "read", path, length: sane(length), work });
    if (done === null) throw diskError("EIO", "read", path);
    return done.value;
  };
}

export function systemFiles(effects: DiskEffects, system: FileSystem, operation: Operation): SystemFiles {
  const { names } = system;
  const nodeOf = (of: string | OpenFile | OpenDirectory): Node =>
    typeof of === "string" ? names.node("stat", of) : of.node;
  return {
    open: (path, { create, exclusive }) => effects.open(operation, path, create, exclusive),
    openDirectory: (path) => ({ path, node: names.directory("open", path) }),
    close: (file) => effects.close(file),
    read: (file, offset, length) => effects.read(operation, file, offset, length),
    write: (file, offset, bytes) => effects.write(operation, file, offset, bytes),
    truncate: (file, length) => effects.truncate(operation, file, length),
    sync: (file) => effects.sync(operation, file),
    rename: (from, to) => effects.rename(operation, from, to),
    unlink: (path) => effects.unlink(operation, path),
    mkdir: (path) => effects.mkdir(operation, path),
    rmdir: (path) => effects.rmdir(operation, path),
    list: (path) => effects.list(operation, path),
    inStoredOrder: (entries) => entries,
    syncDir: (of) =>
      typeof of === "string" ? effects.syncDir(operation, of) : effects.syncDir(operation, of.path, of.node),
    space: () => ({ pageBytes: system.space.pageBytes, pages: effects.capacityPages, freePages: system.freePages }),
    status: (of) => {
      const node = nodeOf(of);
      const times = node.times ?? null;
      if (node.isDirectory) return { isDirectory: true, size: 0, isLinked: true, times };
      return { isDirectory: false, size: node.data.size, isLinked: node.isLinked, times };
    },
    touch: (of, times) => {
      if (typeof of !== "string" && "isOpen" in of && !of.isOpen) throw diskError("EBADF", "touch", of.path);
      const node = nodeOf(of);
      node.times = { accessedMs: 0, modifiedMs: 0, changedMs: 0, bornMs: 0, ...node.times, ...times };
      system.recorder?.record({ verb: "touch", path: typeof of === "string" ? of : of.path, node, times: node.times });
    },
  };
}
