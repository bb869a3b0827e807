/**
 * The manifest: which files make up the database. It is replaced as a whole, by a rename.
 *
 * It consists of a CRC-32 of the rest, the magic number, the format version, and the fields of `Manifest` in the order
 * of `encodeManifest`.
 */
import { ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { checkVersion, corruption, FORMAT_VERSION, type LsmHost, MANIFEST, pathOf, withFile } from "./files.ts";
import { LEVELS } from "./options.ts";
import type { RangeDelete } from "./range-deletes.ts";
import type { TableInfo } from "./table/table.ts";

/** The magic number of a manifest: "SLSM" in ASCII. */
const MAGIC = 0x534c534d;

export type Manifest = {
  /** The tables and range deletes contain all changes up to this sequence number. */
  readonly flushedSequence: number;
  /** The number of the oldest write-ahead log that is still needed. Logs with lower numbers are obsolete. */
  readonly logNumber: number;
  readonly families: readonly string[];
  readonly levels: readonly (readonly TableInfo[])[];
  readonly rangeDeletes: readonly RangeDelete[];
};

export function encodeManifest(manifest: Manifest): Uint8Array {
  const writer = new ByteWriter();
  const list = <T>(items: readonly T[], write: (item: T) => void): void => {
    writer.uint(items.length);
    for (const item of items) write(item);
  };
  writer.skip(CHECKSUM_BYTES);
  writer.u32(MAGIC);
  writer.byte(FORMAT_VERSION);
  writer.uint(manifest.flushedSequence);
  writer.uint(manifest.logNumber);
  list(manifest.families, (name) => writer.text(name));
  for (const level of manifest.levels) {
    list(level, (table) => {
      for (const field of [table.number, table.bytes, table.indexStart, table.indexChecksum]) writer.uint(field);
      writer.blob(table.firstKey);
      writer.blob(table.lastKey);
      for (const field of [table.sequenceMin, table.sequenceMax, table.sweptSequence]) writer.uint(field);
    });
  }
  list(manifest.rangeDeletes, ({ start, end, sequence }) => {
    writer.blob(start);
    writer.blob(end);
    writer.uint(sequence);
  });
  return sealChecksum(writer.finish());
}

export function decodeManifest(path: string, bytes: Uint8Array): Manifest {
  try {
    const reader = openChecksum(bytes);
    const number = (): number => reader.uint("a number");
    const key = (): Uint8Array => reader.blob("a key");
    const list = <T>(read: () => T): T[] => Array.from({ length: reader.count("a count", 1) }, read);
    const table = (): TableInfo => ({
      number: number(),
      bytes: number(),
      indexStart: number(),
      indexChecksum: number(),
      firstKey: key(),
      lastKey: key(),
      sequenceMin: number(),
      sequenceMax: number(),
      sweptSequence: number(),
    });
    if (reader.u32() !== MAGIC) reader.fail("this is not the manifest of an LSM tree.");
    checkVersion(path, reader.byte());
    const manifest = {
      flushedSequence: number(),
      logNumber: number(),
      families: list(() => reader.text("a name")),
      levels: Array.from({ length: LEVELS }, () => list(table)),
      rangeDeletes: list(() => ({ start: key(), end: key(), sequence: number() })),
    };
    reader.end();
    return manifest;
  } catch (error) {
    throw error instanceof DecodeError ? corruption(path, error.message.replace(/\.$/, "")) : error;
  }
}

/** Replaces the manifest, durably and atomically. The contents of its tables must be durable. */
export async function writeManifest({ disk }: LsmHost, directory: string, manifest: Manifest): Promise<void> {
  const path = pathOf(directory, MANIFEST);
  await withFile(disk.open(`${path}.tmp`, { create: true, exclusive: true }), async (file) => {
    await file.write(0, encodeManifest(manifest));
    await file.sync();
  });
  await disk.rename(`${path}.tmp`, path);
  await disk.syncDir(directory);
}
