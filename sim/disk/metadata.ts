/** Updates file metadata as Linux does. Used by both the disk and its overlays (runtime/guests/machines/view.ts). */
import type { FileTimes } from "./system-calls.ts";

/** A symbolic link, and the text that it points to. */
export type SymbolicLink = { readonly path: string; readonly target: string };

/** An event that may update a timestamp: a file or directory is read, or a file is about to lose one of its names. */
export type Stamp = "read" | "unlink";

/** A file or directory, as far as the reuse of inode numbers is concerned. */
type Inode = { times?: FileTimes | null; isInodeReserved?: boolean };
type Removed = Inode & { readonly isLinked: boolean; readonly openCount: number };

type Entry = { readonly isDirectory: boolean; readonly times?: FileTimes | null };

const DAY_MS = 86_400_000;

/** Returns the metadata of a file after `changes`. Times that were never set are zero. */
export function withChanges(times: FileTimes | null | undefined, changes: Partial<FileTimes>): FileTimes {
  return { accessedMs: 0, modifiedMs: 0, changedMs: 0, bornMs: 0, ...times, ...changes };
}

/**
 * Returns the metadata of a file after an event, or null if it stays the same. A read follows Linux's default,
 * `relatime`: it updates the access time only if that time is no later than the last change, or is at least a day old.
 */
export function stamped({ isDirectory, times }: Entry, event: Stamp, nowMs: number): FileTimes | null {
  if (!times) return null;
  if (event === "unlink") return isDirectory ? null : { ...times, changedMs: nowMs };
  const isStale = times.accessedMs <= Math.max(times.modifiedMs, times.changedMs, nowMs - DAY_MS);
  return isStale ? { ...times, accessedMs: nowMs, accessedNs: 0 } : null;
}

/**
 * Gives a new file the inode number of a removed one, as ext4 does, if that has no name and no handle left. A socket
 * keeps its number, by which its listener is found.
 */
export function inheritInode(created: Inode, removed: Removed | undefined): void {
  if (removed === undefined || removed.isLinked || removed.openCount > 0 || removed.isInodeReserved) return;
  const { inode, isSocket } = removed.times ?? {};
  if (inode === undefined || isSocket) return;
  removed.isInodeReserved = true;
  created.times = withChanges(created.times, { inode });
}

/**
 * Follows a canonical path from `root`, until it ends or reaches something other than a directory. Returns that entry
 * and its path, or null if a name is missing.
 */
export function descend<E extends Entry>(
  root: E,
  path: string,
  childOf: (directory: E, name: string) => E | null | undefined,
): { readonly entry: E; readonly path: string } | null {
  let entry = root;
  let end = 0;
  while (entry.isDirectory && end < path.length - 1) {
    const start = end + 1;
    end = Math.min(path.length, path.indexOf("/", start) >>> 0);
    const next = childOf(entry, path.slice(start, end));
    if (!next) return null;
    entry = next;
  }
  return { entry, path: path.slice(0, end) || "/" };
}

/** Returns the symbolic link at which `descend` has stopped, or null if it has stopped at something else. */
export function linkAt(found: { readonly entry: Entry; readonly path: string } | null): SymbolicLink | null {
  const target = found?.entry.times?.linkTarget;
  return target === undefined ? null : { path: found!.path, target };
}
