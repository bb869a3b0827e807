/**
 * Injects damage into stored sectors: bit rot, latent errors, phantom writes and misdirected writes. The damage is an
 * overlay on the correct bytes (sector-damage.ts).
 */
import { scale } from "../hash.ts";
import { type ActiveFault, type Consumer, type Kernel, PURPOSE } from "../kernel.ts";
import { type FileData, isOnDevice, stableOf } from "./file-data.ts";
import { SECTORS_PER_PAGE } from "./options.ts";
import { mixOrdinal } from "./paths.ts";
import {
  visibleDamage,
  latentDamage,
  overlayDamage,
  setDirtyDamage,
  setDamage,
  applySectorDamage,
} from "./sector-damage.ts";

export type StoredFile = { readonly path: string; readonly data: FileData };
type StoredSector = { readonly file: StoredFile; readonly sector: number };

export type DrawSource = { readonly kernel: Kernel; readonly consumer: Consumer };

/** Returns the sectors that hold durable bytes, ordered by file and then by sector number. */
function storedSectors(files: readonly StoredFile[]): StoredSector[] {
  const all: StoredSector[] = [];
  for (const file of files) {
    const { pages, stableSize, space } = file.data;
    for (const index of [...pages.keys()].sort((a, b) => a - b)) {
      if (!isOnDevice(pages.get(index)!)) continue; // `index` is one of the map's keys.
      for (let s = 0; s < SECTORS_PER_PAGE; s += 1) {
        const sector = index * SECTORS_PER_PAGE + s;
        if (sector * space.sectorBytes < stableSize) all.push({ file, sector });
      }
    }
  }
  return all;
}

/** Picks `count` distinct stored sectors at random, or all of them if there are fewer. */
function pickSectors(
  source: DrawSource,
  files: readonly StoredFile[],
  count: number,
  salt: number,
  purpose: number,
): StoredSector[] {
  const left = storedSectors(files);
  const picked: StoredSector[] = [];
  for (let i = 0; i < count && left.length > 0; i += 1) {
    const bits = source.kernel.outcome(source.consumer, mixOrdinal(salt, i, 0), purpose);
    picked.push(...left.splice(scale(bits, left.length), 1));
  }
  return picked;
}

/** Returns the bytes that the device holds for a sector, including corrupted bytes, up to the file's durable length. */
function deviceBytes({ file, sector }: StoredSector): Uint8Array {
  const { data } = file;
  const { sectorBytes } = data.space;
  const start = (sector % SECTORS_PER_PAGE) * sectorBytes;
  const page = data.pages.get(Math.floor(sector / SECTORS_PER_PAGE));
  const stable = page && stableOf(data, page);
  const bytes = stable?.slice(start, start + sectorBytes) ?? new Uint8Array(sectorBytes);
  const damage = data.damage?.get(sector);
  if (damage !== undefined) applySectorDamage({ ...damage, isLatent: false }, bytes, 0, 0);
  return bytes.subarray(0, Math.min(sectorBytes, data.stableSize - sector * sectorBytes));
}

/** Flips bits in randomly chosen stored sectors. Returns the path of the file of each damaged sector. */
export function injectRot(
  source: DrawSource,
  files: readonly StoredFile[],
  spec: { readonly fault: ActiveFault; readonly sectors: number; readonly bits: number },
): readonly string[] {
  const { kernel, consumer } = source;
  const hits = pickSectors(source, files, spec.sectors, spec.fault.index, PURPOSE.diskRot);
  for (const [i, hit] of hits.entries()) {
    const { data } = hit.file;
    const bytes = deviceBytes(hit);
    const bits = Math.min(spec.bits, bytes.length * 8);
    const flipped = new Set<number>();
    for (let draw = 0; flipped.size < bits; draw += 1) {
      const outcome = kernel.outcome(consumer, mixOrdinal(spec.fault.index, i, draw + 1), PURPOSE.diskRotBit);
      // After many draws, a collision takes the next unflipped bit instead of drawing again, so that the loop ends.
      let bit = scale(outcome, bytes.length * 8);
      while (draw > 64 && flipped.has(bit)) bit = (bit + 1) % (bytes.length * 8);
      flipped.add(bit);
    }
    for (const bit of flipped) bytes[bit >>> 3]! ^= 1 << (bit & 7); // `scale` keeps `bit` in range.
    setDamage(
      data,
      hit.sector,
      overlayDamage(spec.fault, data.space.sectorBytes, data.damage?.get(hit.sector), 0, bytes),
    );
    kernel.mark("disk.rot");
  }
  return hits.map((hit) => hit.file.path);
}

/** Makes randomly chosen stored sectors unreadable. Returns the path of the file of each damaged sector. */
export function injectLatentErrors(
  source: DrawSource,
  files: readonly StoredFile[],
  spec: { readonly fault: ActiveFault; readonly sectors: number },
): readonly string[] {
  const hits = pickSectors(source, files, spec.sectors, spec.fault.index, PURPOSE.diskLatent);
  for (const { file, sector } of hits) {
    setDamage(file.data, sector, latentDamage(spec.fault, file.data.space.sectorBytes));
    source.kernel.mark("disk.latent");
  }
  return hits.map((hit) => hit.file.path);
}

/**
 * Splits `bytes`, placed at file offset `offset`, at sector boundaries. Calls `visit` for each part with the sector's
 * number, the part's offset in that sector, and its bytes.
 */
function eachPart(
  sectorBytes: number,
  offset: number,
  bytes: Uint8Array,
  visit: (sector: number, from: number, part: Uint8Array) => void,
): void {
  const end = offset + bytes.length;
  for (let position = offset; position < end; ) {
    const sector = Math.floor(position / sectorBytes);
    const from = position - sector * sectorBytes;
    const count = Math.min(sectorBytes - from, end - position);
    visit(sector, from, bytes.subarray(position - offset, position - offset + count));
    position += count;
  }
}

/**
 * Simulates a write that was acknowledged but not performed: reads of the written range keep returning `before`.
 * Returns true if `before` differs from `written`.
 */
export function hideWrite(
  data: FileData,
  offset: number,
  before: Uint8Array,
  written: Uint8Array,
  fault: ActiveFault,
): boolean {
  let isDifferent = false;
  for (let i = 0; i < written.length && !isDifferent; i += 1) isDifferent = before[i] !== written[i];
  if (!isDifferent) return false;
  const { sectorBytes } = data.space;
  eachPart(sectorBytes, offset, before, (sector, from, part) => {
    setDirtyDamage(data, sector, overlayDamage(fault, sectorBytes, visibleDamage(data, sector), from, part));
  });
  return true;
}

/**
 * Draws the destination of a misdirected write: another offset in the same file if possible, or else an offset in
 * another file. Returns null if no file has enough stored data.
 */
export function misdirectTarget(
  source: DrawSource,
  write: { readonly own: StoredFile; readonly offset: number; readonly length: number; readonly ordinal: number },
  files: readonly StoredFile[],
): { readonly file: StoredFile; readonly offset: number } | null {
  const { own, offset, length, ordinal } = write;
  const { sectorBytes } = own.data.space;
  const inSector = offset % sectorBytes;
  const places = (file: StoredFile): number[] => {
    const starts: number[] = [];
    for (let at = inSector; at + length <= file.data.stableSize; at += sectorBytes) {
      if (file !== own || Math.abs(at - offset) >= sectorBytes) starts.push(at);
    }
    return starts;
  };
  const others = files.filter((file) => file.data !== own.data && places(file).length > 0);
  const bits = source.kernel.outcome(source.consumer, ordinal, PURPOSE.diskMisdirectTarget);
  const ownPlaces = places(own);
  const file = ownPlaces.length > 0 ? own : others[scale(bits, others.length)];
  if (file === undefined) return null;
  const starts = file === own ? ownPlaces : places(file);
  const pick = source.kernel.outcome(source.consumer, ordinal, PURPOSE.diskPick);
  return { file, offset: starts[scale(pick, starts.length)]! }; // The chosen file has at least one place.
}

/**
 * Applies a misdirected write at its wrong destination, so that the device returns `bytes` at `offset` of this file.
 */
export function applyMisdirectedWrite(data: FileData, offset: number, bytes: Uint8Array, fault: ActiveFault): void {
  const { sectorBytes } = data.space;
  eachPart(sectorBytes, offset, bytes, (sector, from, part) => {
    setDamage(data, sector, overlayDamage(fault, sectorBytes, data.damage?.get(sector), from, part.slice()));
  });
}
