/**
 * Models directories: the entries that programs see, and the entries that are durable.
 *
 * Each directory operation (create, unlink, mkdir, rmdir, rename) is atomic. It becomes durable once every directory
 * that it touches is synced, so a rename between two directories needs both syncs. A power loss keeps or loses each
 * pending operation, but keeps one only together with its dependencies:
 *
 * - An operation on a name depends on the previous pending operation on that name.
 * - The removal of a directory depends on all pending operations inside it.
 * - A move of a directory depends on the previous move of a directory.
 *
 * Any subset that respects these dependencies can survive, because ext2 and btrfs persist independent directory
 * operations out of order (Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014, table 1). ext4 keeps
 * only prefixes, which are among these subsets.
 */
import type { DiskErrorCode } from "../host.ts";
import { DiskError } from "../host.ts";
import type { ActiveFault } from "../kernel.ts";
import type { FileData } from "./file-data.ts";
import { sortByCodePoints, splitPath } from "./paths.ts";
import type { FileTimes } from "./system-calls.ts";

export type FileNode = {
  readonly isDirectory: false;
  readonly data: FileData;
  openCount: number;
  /** False once the file has been unlinked. Its space is then freed when its last handle is closed. */
  isLinked: boolean;
  /** The number of the file's names beyond the first. Absent unless a program has made a hard link. */
  extraLinks?: number;
  /** True if no new file may get this file's inode number, although this file may be gone. */
  isInodeReserved?: boolean;
  /** The file's timestamps. Absent unless a system call has set them (system-calls.ts). */
  times?: FileTimes;
};

export type DirectoryNode = {
  readonly isDirectory: true;
  entries: Map<string, Node>;
  /** The directory's durable entries. */
  stable: Map<string, Node>;
  pending: NameOperation[];
  /** For each name in the directory, the latest operation on it that is not yet durable. */
  readonly lastByName: Map<string, NameOperation>;
  /** The file that last lost a name in this directory. The next new file may get its inode number. */
  lastRemoved?: FileNode;
  times?: FileTimes;
};

export type Node = FileNode | DirectoryNode;

export type NameChange = {
  readonly directory: DirectoryNode;
  readonly name: string;
  /** The whole path of the name at the time of the change. It is used only in messages. */
  readonly path: string;
  readonly after: Node | null;
};

export type NameOperation = {
  readonly verb: "create" | "mkdir" | "unlink" | "rmdir" | "rename";
  /** The sequence number of this directory operation. It is also the key of the operation's random draws. */
  readonly ordinal: number;
  readonly changes: readonly NameChange[];
  needs: NameOperation[];
  /** The directories that must still be synced before this operation is durable. */
  awaits: DirectoryNode[];
  state: "waiting" | "durable" | "lost";
  /** The fault that made a sync falsely report this operation as durable, or null. */
  claimedBy: ActiveFault | null;
};

export type Place = { readonly directory: DirectoryNode; readonly name: string; readonly node: Node | undefined };

export function createDirectory(): DirectoryNode {
  return { isDirectory: true, entries: new Map(), stable: new Map(), pending: [], lastByName: new Map() };
}

const REASONS: Readonly<Record<DiskErrorCode, string>> = {
  ENOENT: "no such file or directory",
  EEXIST: "it exists",
  EIO: "input/output error",
  ENOSPC: "no space left on the disk",
  EISDIR: "it is a directory",
  ENOTDIR: "not a directory",
  ENOTEMPTY: "the directory is not empty",
  EBADF: "the file is closed",
  EINVAL: "invalid argument",
};

export function diskError(code: DiskErrorCode, verb: string, path: string): DiskError {
  return new DiskError(code, `${verb} ${JSON.stringify(path)}: ${REASONS[code]}`);
}

/**
 * Maximum number of unsynced directory operations. Beyond it the journal counts as full, and the file system commits
 * the older half by itself.
 */
const WAITING_MAX = 4_096;

export class NameTree {
  readonly #onJournalFull: () => void;
  #root: DirectoryNode = createDirectory();
  #waiting: NameOperation[] = [];
  #operationCount = 0;
  #lastDirectoryMove: NameOperation | null = null;

  constructor(onJournalFull: () => void) {
    this.#onJournalFull = onJournalFull;
  }

  get root(): DirectoryNode {
    return this.#root;
  }

  /** The ordinal of the latest directory operation. */
  get operationCount(): number {
    return this.#operationCount;
  }

  /** The unsynced directory operations, oldest first. A power loss may keep or lose each of them. */
  get waiting(): readonly NameOperation[] {
    return this.#waiting.filter(({ state }) => state === "waiting");
  }

  /** Replaces the whole directory tree, for a wipe or a rollback. */
  reset(root: DirectoryNode): void {
    this.#root = root;
    this.#waiting = [];
    this.#lastDirectoryMove = null;
  }

  /** Returns the file or directory at a path. Throws DiskError ENOENT, ENOTDIR or EINVAL. */
  node(verb: string, path: string): Node {
    let node: Node = this.#root;
    for (const name of splitPath(path)) {
      if (!node.isDirectory) throw diskError("ENOTDIR", verb, path);
      const next: Node | undefined = node.entries.get(name);
      if (next === undefined) throw diskError("ENOENT", verb, path);
      node = next;
    }
    return node;
  }

  directory(verb: string, path: string): DirectoryNode {
    const node = this.node(verb, path);
    if (!node.isDirectory) throw diskError("ENOTDIR", verb, path);
    return node;
  }

  /**
   * Resolves a path to its parent directory, its last component, and the node of that name if it exists. Returns null
   * for "/". Throws ENOENT or ENOTDIR for a bad parent, and EINVAL for an invalid path.
   */
  place(verb: string, path: string): Place | null {
    const names = splitPath(path);
    if (names.length === 0) return null;
    let directory: DirectoryNode = this.#root;
    for (let i = 0; i < names.length - 1; i += 1) {
      const next = directory.entries.get(names[i]!); // `i` is below `names.length`.
      if (next === undefined) throw diskError("ENOENT", verb, path);
      if (!next.isDirectory) throw diskError("ENOTDIR", verb, path);
      directory = next;
    }
    const name = names[names.length - 1]!; // `names` is not empty, as checked above.
    return { directory, name, node: directory.entries.get(name) };
  }

  /**
   * Adds a durable directory entry for `node`, as if it had always existed. Returns false and does nothing if the path
   * exists.
   */
  install(path: string, node: Node): boolean {
    const place = this.place("install", path);
    if (place === null || place.node !== undefined) return false;
    place.directory.entries.set(place.name, node);
    place.directory.stable.set(place.name, node);
    return true;
  }

  list(path: string): readonly string[] {
    return sortByCodePoints([...this.directory("list", path).entries.keys()]);
  }

  /**
   * Applies one atomic directory operation to the entries that programs see, and records it as unsynced. `removed` is
   * the directory that the operation deletes or replaces, if any.
   */
  apply(verb: NameOperation["verb"], changes: readonly NameChange[], removed: DirectoryNode | null): void {
    this.#operationCount += 1;
    const operation: NameOperation = {
      verb,
      ordinal: this.#operationCount,
      changes,
      needs: [],
      awaits: [],
      state: "waiting",
      claimedBy: null,
    };
    let isDirectoryMove = false;
    for (const { directory, name, after } of changes) {
      const last = directory.lastByName.get(name);
      if (last !== undefined) operation.needs.push(last);
      directory.lastByName.set(name, operation);
      if (!operation.awaits.includes(directory)) {
        operation.awaits.push(directory);
        directory.pending.push(operation);
      }
      if (after === null) directory.entries.delete(name);
      else directory.entries.set(name, after);
      if (verb === "rename" && after?.isDirectory) isDirectoryMove = true;
    }
    if (removed !== null) for (const inside of removed.lastByName.values()) operation.needs.push(inside);
    if (isDirectoryMove) {
      if (this.#lastDirectoryMove !== null) operation.needs.push(this.#lastDirectoryMove);
      this.#lastDirectoryMove = operation;
    }
    this.#waiting.push(operation);
    if (this.#waiting.length > WAITING_MAX) this.#commitOlderHalf();
  }

  #commitOlderHalf(): void {
    this.#onJournalFull();
    this.commit(WAITING_MAX / 2);
  }

  /** Makes the oldest `count` unsynced directory operations durable. By default, it commits all of them. */
  commit(count: number = this.#waiting.length): void {
    for (const operation of this.#waiting.splice(0, count)) {
      settle(operation);
      for (const { directory } of operation.changes) {
        directory.pending = directory.pending.filter((waiting) => waiting.state === "waiting");
      }
    }
  }

  commitThrough(ordinal: number): void {
    this.commit(this.#waiting.findLastIndex((operation) => operation.ordinal <= ordinal) + 1);
  }

  /**
   * Syncs a directory. Its pending operations up to the ordinal `last` become durable, unless they also need the sync
   * of another directory.
   */
  sync(directory: DirectoryNode, last: number = this.#operationCount): void {
    for (const operation of directory.pending) {
      if (operation.ordinal > last) break;
      operation.awaits = operation.awaits.filter((awaited) => awaited !== directory);
      if (operation.awaits.length === 0) settle(operation);
    }
    directory.pending = directory.pending.filter(({ ordinal }) => ordinal > last);
    // Remove the operations that are now durable. The list stays short, because a sync usually makes all of them
    // durable.
    this.#waiting = this.#waiting.filter((operation) => operation.state === "waiting");
    if (this.#lastDirectoryMove?.state === "durable") this.#lastDirectoryMove = null;
  }

  /**
   * Simulates a directory sync that reports success but persists nothing. Returns the number of operations that it
   * falsely reported as durable.
   */
  claim(directory: DirectoryNode, fault: ActiveFault): number {
    for (const operation of directory.pending) operation.claimedBy ??= fault;
    return directory.pending.length;
  }

  /** True if a sync has falsely reported a pending directory operation as durable. */
  get hasClaims(): boolean {
    return this.#waiting.some(({ claimedBy }) => claimedBy !== null);
  }

  /**
   * Simulates a power loss. Each unsynced directory operation is kept or lost, and programs then see only the durable
   * entries. `onLost` is called for each lost operation.
   */
  powerLoss(isKept: (operation: NameOperation) => boolean, onLost: (operation: NameOperation) => void): void {
    for (const operation of this.#waiting) {
      if (operation.state !== "waiting") continue;
      const canKeep = operation.needs.every((need) => need.state === "durable");
      if (isKept(operation) && canKeep) {
        settle(operation);
      } else {
        operation.state = "lost";
        onLost(operation);
      }
    }
    this.#waiting = [];
    this.#lastDirectoryMove = null;
    forgetCachedNames(this.#root);
  }
}

/** Applies a directory operation to the durable entries, after first applying the operations that it depends on. */
function settle(operation: NameOperation): void {
  if (operation.state !== "waiting") return;
  for (const need of operation.needs) settle(need);
  operation.state = "durable";
  operation.needs = [];
  for (const { directory, name, after } of operation.changes) {
    if (after === null) directory.stable.delete(name);
    else directory.stable.set(name, after);
    if (directory.lastByName.get(name) === operation) directory.lastByName.delete(name);
  }
}

/** Resets the entries that programs see to the durable entries, in this directory and all its subdirectories. */
function forgetCachedNames(directory: DirectoryNode): void {
  directory.entries = new Map(directory.stable);
  directory.pending = [];
  directory.lastByName.clear();
  for (const node of directory.entries.values()) if (node.isDirectory) forgetCachedNames(node);
}

/**
 * Calls `visit` with the path and node of each file below a directory, in code point order of the names. `which`
 * selects the visible ("entries") or the durable ("stable") entries.
 */
export function eachFile(
  directory: DirectoryNode,
  which: "entries" | "stable",
  visit: (path: string, file: FileNode) => void,
  prefix = "",
): void {
  for (const name of sortByCodePoints([...directory[which].keys()])) {
    const node = directory[which].get(name)!; // `name` is one of the map's keys.
    if (node.isDirectory) eachFile(node, which, visit, `${prefix}/${name}`);
    else visit(`${prefix}/${name}`, node);
  }
}
