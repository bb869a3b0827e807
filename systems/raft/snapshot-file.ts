/**
 * A snapshot as a file: crc32 (4) of all that follows | magic (4) | index (6) | term (6) | crc32 of the data (4) |
 * length (4) | data.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, crc32 } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { Chunks } from "./chunks.ts";
import type { Snapshot } from "./message.ts";

/** The flags are added to it. */
const MAGIC = 0x5eed5a17;
const INSTALLED = 1;
const MARKER = 2;
const HEADER_BYTES = 28;
const NAME_DIGITS = 15;

/** Of one read or write of the file. */
export const SNAPSHOT_BLOCK_BYTES: number = 262_144;

/** Names sort as their indexes do. */
export function snapshotName(index: number): string {
  return `snapshot-${String(index).padStart(NAME_DIGITS, "0")}`;
}

/** The index in a name; null when it is not a snapshot's name. */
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

/** Throws DecodeError when any byte of the file is not what was written. */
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
