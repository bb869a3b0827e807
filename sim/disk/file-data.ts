/**
 * Stores the bytes of one file in pages of eight sectors. Each page has the cached bytes, which programs see, and the
 * stable bytes, which the device holds.
 *
 * A page is allocated when it is first written, so holes cost nothing and an append touches one page. A sync copies
 * nothing. Instead, a stable sector is copied just before its cached bytes are overwritten, which is rare for a log.
 */
import type { ActiveFault } from "../kernel.ts";
import type { Flush } from "./flush.ts";
import type { Slab } from "./slab.ts";
import { SECTORS_PER_PAGE } from "./options.ts";
import type { SectorDamage } from "./sector-damage.ts";
import { clearOverwrittenDamage, persistDamage, applySectorDamage } from "./sector-damage.ts";

export type Page = {
  readonly cache: Uint8Array;
  /**
   * The page's bytes on the device, except for the sectors marked in `shared`. Null means all zeros. Read it through
   * `stableOf`.
   */
  stable: Uint8Array | null;
  /**
   * Bit mask of the sectors whose bytes on the device equal those in `cache`, and have no separate copy in `stable`.
   */
  shared: number;
  /** Bit mask of the sectors that have changed since they were last written to the device. */
  dirty: number;
  /**
   * Has a 1 for each durable byte of the page that was overwritten or truncated since the last sync. Null until that
   * first happens.
   */
  overwritten: Uint8Array | null;
};

/** State that all files of a disk share: the sector and page sizes, the allocator, and the number of pages in use. */
export type Space = {
  readonly sectorBytes: number;
  readonly pageBytes: number;
  readonly slab: Slab;
  usedPages: number;
};

/**
 * The bytes of a sector that a sync reported as durable without persisting them. If a power loss destroys them, that
 * counts as an effect of `fault`.
 */
export type Claim = { readonly fault: ActiveFault; readonly bytes: Uint8Array };

export type FileData = {
  readonly space: Space;
  /** Identifies the file in the keys of random draws. It is a hash of the path at which the file was created. */
  readonly key: number;
  size: number;
  stableSize: number;
  readonly pages: Map<number, Page>;
  /** The indexes of the pages that have a dirty sector, without duplicates, in the order in which they became dirty. */
  dirtyPages: number[];
  /** The damage to sectors on the device, by sector number. Null if there is none. */
  damage: Map<number, SectorDamage> | null;
  /**
   * The damage that reads of dirty sectors see, by sector number, such as what a partial overwrite left of earlier
   * damage. Null if there is none.
   */
  dirtyDamage: Map<number, SectorDamage> | null;
  /**
   * The sectors that a failed sync marked clean without writing them, each with the responsible fault. The cache has
   * their new bytes, but no later sync writes them.
   */
  orphans: Map<number, ActiveFault> | null;
  claims: Map<number, Claim> | null;
  /** The file length that a sync reported as durable without persisting it. Null if there is none. */
  claimedSize: { readonly fault: ActiveFault; readonly size: number } | null;
  /** The syncs of this file that a guest program has started and that are still in progress, oldest first. */
  flushes: readonly Flush[] | null;
};

export function createFileData(space: Space, key: number): FileData {
  return {
    space,
    key,
    size: 0,
    stableSize: 0,
    pages: new Map(),
    dirtyPages: [],
    damage: null,
    dirtyDamage: null,
    orphans: null,
    claims: null,
    claimedSize: null,
    flushes: null,
  };
}

export function isClean(data: FileData): boolean {
  return data.dirtyPages.length === 0 && data.size === data.stableSize && data.orphans === null;
}

/** Returns the number of pages that a write to the byte range [offset, end) would have to allocate. */
export function missingPages(data: FileData, offset: number, end: number): number {
  const { pageBytes } = data.space;
  let count = 0;
  for (let index = Math.floor(offset / pageBytes); index * pageBytes < end; index += 1) {
    if (!data.pages.has(index)) count += 1;
  }
  return count;
}

function pageAt(data: FileData, index: number): Page {
  const found = data.pages.get(index);
  if (found !== undefined) return found;
  const page: Page = {
    cache: data.space.slab.take(data.space.pageBytes),
    stable: null,
    shared: 0,
    dirty: 0,
    overwritten: null,
  };
  data.pages.set(index, page);
  data.space.usedPages += 1;
  return page;
}

/** True if any sector of the page has ever been written to the device. */
export function isOnDevice(page: Page): boolean {
  return page.stable !== null || page.shared !== 0;
}

/**
 * Returns the page's bytes on the device as a buffer separate from the cache, copying any shared sectors into it first.
 * Returns null if the device has none of the page yet.
 */
export function stableOf({ space }: FileData, page: Page): Uint8Array | null {
  if (page.shared === 0) return page.stable;
  page.stable ??= space.slab.take(space.pageBytes);
  copyShared(page, space.sectorBytes, page.stable, 0);
  page.shared = 0;
  return page.stable;
}

/**
 * Copies the page's shared sectors from the cache to `to`, with one copy for each run of adjacent sectors. The page
 * starts at `offset` in `to`, and `to` may end before the page does.
 */
function copyShared({ cache, shared }: Page, sectorBytes: number, to: Uint8Array, offset: number): void {
  for (let s = 0; shared >>> s !== 0; s += 1) {
    const start = s * sectorBytes;
    while (((shared >>> s) & 1) === 1) s += 1;
    const end = Math.min(s * sectorBytes, to.length - offset);
    if (start < end) to.set(cache.subarray(start, end), offset + start);
  }
}

/**
 * Marks a byte range of a page as dirty. It must be called before those bytes change in the cache, so that it can
 * preserve their durable contents.
 */
function markDirty(data: FileData, index: number, page: Page, fromByte: number, toByte: number): void {
  const { sectorBytes } = data.space;
  const first = Math.floor(fromByte / sectorBytes);
  const last = Math.floor((toByte - 1) / sectorBytes);
  if (page.dirty === 0) data.dirtyPages.push(index);
  page.dirty |= (2 << last) - (1 << first);
  if (index * data.space.pageBytes + fromByte < data.stableSize) {
    page.overwritten ??= data.space.slab.take(data.space.pageBytes);
    page.overwritten.fill(1, fromByte, toByte);
  }
  if ((page.shared & page.dirty) !== 0) stableOf(data, page);
  if (data.orphans !== null) {
    // Sectors that a failed sync dropped become dirty again when they are rewritten, so the next sync writes them.
    for (let s = first; s <= last; s += 1) data.orphans.delete(index * SECTORS_PER_PAGE + s);
    if (data.orphans.size === 0) data.orphans = null;
  }
}

/** True if the byte at this position is durable, and has not been overwritten since it was synced. */
export function isSynced(data: FileData, position: number): boolean {
  const { pageBytes } = data.space;
  const page = data.pages.get(Math.floor(position / pageBytes));
  return position < data.stableSize && page?.overwritten?.[position % pageBytes] !== 1;
}

/**
 * Writes bytes into the file's cache, and extends the file if necessary. The caller must have checked that there is
 * free space.
 */
export function writeBytes(data: FileData, offset: number, bytes: Uint8Array): void {
  if (bytes.length === 0) return;
  const { pageBytes } = data.space;
  const end = offset + bytes.length;
  if (data.damage !== null || data.dirtyDamage !== null) clearOverwrittenDamage(data, offset, end);
  for (let position = offset; position < end; ) {
    const index = Math.floor(position / pageBytes);
    const from = position - index * pageBytes;
    const count = Math.min(pageBytes - from, end - position);
    const page = pageAt(data, index);
    const start = position - offset;
    markDirty(data, index, page, from, from + count);
    page.cache.set(count === bytes.length ? bytes : bytes.subarray(start, start + count), from);
    position += count;
  }
  if (end > data.size) data.size = end;
}

/**
 * Returns the cached bytes of the range [offset, offset + length), or fewer at the end of the file. Sector damage is
 * not applied.
 */
export function readCache(data: FileData, offset: number, length: number): Uint8Array {
  const end = Math.min(offset + length, data.size);
  if (end <= offset) return new Uint8Array(0);
  const { pageBytes } = data.space;
  const index = Math.floor(offset / pageBytes);
  if (end <= (index + 1) * pageBytes) {
    const page = data.pages.get(index);
    return page === undefined
      ? new Uint8Array(end - offset)
      : page.cache.slice(offset - index * pageBytes, end - index * pageBytes);
  }
  const out = new Uint8Array(end - offset);
  for (let position = offset; position < end; ) {
    const pageIndex = Math.floor(position / pageBytes);
    const from = position - pageIndex * pageBytes;
    const count = Math.min(pageBytes - from, end - position);
    const page = data.pages.get(pageIndex);
    if (page !== undefined) out.set(page.cache.subarray(from, from + count), position - offset);
    position += count;
  }
  return out;
}

/** Shrinks or extends the file in the cache. */
export function truncateData(data: FileData, length: number): void {
  const { pageBytes } = data.space;
  if (length < data.size) {
    if (data.damage !== null || data.dirtyDamage !== null) clearOverwrittenDamage(data, length, data.size);
    for (const [index, page] of data.pages) {
      const start = index * pageBytes;
      if (start + pageBytes <= length || start >= data.size) continue;
      if (!isOnDevice(page) && start >= length && !data.flushes?.some(({ pages }) => pages.has(index))) {
        forgetPage(data, index, page);
        continue;
      }
      const from = Math.max(0, length - start);
      const to = Math.min(pageBytes, data.size - start);
      markDirty(data, index, page, from, to);
      page.cache.fill(0, from, to);
    }
  }
  data.size = length;
}

function forgetPage(data: FileData, index: number, page: Page): void {
  if (page.dirty !== 0) {
    data.dirtyPages = data.dirtyPages.filter((dirty) => dirty !== index);
    page.dirty = 0;
  }
  data.pages.delete(index);
  data.space.usedPages -= 1;
  for (let s = index * SECTORS_PER_PAGE; s < (index + 1) * SECTORS_PER_PAGE; s += 1) {
    data.damage?.delete(s);
    data.dirtyDamage?.delete(s);
    data.orphans?.delete(s);
    data.claims?.delete(s);
  }
}

/**
 * Makes the file's cached contents and length durable, as a sync does. Sectors that an earlier failed sync dropped are
 * not written.
 */
export function makeStable(data: FileData): void {
  const isShrinking = data.size < data.stableSize;
  for (const index of data.dirtyPages) {
    const page = data.pages.get(index)!; // Every index in `dirtyPages` has a page.
    page.shared |= page.dirty;
    if (data.damage !== null || data.dirtyDamage !== null) persistDamage(data, index, page.dirty);
    page.dirty = 0;
    page.overwritten?.fill(0);
  }
  // Empty the array in place, because a new array would have to grow again at the next write.
  while (data.dirtyPages.length > 0) data.dirtyPages.pop();
  data.stableSize = data.size;
  if (isShrinking) dropPagesBeyond(data, data.size);
}

export function copySector(to: Uint8Array, from: Uint8Array, sector: number, sectorBytes: number): void {
  to.set(from.subarray(sector * sectorBytes, (sector + 1) * sectorBytes), sector * sectorBytes);
}

/** Frees the file's pages that start at or after the byte offset `length`. */
export function dropPagesBeyond(data: FileData, length: number): void {
  for (const [index, page] of data.pages) {
    if (index * data.space.pageBytes >= length) forgetPage(data, index, page);
  }
}

/**
 * Returns the file's bytes on the device, as they would be read after a power loss that keeps no unsynced data.
 * Unreadable sectors are returned as zeros.
 */
export function stableBytes(data: FileData): Uint8Array {
  const { pageBytes } = data.space;
  const out = new Uint8Array(data.stableSize);
  for (const [index, page] of data.pages) {
    const start = index * pageBytes;
    if (start >= data.stableSize) continue;
    const { stable } = page;
    const count = Math.min(pageBytes, data.stableSize - start);
    if (stable !== null) out.set(count === pageBytes ? stable : stable.subarray(0, count), start);
    copyShared(page, data.space.sectorBytes, out, start);
  }
  if (data.damage !== null) {
    for (const [sector, damage] of data.damage) applySectorDamage(damage, out, sector * data.space.sectorBytes, 0);
  }
  return out;
}

function cachedSector(data: FileData, sector: number): Uint8Array {
  const { sectorBytes } = data.space;
  const page = data.pages.get(Math.floor(sector / SECTORS_PER_PAGE));
  const start = (sector % SECTORS_PER_PAGE) * sectorBytes;
  return page === undefined ? new Uint8Array(sectorBytes) : page.cache.slice(start, start + sectorBytes);
}

export function dirtySectors(data: FileData): number[] {
  const sectors: number[] = [];
  for (const index of data.dirtyPages) {
    const dirty = data.pages.get(index)!.dirty; // Every index in `dirtyPages` has a page.
    for (let s = 0; s < SECTORS_PER_PAGE; s += 1) {
      if (((dirty >>> s) & 1) === 1) sectors.push(index * SECTORS_PER_PAGE + s);
    }
  }
  return sectors;
}

/**
 * Simulates a sync that falsely reports success, by recording the data that it claims to have persisted. The sectors
 * stay dirty, so a later real sync writes them.
 */
export function claimDirty(data: FileData, fault: ActiveFault): void {
  data.claims ??= new Map();
  for (const sector of dirtySectors(data)) data.claims.set(sector, { fault, bytes: cachedSector(data, sector) });
  data.claimedSize = { fault, size: data.size };
}

/**
 * Simulates a failed sync: marks the dirty sectors clean without writing them, while the cache keeps their bytes.
 * This is fsyncgate (Rebello et al., USENIX ATC 2020). Linux may also evict those pages, so that old bytes return
 * without a power loss, which is not simulated.
 * Returns true if any of those bytes differ from the device's.
 */
export function orphanDirty(data: FileData, fault: ActiveFault): boolean {
  const { sectorBytes } = data.space;
  let isLacking = false;
  for (const sector of dirtySectors(data)) {
    const page = data.pages.get(Math.floor(sector / SECTORS_PER_PAGE))!; // A dirty sector's page exists.
    const start = (sector % SECTORS_PER_PAGE) * sectorBytes;
    const stable = stableOf(data, page);
    let isEqual = true;
    for (let i = start; i < start + sectorBytes && isEqual; i += 1) isEqual = page.cache[i] === (stable?.[i] ?? 0);
    data.dirtyDamage?.delete(sector);
    if (isEqual) continue;
    isLacking = true;
    data.orphans ??= new Map();
    data.orphans.set(sector, fault);
  }
  for (const index of data.dirtyPages) data.pages.get(index)!.dirty = 0; // Every index in `dirtyPages` has a page.
  data.dirtyPages.length = 0;
  return isLacking;
}

/**
 * Called after a successful sync. Records the sectors that an earlier failed sync dropped as falsely reported durable,
 * because the program now assumes that they are on the device.
 */
export function addOrphanClaims(data: FileData): void {
  if (data.orphans === null) return;
  data.claims ??= new Map();
  for (const [sector, fault] of data.orphans) data.claims.set(sector, { fault, bytes: cachedSector(data, sector) });
}
