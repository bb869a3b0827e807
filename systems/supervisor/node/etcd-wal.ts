/**
 * The write-ahead log of etcd 3.4. A file is a series of frames: a length (8 bytes, with the size of the padding in the
 * top byte), a record in Protocol Buffers, and padding. Each record has the CRC-32C of all data up to its end.
 */
import type { Bytes } from "../../etcd/bytes.ts";
import { LENGTH, VARINT, varint, varint64, WireReader } from "../../etcd/wire.ts";
import { DecodeError } from "../../kit/decode-error.ts";

export const RECORD = { metadata: 1, entry: 2, state: 3, checksum: 4, snapshot: 5 } as const;

export type WalRecord = { readonly type: number; readonly data: Bytes };

const HEAD_BYTES = 8;
const RECORD_HEAD_BYTES_MAX = 24;
const SECTOR_BYTES = 512;
const CASTAGNOLI = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  return crc;
});

function crc32c(bytes: Bytes, before: number): number {
  let crc = ~before;
  for (let i = 0; i < bytes.length; i++) crc = CASTAGNOLI[(crc ^ bytes.charCodeAt(i)) & 255]! ^ (crc >>> 8);
  return ~crc >>> 0;
}

/**
 * A Protocol Buffers message decoded without a schema, with its values by field number. Throws DecodeError if
 * malformed.
 */
export class Fields {
  readonly #values: (bigint | number | Bytes)[][] = [];

  constructor(bytes: Bytes) {
    for (const reader = new WireReader(bytes); reader.hasMore; ) {
      const tag = Number(reader.integer("a tag"));
      if (tag % 8 !== VARINT && tag % 8 !== LENGTH) reader.fail("a field has an unknown type.");
      this.#values[tag >>> 3] ??= [];
      this.#values[tag >>> 3]!.push(tag % 8 === VARINT ? reader.integer("a field") : reader.bytes("a field"));
    }
  }

  number(field: number): number {
    return Number(this.#values[field]?.[0] ?? 0);
  }
  bytes(field: number): Bytes {
    return String(this.#values[field]?.[0] ?? "");
  }
  ids(field: number): bigint[] {
    return (this.#values[field] ?? []).flatMap((id) => (typeof id === "string" ? [] : BigInt.asUintN(64, BigInt(id))));
  }
}

/** Encodes a Protocol Buffers message whose fields 1, 2, … have the given values. */
export function encodeFields(...values: readonly (bigint | number | Bytes)[]): Bytes {
  const encoded = values.map((value, i) =>
    typeof value === "string"
      ? varint(8 * (i + 1) + LENGTH) + varint(value.length) + value
      : varint(8 * (i + 1) + VARINT) + varint64(String(value)),
  );
  return encoded.join("");
}

/** Reads the records of an etcd write-ahead log. Its files must be passed in order, because the checksum spans them. */
export class WalReader {
  #crc: number | null = null;

  /**
   * Yields the records of one file. As in etcd, a torn record ends the last file; any other damage throws DecodeError.
   */
  *records(file: Buffer, isLast: boolean): Generator<WalRecord> {
    for (let at = 0; at + HEAD_BYTES <= file.length && file.readBigUInt64LE(at) !== 0n; ) {
      const start = at + HEAD_BYTES;
      const end = start + file.readUIntLE(at, 6);
      const next = end + (file[start - 1]! & 7);
      const record = end <= file.length ? this.#check(file.toString("latin1", start, end)) : null;
      if (record === null && isLast && isTorn(file, start, end)) return;
      if (record === null) throw new DecodeError(at, "a record of the log does not match its checksum.");
      yield record;
      at = next;
    }
  }

  #check(bytes: Bytes): WalRecord | null {
    try {
      const fields = new Fields(bytes);
      const type = fields.number(1);
      const data = fields.bytes(3);
      const expected = type === RECORD.checksum ? (this.#crc ?? fields.number(2)) : crc32c(data, this.#crc ?? 0);
      if (type === 0 || fields.number(2) !== expected) return null;
      this.#crc = expected;
      return { type, data };
    } catch (error) {
      if (error instanceof DecodeError) return null;
      throw error;
    }
  }
}

/**
 * True if an invalid record looks like an interrupted write: it is cut off, or has a sector of zeros (files are
 * preallocated). If the record's own length disagrees with its frame's, the frame is damaged instead.
 */
function isTorn(file: Buffer, start: number, end: number): boolean {
  const claimed = lengthOfRecord(file.toString("latin1", start, start + RECORD_HEAD_BYTES_MAX));
  if (claimed !== null && claimed !== end - start) return false;
  if (end > file.length) return true;
  for (let at = start; at < end; ) {
    const next = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
    if (file.subarray(at, next).every((byte) => byte === 0)) return true;
    at = next;
  }
  return false;
}

/** Returns a record's length as derived from its first bytes, or null if they do not start a record with data. */
function lengthOfRecord(head: Bytes): number | null {
  const reader = new WireReader(head);
  try {
    const [, type, , crc, tag, length] = Array.from({ length: 6 }, () => Number(reader.integer("a field")));
    if (tag !== 8 * 3 + LENGTH || length === 0) return null;
    const before = `${encodeFields(type!, crc!)}${varint(tag)}${varint(length!)}`;
    // Compare with the re-encoded header, which differs if the length's varint was cut off.
    return head.startsWith(before) ? before.length + length! : null;
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

/**
 * Encodes the records of an etcd write-ahead log. They must be passed in order, because the checksum spans all files.
 */
export class WalWriter {
  #crc = 0;

  frame({ type, data }: WalRecord): Buffer {
    this.#crc = crc32c(data, this.#crc);
    const record = type === RECORD.checksum ? encodeFields(type, this.#crc) : encodeFields(type, this.#crc, data);
    const padding = -record.length & 7;
    const frame = Buffer.alloc(HEAD_BYTES + record.length + padding);
    frame.writeUIntLE(record.length, 0, 6);
    frame[HEAD_BYTES - 1] = padding === 0 ? 0 : 0x80 | padding;
    frame.write(record, HEAD_BYTES, "latin1");
    return frame;
  }
}
