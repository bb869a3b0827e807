/**
 * The file format of the write-ahead log.
 *
 * A segment is a file of batches, and a batch is the unit of one write and sync. Each batch starts at a multiple of
 * `BLOCK_BYTES`, so that a torn write never shares a sector with synced data. Each batch includes the term, vote and
 * commit index, so an old segment is obsolete as soon as a snapshot covers its entries.
 *
 * A batch has these fields, with sizes in bytes: CRC-32 of the rest (4), magic (2), size of the batch (4), segment (4),
 * number (6), synced bytes (4), flags (1), term (6), vote (2), commit (6), base index (6), base term (6), last index
 * before (6), count (4), entries.
 *
 * The extent file records how far the log is known to be synced, in two slots that are written alternately. A batch is
 * acknowledged only after a slot or a later batch durably records its sync. Damage below the extent is therefore
 * corruption of acknowledged data, and damage above it is a torn write that no peer relies on.
 */
import { ByteReader, ByteWriter, getU32, setU32 } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32OfRange, openChecksum, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { ENTRY } from "./codec.ts";
import type { Entry } from "./message.ts";

export const BLOCK_BYTES: number = 512;
const MAGIC = 0x5eed;
const HEADER_BYTES = 61;
const LENGTH_OFFSET = 6;
const SEGMENT_OFFSET = 10;
const SYNCED_OFFSET = 20;
const FLAG_CHECKPOINT = 1;

export type Batch = {
  readonly segment: number;
  /** The sequence number of the batch. Numbers are consecutive across all segments. */
  readonly number: number;
  /** The number of bytes of this segment that were synced when this batch was written. It equals the batch's offset. */
  readonly syncedBytes: number;
  /** True if this batch contains the whole log after the snapshot, so that no earlier batch is needed. */
  readonly isCheckpoint: boolean;
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
  /** The index of the latest snapshot when this batch was written. */
  readonly baseIndex: number;
  readonly baseTerm: number;
  /** The last index of the log before this batch. The batch's entries may replace entries up to that index. */
  readonly lastIndexBefore: number;
  readonly entries: readonly Entry[];
};

/**
 * Encodes a batch, padded with zeros to a multiple of `BLOCK_BYTES`. If `bufferOf` is given, it supplies the buffer
 * for the result.
 */
export function encodeBatch(batch: Batch, bufferOf?: (length: number) => Uint8Array): Uint8Array {
  let bytes = HEADER_BYTES;
  for (const entry of batch.entries) bytes += ENTRY.size(entry);
  const paddedBytes = Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
  const writer = new ByteWriter(bufferOf?.(paddedBytes) ?? paddedBytes);
  writer.skip(4);
  writer.u16(MAGIC);
  writer.u32(bytes);
  writer.u32(batch.segment);
  writer.u48(batch.number);
  writer.u32(batch.syncedBytes);
  writer.byte(batch.isCheckpoint ? FLAG_CHECKPOINT : 0);
  writer.u48(batch.term);
  writer.u16(batch.vote);
  writer.u48(batch.commit);
  writer.u48(batch.baseIndex);
  writer.u48(batch.baseTerm);
  writer.u48(batch.lastIndexBefore);
  writer.u32(batch.entries.length);
  for (const entry of batch.entries) ENTRY.write(writer, entry);
  writer.skip(paddedBytes - bytes);
  // The checksum excludes the padding, so damage to the padding is harmless.
  return sealChecksum(writer.finish().fill(0, bytes), bytes, writer.checkedParts);
}

/**
 * Decodes the batch at `offset`, and returns it with the offset after its padding. Returns null if no intact batch
 * starts there.
 */
export function decodeBatch(file: Uint8Array, offset: number): { readonly batch: Batch; readonly end: number } | null {
  try {
    const head = new ByteReader(file.subarray(offset + LENGTH_OFFSET - 2));
    if (head.u16() !== MAGIC) return null;
    const bytes = head.u32();
    if (bytes < HEADER_BYTES || offset + bytes > file.length) return null;
    const reader = openChecksum(file.subarray(offset, offset + bytes));
    reader.u16();
    reader.u32();
    const batch = readBatch(reader);
    reader.end();
    return { batch, end: offset + Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/**
 * Returns the offset after the batch at `offset`, without decoding its entries. Returns null unless the batch is intact
 * and its header names this segment and offset.
 */
export function endOfBatch(file: Uint8Array, segment: number, offset: number): number | null {
  if (offset + HEADER_BYTES > file.length) return null;
  const bytes = getU32(file, offset + LENGTH_OFFSET);
  if (bytes < HEADER_BYTES || offset + bytes > file.length) return null;
  if (getU32(file, offset + SEGMENT_OFFSET) !== segment || getU32(file, offset + SYNCED_OFFSET) !== offset) return null;
  const isIntact = getU32(file, offset) === crc32OfRange(file, offset + CHECKSUM_BYTES, offset + bytes);
  return isIntact ? offset + Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES : null;
}

function readBatch(reader: ByteReader): Batch {
  const segment = reader.u32();
  const number = reader.u48();
  const syncedBytes = reader.u32();
  const isCheckpoint = reader.byte() === FLAG_CHECKPOINT;
  const term = reader.u48();
  const vote = reader.u16();
  const commit = reader.u48();
  const baseIndex = reader.u48();
  const baseTerm = reader.u48();
  const lastIndexBefore = reader.u48();
  const count = reader.u32();
  const entries: Entry[] = [];
  for (let i = 0; i < count; i += 1) entries.push(ENTRY.read(reader));
  return {
    segment,
    number,
    syncedBytes,
    isCheckpoint,
    term,
    vote,
    commit,
    baseIndex,
    baseTerm,
    lastIndexBefore,
    entries,
  };
}

/** How far the log is known to be synced: the first `bytes` bytes of `segment`, and all earlier segments. */
export type Extent = { readonly segment: number; readonly bytes: number };

export const SLOT_BYTES: number = 12;
/** Distance between the two slots of the extent file. It is large enough that one torn write cannot damage both. */
export const SLOT_STRIDE: number = 4_096;

export function encodeSlot(extent: Extent, into: Uint8Array = new Uint8Array(SLOT_BYTES)): Uint8Array {
  setU32(into, 4, extent.segment);
  setU32(into, 8, extent.bytes);
  return sealChecksum(into);
}

/** Returns the contents of a new extent file, with the same extent in both slots. */
export function encodeExtentFile(extent: Extent): Uint8Array {
  const bytes = new Uint8Array(SLOT_STRIDE + SLOT_BYTES);
  bytes.set(encodeSlot(extent), 0);
  bytes.set(encodeSlot(extent), SLOT_STRIDE);
  return bytes;
}

/**
 * Returns the later of the extents in the file's intact slots, or null if both are damaged. `isIntact` is true if both
 * slots are intact.
 */
export function decodeExtentFile(file: Uint8Array): { readonly extent: Extent | null; readonly isIntact: boolean } {
  const first = decodeSlot(file, 0);
  const second = decodeSlot(file, SLOT_STRIDE);
  const isIntact = first !== null && second !== null;
  if (first === null || second === null) return { extent: first ?? second, isIntact };
  return { extent: isBefore(first, second) ? second : first, isIntact };
}

function isBefore(a: Extent, b: Extent): boolean {
  return a.segment < b.segment || (a.segment === b.segment && a.bytes < b.bytes);
}

function decodeSlot(file: Uint8Array, offset: number): Extent | null {
  if (file.length < offset + SLOT_BYTES) return null;
  try {
    const reader = openChecksum(file.subarray(offset, offset + SLOT_BYTES));
    return { segment: reader.u32(), bytes: reader.u32() };
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
