/**
 * Models the sync of a guest program. As on Linux, other operations continue while the sync waits for the device. The
 * sync therefore copies the sectors that were dirty when it began, and makes only those copies durable.
 */
import { copySector, dropPagesBeyond, type FileData, isOnDevice, stableOf } from "./file-data.ts";
import type { NameTree, Node } from "./names.ts";
import { SECTORS_PER_PAGE } from "./options.ts";
import { persistDamage } from "./sector-damage.ts";

export type SyncScope = {
  /**
   * True for `fdatasync` or `O_DSYNC`. Timestamps then need not become durable, so the sync may skip the journal
   * commit.
   */
  readonly isDataOnly?: boolean;
  /** Restricts the sync to the pages that overlap this byte range, as for a write with `O_SYNC` or `O_DSYNC`. */
  readonly range?: readonly [start: number, end: number];
};

export type Flush = {
  /**
   * The file length that this sync makes durable. Null if a later sync has overtaken it and already persisted a length.
   */
  size: number | null;
  readonly pages: Map<number, { readonly dirty: number; readonly bytes: Uint8Array }>;
};

export function beginFlush(data: FileData, { range: [start, end] = [0, Infinity] }: SyncScope): Flush {
  const { pageBytes } = data.space;
  const flush: Flush = { size: data.size, pages: new Map() };
  for (const index of data.dirtyPages) {
    const { dirty, cache } = data.pages.get(index)!; // Every index in `dirtyPages` has a page.
    if (index * pageBytes < end && (index + 1) * pageBytes > start)
      flush.pages.set(index, { dirty, bytes: cache.slice() });
  }
  data.flushes = [...(data.flushes ?? []), flush];
  return flush;
}

export function settleFlush(data: FileData, flush: Flush): void {
  supersede(data, flush);
  const sizeBefore = data.stableSize;
  data.stableSize = flush.size ?? sizeBefore;
  for (const [index, { dirty, bytes }] of flush.pages) if (data.pages.has(index)) settlePage(data, index, dirty, bytes);
  data.dirtyPages = data.dirtyPages.filter((index) => data.pages.get(index)!.dirty !== 0);
  const sizes = [data.size, data.stableSize, ...(data.flushes ?? []).map(({ size }) => size ?? 0)];
  if (data.stableSize < sizeBefore) dropPagesBeyond(data, Math.max(...sizes));
}

/**
 * Removes a completing sync from the file's pending syncs, and cancels the parts of earlier syncs that it covers. A
 * blocking sync can overtake earlier ones, which must not write their older bytes afterwards.
 */
function supersede(data: FileData, flush: Flush): void {
  const flushes = data.flushes ?? [];
  for (const earlier of flushes.slice(0, Math.max(0, flushes.indexOf(flush)))) {
    earlier.size = null;
    for (const index of flush.pages.keys()) earlier.pages.delete(index);
  }
  data.flushes = flushes.filter((each) => each !== flush && (each.size !== null || each.pages.size > 0));
}

function settlePage(data: FileData, index: number, dirty: number, bytes: Uint8Array): void {
  const { sectorBytes, pageBytes, slab } = data.space;
  const page = data.pages.get(index)!; // The caller has checked that the page exists.
  if (page.dirty === 0) data.dirtyPages.push(index);
  let unchanged = 0;
  for (let s = 0; s < SECTORS_PER_PAGE; s += 1) {
    // Skip clean sectors, and sectors that a failed sync has dropped since this sync began.
    if (((dirty >>> s) & 1) === 0 || data.orphans?.has(index * SECTORS_PER_PAGE + s)) continue;
    const start = s * sectorBytes;
    const end = (s + 1) * sectorBytes;
    let same = start;
    while (same < end && page.cache[same] === bytes[same]) same += 1;
    page.overwritten?.fill(0, start, end);
    if (same === end) unchanged |= 1 << s;
    else {
      page.stable = stableOf(data, page) ?? slab.take(pageBytes);
      page.dirty |= 1 << s;
      page.overwritten ??= slab.take(pageBytes);
      copySector(page.stable, bytes, s, sectorBytes);
      for (let i = same; i < end; i += 1) page.overwritten[i] = Number(page.cache[i] !== bytes[i]);
    }
  }
  page.shared |= unchanged;
  page.dirty &= ~unchanged;
  if (data.damage !== null || data.dirtyDamage !== null) persistDamage(data, index, unchanged);
}

/**
 * Returns the ordinal of the last directory operation that ext4 would commit for a sync of `node` that begins now, or 0
 * if none. ext4 commits its journal only up to the inode's last change (fs/ext4/fsync.c). Writing back new blocks or a
 * new length counts as such a change.
 */
export function lastNameCommitted(names: NameTree, node: Node, { isDataOnly = false }: SyncScope): number {
  if (!node.isDirectory) {
    const { size, stableSize, dirtyPages, pages } = node.data;
    if (size !== stableSize || dirtyPages.some((index) => !isDataOnly || !isOnDevice(pages.get(index)!)))
      return names.operationCount;
  }
  const last = names.waiting.findLast(
    ({ verb, changes }) =>
      (node.isDirectory || !isDataOnly || verb === "create") &&
      changes.some(({ directory, after }) => directory === node || after === node),
  );
  return last?.ordinal ?? 0;
}
