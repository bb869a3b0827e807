/**
 * The file format of a snapshot. With sizes in bytes, it is the CRC-32 of the rest (4), a magic number (4), the index
 * (6), the term (6), the CRC-32 of the data (4), the data's length (4), and the data.
 */
import { ByteReader, ByteWriter, setU32 } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, combineCrc32, crc32OfRange } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { type DiskHost, readBlock, withFile } from "../kit/files.ts";
import { Chunks } from "./chunks.ts";
import type { Snapshot } from "./message.ts";
import { chunksOf, FiledData, type SnapshotData } from "./snapshot-data.ts";

/**
 * The magic number of a snapshot file. The stored value is this plus the flags `INSTALLED` and `MARKER`, if they apply.
 */
const MAGIC = 0x5eed5a17;
const INSTALLED = 1;
const MARKER = 2;
/** The size of the fields before a snapshot's data. */
export const HEADER_BYTES: number = 28;
const NAME_DIGITS = 15;

/** Returns the file name of the snapshot at `index`. The index is padded with zeros, so that names sort by index. */
export function snapshotName(index: number): string {
  return `snapshot-${String(index).padStart(NAME_DIGITS, "0")}`;
}

/** Returns the index in a snapshot's file name, or null for any other name. */
export function snapshotIndexOf(name: string): number | null {
  return /^snapshot-\d{15}$/.test(name) ? Number(name.slice("snapshot-".length)) : null;
}

export function encodeHeader({ index, term, data, checksum, isInstalled, isMarker }: Snapshot): Uint8Array {
  const writer = new ByteWriter(HEADER_BYTES);
  writer.skip(CHECKSUM_BYTES);
  writer.u32(MAGIC + (isInstalled ? INSTALLED : 0) + (isMarker ? MARKER : 0));
  writer.u48(index);
  writer.u48(term);
  writer.u32(checksum);
  writer.u32(data.length);
  const header = writer.finish();
  setU32(header, 0, sealOf(header, { checksum, length: data.length }));
  return header;
}

/**
 * Returns the CRC-32 of all bytes of a snapshot file that follow its checksum field. It combines the header's CRC with
 * the known CRC of the data, so the data need not be read.
 */
function sealOf(header: Uint8Array, data: { readonly checksum: number; readonly length: number }): number {
  return combineCrc32(crc32OfRange(header, CHECKSUM_BYTES, header.length), data);
}

/** Returns the contents of the file for a snapshot whose data is in memory. */
export function encodeSnapshot(snapshot: Snapshot): Chunks {
  return new Chunks([encodeHeader(snapshot), ...chunksOf(snapshot).parts]);
}

/** Decodes a snapshot file. Throws DecodeError if the file is damaged. */
export function decodeSnapshot(file: Chunks): Snapshot {
  return snapshotOf(file.read(0, HEADER_BYTES), file.slice(HEADER_BYTES));
}

/**
 * Reads and verifies the file of the snapshot at `index`, but keeps its data only if that fits in one block. Rejects
 * with DecodeError if the file is missing or damaged, and with DiskError if the disk fails.
 */
export async function readSnapshot(
  host: DiskHost,
  { directory, index, blockBytes }: { readonly directory: string; readonly index: number; readonly blockBytes: number },
): Promise<Snapshot> {
  const path = `${directory}/${snapshotName(index)}`;
  const snapshot = await withFile(host, path, async (file) => {
    const end = await file.size();
    const read = (start: number, size: number): Promise<Uint8Array> => readBlock(host, file, { path, start, size });
    if (end <= HEADER_BYTES + blockBytes) return decodeSnapshot(new Chunks([await read(0, end)]));
    const data = new FiledData(blockBytes);
    for (let at = HEADER_BYTES; at < end; at += blockBytes) data.add(await read(at, Math.min(blockBytes, end - at)));
    return snapshotOf(await read(0, HEADER_BYTES), data);
  });
  if (snapshot?.index !== index) throw new DecodeError(0, "the file does not hold this snapshot.");
  return snapshot;
}

function snapshotOf(header: Uint8Array, data: SnapshotData): Snapshot {
  const reader: ByteReader = new ByteReader(header);
  const checksum = data.checksum();
  if (reader.u32("the checksum") !== sealOf(header, { checksum, length: data.length }))
    throw new DecodeError(0, "the checksum is wrong.");
  const flags = reader.u32() - MAGIC;
  if (flags < 0 || flags > INSTALLED + MARKER) reader.fail("the file is not a snapshot.");
  const index = reader.u48();
  const term = reader.u48();
  if (reader.u32() !== checksum || reader.u32() !== data.length)
    reader.fail("the data of the snapshot do not match their checksum.");
  const snapshot: Snapshot = { index, term, data, checksum, ...(flags & INSTALLED ? { isInstalled: true } : {}) };
  return flags & MARKER ? { ...snapshot, isMarker: true } : snapshot;
}
