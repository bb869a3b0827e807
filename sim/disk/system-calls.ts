/**
 * The system-call interface of the simulated disk, for programs that were not written for a `Host`. It offers blocking
 * calls, asynchronous calls and `stat`. All calls are operations of the same disk, with its latencies and faults.
 *
 * A blocking call executes immediately, ahead of the queued operations, as a real system call can overtake other
 * threads. The program's thread is then blocked for the call's latency, starting when the current event ends.
 */
import type { Disk } from "../host.ts";
import { latencyLength } from "./attached-disk.ts";
import type { DiskEffects } from "./effects.ts";
import type { FileNames, FileSystem, OpenDirectory, OpenFile } from "./file-system.ts";
import type { SyncScope } from "./flush.ts";
import { descend, inheritInode, linkAt, type Stamp, type SymbolicLink, stamped, withChanges } from "./metadata.ts";
import { type DirectoryNode, diskError, type NameTree, type Node } from "./names.ts";
import type { Operation, OperationName } from "./service-queue.ts";

/**
 * The timestamps of a file, in milliseconds since 1970 on the host's clock, and its other metadata. The caller that
 * changes a file must set them, because the disk has no clock.
 */
export type FileTimes = {
  accessedMs: number;
  modifiedMs: number;
  changedMs: number;
  bornMs: number;
  /**
   * The nanoseconds of the access time beyond its last whole microsecond, which `accessedMs` cannot represent.
   * `modifiedNs` does the same for `modifiedMs`.
   */
  accessedNs?: number;
  modifiedNs?: number;
  /** The inode number, which the creator of a file may set together with its timestamps. */
  inode?: number;
  /** True for the file of a Unix socket. */
  isSocket?: boolean;
  /** The text that a symbolic link points to. Absent for any other file. */
  linkTarget?: string;
  /** The permission bits. */
  mode?: number;
  uid?: number;
  gid?: number;
};

export type FileStatus = {
  readonly isDirectory: boolean;
  readonly size: number;
  /** False for an open file whose name was removed. */
  readonly isLinked: boolean;
  /** The number of the file's names beyond the first. Undefined if it has none. */
  readonly extraLinks?: number | undefined;
  /** The timestamps of the file or directory, or null if no call has set them. */
  readonly times: FileTimes | null;
};

export type DiskSpace = { readonly pageBytes: number; readonly pages: number; readonly freePages: number };

/**
 * One system call. `name` is the type of disk operation that it counts as, for latency, faults and triggers. `work`
 * performs the call.
 */
export type SystemCall<T> = {
  readonly name: OperationName;
  readonly path: string;
  readonly names?: FileNames | undefined;
  /** The number of bytes to read or write. Default: 0. */
  readonly length?: number;
  /**
   * Performs the call. It may use several file operations, which together count as one disk operation. Throws
   * DiskError.
   */
  readonly work: (files: SystemFiles) => T;
  /**
   * Saves the caller's state that `work` changes, and returns a function that restores it. A `CallScheduler` may try
   * `work` more than once.
   */
  readonly save?: () => () => void;
};

/** Decides when the system calls on a disk that several processes share take effect (runtime/guests/machines/). */
export type CallScheduler = {
  /** Returns how long the process waits for a processor before the operation. */
  preemptionUs(operation: Operation): number;
  /**
   * True if the time of the next file call of `host`, or of any host if `host` is omitted, is already fixed, so the
   * disk must add no random latency. A rerun that swaps two file calls fixes their times
   * (runtime/guests/machines/reordering.ts).
   */
  isForeseen(host?: string): boolean;
  /** Returns the call's result at once, and performs the call on `files` when its time has come. */
  place<T>(operation: Operation, call: SystemCall<T>, files: SystemFiles): T;
  /** Performs all calls that still wait. The disk calls this before it is read or changed in any other way. */
  flush(): void;
};

export type SystemCalls = {
  /**
   * Executes a blocking call, and throws DiskError if it fails. Returns null if the program has ended, in which case
   * the caller must not run any more of the program's code.
   */
  block<T>(call: SystemCall<T>): { readonly value: T } | null;
  /**
   * Queues an asynchronous call. Calls complete in the order of submission, except that a sync begins at once and
   * delays only other syncs. The promise rejects with DiskError, and never settles once the program has ended.
   */
  submit<T>(call: SystemCall<T>): Promise<T>;
  /**
   * Creates directories as if they had existed before the first boot. They are durable, and creating them is not a disk
   * operation. Parents must be listed before their children, and existing paths are left unchanged.
   */
  install(folders: readonly string[]): void;
  /** The underlying file system. The crash checker loads images into it and records its changes. */
  readonly fileSystem: FileSystem;
};

/** The file operations available to one system call. Paths must be absolute and canonical. */
export type SystemFiles = {
  open(path: string, options: { readonly create: boolean; readonly exclusive: boolean }): OpenFile;
  /** Opens a directory. The returned handle holds no resources and need not be closed. */
  openDirectory(path: string): OpenDirectory;
  close(file: OpenFile): void;
  read(file: OpenFile, offset: number, length: number): Uint8Array;
  write(file: OpenFile, offset: number, bytes: Uint8Array): void;
  truncate(file: OpenFile, length: number): void;
  sync(file: OpenFile, scope?: SyncScope): void;
  rename(from: string, to: string): void;
  link(from: string, to: string): void;
  unlink(path: string): void;
  mkdir(path: string): void;
  rmdir(path: string): void;
  list(path: string): readonly string[];
  /**
   * Returns a directory's entries in the order in which the file system lists them if the caller does not sort them.
   */
  inStoredOrder<T>(entries: readonly T[], nameOf: (entry: T) => string): readonly T[];
  syncDir(of: string | OpenDirectory): void;
  status(of: string | OpenFile | OpenDirectory): FileStatus;
  space(): DiskSpace;
  /**
   * Sets the given timestamps of a file or directory. They need no sync, and survive any crash that the file survives.
   */
  touch(of: string | OpenFile | OpenDirectory, times: Partial<FileTimes>): void;
  /** Updates a timestamp, if Linux would do so at this event. Does nothing if the path is missing. */
  stamp(of: string | OpenFile | OpenDirectory, event: Stamp, nowMs: number): void;
  /** Gives a new file the inode number of the file that was last removed from its directory, if that number is free. */
  reuseInode(path: string): void;
  /** Returns the first component of a path that is a symbolic link, or null. No other operation follows links. */
  firstLink(path: string): SymbolicLink | null;
};

const SYSTEM_CALLS = Symbol("system calls");

/** Attaches the system-call interface to `disk`, where `systemCallsOf` finds it. Returns `disk`. */
export function withSystemCalls(disk: Disk, calls: SystemCalls): Disk {
  return Object.defineProperty(disk, SYSTEM_CALLS, { value: calls });
}

/** Returns the system-call interface of a simulated disk. Throws TypeError if the disk is not simulated. */
export function systemCallsOf(disk: Disk): SystemCalls {
  const calls = (disk as { [SYSTEM_CALLS]?: SystemCalls })[SYSTEM_CALLS];
  if (calls === undefined) throw new TypeError("This disk has no system calls: it is not a simulated one.");
  return calls;
}

/** Returns an implementation of `Disk.readSync` that opens, reads and closes the file in one blocking system call. */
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
    const done = block({ name: "read", path, length: latencyLength(length), work });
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
    link: (from, to) => effects.link(operation, from, to),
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
      return {
        isDirectory: false,
        size: node.data.size,
        isLinked: node.isLinked,
        extraLinks: node.extraLinks || undefined,
        times,
      };
    },
    touch: (of, times) => {
      if (typeof of !== "string" && "isOpen" in of && !of.isOpen) throw diskError("EBADF", "touch", of.path);
      const node = nodeOf(of);
      node.times = withChanges(node.times, times);
      system.recorder?.record({ verb: "touch", path: typeof of === "string" ? of : of.path, node, times: node.times });
    },
    stamp: (of, event, nowMs) => {
      const found = typeof of === "string" ? descendFrom(names, of) : { entry: of.node, path: of };
      const times = found?.path === of && stamped(found.entry, event, nowMs);
      if (times) found.entry.times = times;
    },
    reuseInode: (path) => {
      const { directory, node } = names.place("stat", path)!; // The root is never new.
      inheritInode(node!, directory.lastRemoved);
      system.recorder?.record({ verb: "touch", path, node: node!, times: node!.times! });
    },
    firstLink: (path) => firstLinkIn(names, path),
  };
}

/** Returns the first component of a path that is a symbolic link, or null. This is not a disk operation. */
export function firstLinkIn(names: NameTree, path: string): SymbolicLink | null {
  return linkAt(descendFrom(names, path));
}

function descendFrom({ root }: NameTree, path: string): { readonly entry: Node; readonly path: string } | null {
  return descend<Node>(root, path, (directory, name) => (directory as DirectoryNode).entries.get(name));
}
