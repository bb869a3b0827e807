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

export type SectorDamage = {
  /** The last fault that damaged the sector. Reading a wrong byte from the sector counts as an effect of this fault. */
  readonly fault: ActiveFault;
  /** True if reads of the sector fail until it is rewritten. */
  readonly isLatent: boolean;
  /** Has a 1 for each byte of the sector that the device replaces with the corresponding byte of `seen`. */
  readonly mask: Uint8Array;
  readonly seen: Uint8Array;
};

export function latentDamage(fault: ActiveFault, sectorBytes: number): SectorDamage {
  return { fault, isLatent: true, mask: new Uint8Array(sectorBytes), seen: new Uint8Array(sectorBytes) };
}

/**
 * Returns sector damage that makes reads return `bytes` from the sector offset `from` on, in addition to the earlier
 * damage `before`.
 */
export function overlayDamage(
  fault: ActiveFault,
  sectorBytes: number,
  before: SectorDamage | undefined,
  from: number,
  bytes: Uint8Array,
): SectorDamage {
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
function trimDamage(damage: SectorDamage, from: number, to: number): SectorDamage | null {
  const mask = damage.mask.slice();
  mask.fill(0, from, to);
  return mask.includes(1) ? { fault: damage.fault, isLatent: false, mask, seen: damage.seen } : null;
}

export function isSectorDirty(data: FileData, sector: number): boolean {
  const page = data.pages.get(Math.floor(sector / SECTORS_PER_PAGE));
  return page !== undefined && ((page.dirty >>> (sector % SECTORS_PER_PAGE)) & 1) === 1;
}

/** Returns the damage that a read of this sector would see now, or undefined if there is none. */
export function visibleDamage(data: FileData, sector: number): SectorDamage | undefined {
  if (isSectorDirty(data, sector)) return data.dirtyDamage?.get(sector);
  return data.orphans?.has(sector) ? undefined : data.damage?.get(sector);
}

export function setDamage(data: FileData, sector: number, damage: SectorDamage): void {
  data.damage ??= new Map();
  data.damage.set(sector, damage);
}

export function setDirtyDamage(data: FileData, sector: number, damage: SectorDamage): void {
  data.dirtyDamage ??= new Map();
  data.dirtyDamage.set(sector, damage);
}

/**
 * Called before the bytes [offset, end) are written. Clears the damage to those bytes, and keeps the damage in the rest
 * of each sector.
 */
export function clearOverwrittenDamage(data: FileData, offset: number, end: number): void {
  const { sectorBytes } = data.space;
  for (const sector of damagedSectors(data)) {
    const start = sector * sectorBytes;
    if (start >= end || start + sectorBytes <= offset) continue;
    const damage = visibleDamage(data, sector);
    if (damage === undefined) continue;
    const rest = trimDamage(damage, Math.max(0, offset - start), Math.min(sectorBytes, end - start));
    if (rest === null) data.dirtyDamage?.delete(sector);
    else setDirtyDamage(data, sector, rest);
  }
}

/**
 * Called when the page's sectors in the bit mask `dirty` have been written to the device. The damage of their cached
 * contents replaces their damage on the device.
 */
export function persistDamage(data: FileData, pageIndex: number, dirty: number): void {
  for (let s = 0; s < SECTORS_PER_PAGE; s += 1) {
    if (((dirty >>> s) & 1) === 0) continue;
    const sector = pageIndex * SECTORS_PER_PAGE + s;
    const rest = data.dirtyDamage?.get(sector);
    data.damage?.delete(sector);
    if (rest === undefined) continue;
    data.dirtyDamage?.delete(sector);
    setDamage(data, sector, rest);
  }
  if (data.damage?.size === 0) data.damage = null;
  if (data.dirtyDamage?.size === 0) data.dirtyDamage = null;
}

/** Returns the numbers of all sectors that are damaged on the device or in the cache, without duplicates. */
export function damagedSectors(data: FileData): readonly number[] {
  const sectors = data.damage === null ? [] : [...data.damage.keys()];
  if (data.dirtyDamage !== null) {
    for (const sector of data.dirtyDamage.keys()) if (!data.damage?.has(sector)) sectors.push(sector);
  }
  return sectors;
}

/**
 * Applies one sector's damage to the buffer `out`, which starts at file offset `outOffset`. Unreadable bytes become 0.
 * Returns true if any byte changed.
 */
export function applySectorDamage(
  damage: SectorDamage,
  out: Uint8Array,
  sectorStart: number,
  outOffset: number,
): boolean {
  let isChanged = false;
  const first = Math.max(0, outOffset - sectorStart);
  const last = Math.min(damage.mask.length, outOffset + out.length - sectorStart);
  for (let i = first; i < last; i += 1) {
    if (!damage.isLatent && damage.mask[i] === 0) continue;
    const shown = damage.isLatent ? 0 : damage.seen[i]!; // `mask` and `seen` have the same length.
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
  if (data.damage === null || offset >= end) return null;
  const { sectorBytes } = data.space;
  let first = Number.POSITIVE_INFINITY;
  for (const [sector, damage] of data.damage) {
    const isInRange = sector * sectorBytes < end && (sector + 1) * sectorBytes > offset;
    if (damage.isLatent && isInRange && sector < first && visibleDamage(data, sector) === damage) first = sector;
  }
  return data.damage.get(first)?.fault ?? null;
}

/**
 * If a write to [offset, end) would overwrite only part of the data in an unreadable sector, returns the fault that
 * made that sector unreadable. Otherwise returns null.
 */
export function latentUnderPartialWrite(data: FileData, offset: number, end: number): ActiveFault | null {
  if (data.damage === null || offset >= end) return null;
  const { sectorBytes } = data.space;
  for (const sector of [Math.floor(offset / sectorBytes), Math.floor((end - 1) / sectorBytes)]) {
    const damage = visibleDamage(data, sector);
    const start = sector * sectorBytes;
    const isWhole = offset <= start && Math.min(start + sectorBytes, data.size) <= end;
    if (damage?.isLatent === true && !isWhole) return damage.fault;
  }
  return null;
}

/**
 * Applies all sector damage to `bytes`, which were read at `offset`. Returns the responsible fault for each sector in
 * which a byte changed.
 */
export function applyDamage(data: FileData, offset: number, bytes: Uint8Array): readonly ActiveFault[] {
  const faults: ActiveFault[] = [];
  const { sectorBytes } = data.space;
  for (const sector of damagedSectors(data)) {
    const start = sector * sectorBytes;
    if (start >= offset + bytes.length || start + sectorBytes <= offset) continue;
    const damage = visibleDamage(data, sector);
    if (damage !== undefined && applySectorDamage(damage, bytes, start, offset)) faults.push(damage.fault);
  }
  return faults;
}
