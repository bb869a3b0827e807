/**
 * Models damaged sectors, for which the device returns wrong bytes or an error.
 *
 * The page buffers always hold the correct bytes, and damage is an overlay on them, as in TigerBeetle's handling of
 * misdirected writes. Repeated reads of a bad sector therefore agree, each wrong byte can be identified, and a rewrite
 * repairs exactly the bytes that it covers. Clean sectors count as evicted from the cache, so reads see the device's
 * damage. Reads of dirty sectors see the damage that a partial overwrite left.
 */
import type { ActiveFault } from "../kernel.ts";
import type { FileData } from "./file-data.ts";
import { SECTORS_PER_PAGE } from "./options.ts";

export type SectorHarm = {
  /** The last fault that damaged the sector. Reading a wrong byte from the sector counts as an effect of this fault. */
  readonly fault: ActiveFault;
  /** True if reads of the sector fail until it is rewritten. */
  readonly isLatent: boolean;
  /** Has a 1 for each byte of the sector that the device replaces with the corresponding byte of `seen`. */
  readonly mask: Uint8Array;
  readonly seen: Uint8Array;
};

export function latentHarm(fault: ActiveFault, sectorBytes: number): SectorHarm {
  return { fault, isLatent: true, mask: new Uint8Array(sectorBytes), seen: new Uint8Array(sectorBytes) };
}

/**
 * Returns sector damage that makes reads return `bytes` from the sector offset `from` on, in addition to the earlier
 * damage `before`.
 */
export function replacingHarm(
  fault: ActiveFault,
  sectorBytes: number,
  before: SectorHarm | undefined,
  from: number,
  bytes: Uint8Array,
): SectorHarm {
  const mask = new Uint8Array(sectorBytes);
  const seen = new Uint8Array(sectorBytes);
  if (before !== undefined) {
    mask.set(before.mask);
    seen.set(before.seen);
  }
  mask.fill(1, from, from + bytes.length);
  seen.set(bytes, from);
  return { fault, isLatent: before?.isLatent ?? false, mask, seen };
}

/** Returns the damage that remains in a sector after its bytes [from, to) are rewritten, or null if none remains. */
function trimHarm(harm: SectorHarm, from: number, to: number): SectorHarm | null {
  const mask = harm.mask.slice();
  mask.fill(0, from, to);
  return mask.includes(1) ? { fault: harm.fault, isLatent: false, mask, seen: harm.seen } : null;
}

export function isSectorDirty(data: FileData, sector: number): boolean {
  const page = data.pages.get(Math.floor(sector / SECTORS_PER_PAGE));
  return page !== undefined && ((page.dirty >>> (sector % SECTORS_PER_PAGE)) & 1) === 1;
}

/** Returns the damage that a read of this sector would see now, or undefined if there is none. */
export function harmInView(data: FileData, sector: number): SectorHarm | undefined {
  if (isSectorDirty(data, sector)) return data.dirtyHarm?.get(sector);
  return data.orphans?.has(sector) ? undefined : data.harm?.get(sector);
}

export function setHarm(data: FileData, sector: number, harm: SectorHarm): void {
  data.harm ??= new Map();
  data.harm.set(sector, harm);
}

export function setDirtyHarm(data: FileData, sector: number, harm: SectorHarm): void {
  data.dirtyHarm ??= new Map();
  data.dirtyHarm.set(sector, harm);
}

/**
 * Called before the bytes [offset, end) are written. Clears the damage to those bytes, and keeps the damage in the rest
 * of each sector.
 */
export function coverHarm(data: FileData, offset: number, end: number): void {
  const { sectorBytes } = data.space;
  for (const sector of harmedSectors(data)) {
    const start = sector * sectorBytes;
    if (start >= end || start + sectorBytes <= offset) continue;
    const harm = harmInView(data, sector);
    if (harm === undefined) continue;
    const rest = trimHarm(harm, Math.max(0, offset - start), Math.min(sectorBytes, end - start));
    if (rest === null) data.dirtyHarm?.delete(sector);
    else setDirtyHarm(data, sector, rest);
  }
}

/**
 * Called when the page's sectors in the bit mask `dirty` have been written to the device. The damage of their cached
 * contents replaces their damage on the device.
 */
export function settleHarm(data: FileData, pageIndex: number, dirty: number): void {
  for (let s = 0; s < SECTORS_PER_PAGE; s += 1) {
    if (((dirty >>> s) & 1) === 0) continue;
    const sector = pageIndex * SECTORS_PER_PAGE + s;
    const rest = data.dirtyHarm?.get(sector);
    data.harm?.delete(sector);
    if (rest === undefined) continue;
    data.dirtyHarm?.delete(sector);
    setHarm(data, sector, rest);
  }
  if (data.harm?.size === 0) data.harm = null;
  if (data.dirtyHarm?.size === 0) data.dirtyHarm = null;
}

/** Returns the numbers of all sectors that are damaged on the device or in the cache, without duplicates. */
export function harmedSectors(data: FileData): readonly number[] {
  const sectors = data.harm === null ? [] : [...data.harm.keys()];
  if (data.dirtyHarm !== null) {
    for (const sector of data.dirtyHarm.keys()) if (!data.harm?.has(sector)) sectors.push(sector);
  }
  return sectors;
}

/**
 * Applies one sector's damage to the buffer `out`, which starts at file offset `outOffset`. Unreadable bytes become 0.
 * Returns true if any byte changed.
 */
export function viewHarm(harm: SectorHarm, out: Uint8Array, sectorStart: number, outOffset: number): boolean {
  let isChanged = false;
  const first = Math.max(0, outOffset - sectorStart);
  const last = Math.min(harm.mask.length, outOffset + out.length - sectorStart);
  for (let i = first; i < last; i += 1) {
    if (!harm.isLatent && harm.mask[i] === 0) continue;
    const shown = harm.isLatent ? 0 : harm.seen[i]!; // `mask` and `seen` have the same length.
    const position = sectorStart + i - outOffset;
    if (out[position] !== shown) isChanged = true;
    out[position] = shown;
  }
  return isChanged;
}

/**
 * Returns the fault that caused the first unreadable sector in the byte range [offset, end), or null if the whole range
 * is readable.
 */
export function firstLatent(data: FileData, offset: number, end: number): ActiveFault | null {
  if (data.harm === null || offset >= end) return null;
  const { sectorBytes } = data.space;
  let first = Number.POSITIVE_INFINITY;
  for (const [sector, harm] of data.harm) {
    const isInRange = sector * sectorBytes < end && (sector + 1) * sectorBytes > offset;
    if (harm.isLatent && isInRange && sector < first && harmInView(data, sector) === harm) first = sector;
  }
  return data.harm.get(first)?.fault ?? null;
}

/**
 * If a write to [offset, end) would overwrite only part of the data in an unreadable sector, returns the fault that
 * made that sector unreadable. Otherwise returns null.
 */
export function latentUnderPartialWrite(data: FileData, offset: number, end: number): ActiveFault | null {
  if (data.harm === null || offset >= end) return null;
  const { sectorBytes } = data.space;
  for (const sector of [Math.floor(offset / sectorBytes), Math.floor((end - 1) / sectorBytes)]) {
    const harm = harmInView(data, sector);
    const start = sector * sectorBytes;
    const isWhole = offset <= start && Math.min(start + sectorBytes, data.size) <= end;
    if (harm?.isLatent === true && !isWhole) return harm.fault;
  }
  return null;
}

/**
 * Applies all sector damage to `bytes`, which were read at `offset`. Returns the responsible fault for each sector in
 * which a byte changed.
 */
export function showHarm(data: FileData, offset: number, bytes: Uint8Array): readonly ActiveFault[] {
  const faults: ActiveFault[] = [];
  const { sectorBytes } = data.space;
  for (const sector of harmedSectors(data)) {
    const start = sector * sectorBytes;
    if (start >= offset + bytes.length || start + sectorBytes <= offset) continue;
    const harm = harmInView(data, sector);
    if (harm !== undefined && viewHarm(harm, bytes, start, offset)) faults.push(harm.fault);
  }
  return faults;
}
