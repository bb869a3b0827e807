/**
 * The file format of a snapshot. With sizes in bytes, it is the CRC-32 of the rest (4), a magic number (4), the index
 * (6), the term (6), the CRC-32 of the data (4), the data's length (4), and the data.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32 } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { Chunks } from "./chunks.ts";
import type { Snapshot } from "./message.ts";

/**
 * The magic number of a snapshot file. The stored value is this plus the flags `INSTALLED` and `MARKER`, if they apply.
 */
const MAGIC = 0x5eed5a17;
const INSTALLED = 1;
const MARKER = 2;
/** The size of the fields before a snapshot's data. */
export const HEADER_BYTES: number = 28;
const NAME_DIGITS = 15;

/** Maximum size of one read or write of a snapshot file. */
export const SNAPSHOT_BLOCK_BYTES: number = 262_144;

/** Returns the file name of the snapshot at `index`. The index is padded with zeros, so that names sort by index. */
export function snapshotName(index: number): string {
  return `snapshot-${String(index).padStart(NAME_DIGITS, "0")}`;
}

/** Returns the index in a snapshot's file name, or null for any other name. */
export function snapshotIndexOf(name: string): number | null {
  return /^snapshot-\d{15}$/.test(name) ? Number(name.slice("snapshot-".length)) : null;
}

export function encodeSnapshot(snapshot: Snapshot): Chunks {
  const writer = new ByteWriter(HEADER_BYTES - CHECKSUM_BYTES);
  writer.u32(MAGIC + (snapshot.isInstalled ? INSTALLED : 0) + (snapshot.isMarker ? MARKER : 0));
  writer.u48(snapshot.index);
  writer.u48(snapshot.term);
  writer.u32(snapshot.checksum);
  writer.u32(snapshot.data.length);
  const header = writer.finish();
  const seal = new ByteWriter(CHECKSUM_BYTES);
  seal.u32(snapshot.data.checksum(crc32(header)));
  return new Chunks([seal.finish(), header, ...snapshot.data.parts]);
}

/** Decodes a snapshot file. Throws DecodeError if the file is damaged. */
export function decodeSnapshot(file: Chunks): Snapshot {
  const reader: ByteReader = new ByteReader(file.read(0, HEADER_BYTES));
  if (reader.u32("the checksum") !== file.slice(CHECKSUM_BYTES).checksum())
    throw new DecodeError(0, "the checksum is wrong.");
  const flags = reader.u32() - MAGIC;
  if (flags < 0 || flags > INSTALLED + MARKER) reader.fail("the file is not a snapshot.");
  const index = reader.u48();
  const term = reader.u48();
  const checksum = reader.u32();
  const data = file.slice(HEADER_BYTES);
  if (reader.u32() !== data.length || data.checksum() !== checksum)
    reader.fail("the data of the snapshot do not match their checksum.");
  const snapshot: Snapshot = { index, term, data, checksum, ...(flags & INSTALLED ? { isInstalled: true } : {}) };
  return flags & MARKER ? { ...snapshot, isMarker: true } : snapshot;
}
