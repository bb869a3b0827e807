/**
 * The commands in the KV store's replicated log, and their encoding. Sizes are in bytes:
 *
 *     all:  `FORMAT` (1), member (2), call (6), session (6), sequence (6), kind (1), key
 *     put:  value
 *     cas:  has from (1), from, to
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { crc32OfRange } from "../kit/checksum.ts";
import { sizeOfText32 } from "../kit/sizes.ts";
import type { CommandFormat } from "../raft/replica/command-format.ts";
import { refuseOperation } from "./operation.ts";
import { readValue, VALUE, type Value } from "./value.ts";

export type Write<V = Value> =
  | { readonly f: "put"; readonly key: string; readonly value: V }
  | { readonly f: "delete"; readonly key: string }
  | { readonly f: "cas"; readonly key: string; readonly value: readonly [from: V | null, to: V] };

/**
 * The first byte of every command, which is the version of its format. It is higher than any first byte of a log entry
 * of release 0.11.0, so the two formats can be told apart.
 */
const FORMAT = 5;
/** The size of a command without its key and values. */
export const HEADER_BYTES = 22;
/** Only this many leading bytes of a command are hashed to check that a retry equals the first attempt. */
const FINGERPRINT_BYTES = 128;
/** The byte that identifies each kind of write in the log. These values are stored, so they must never change. */
const CODES: { readonly [f in Write["f"]]: number } = { put: 2, delete: 3, cas: 4 };
const WRITES = Object.keys(CODES) as readonly Write["f"][];

export const COMMANDS: Omit<CommandFormat<unknown, Write>, "earlier" | "onApplied"> = {
  firstByte: FORMAT,
  encode: ({ from, number, client, sequence = 0, command }) => {
    const writer = new ByteWriter(HEADER_BYTES + sizeOfWrite(command));
    writer.byte(FORMAT);
    writer.u16(from);
    writer.u48(number);
    writer.u48(Number(client));
    writer.u48(sequence);
    writer.byte(CODES[command.f]);
    writeWrite(writer, command);
    return writer.finish();
  },
  decode: (data) => {
    const reader = new ByteReader(data);
    reader.byte();
    const from = reader.u16();
    const number = reader.u48();
    const client = String(reader.u48());
    const sequence = reader.u48();
    const command = readWrite(reader, writeKindOf(reader, reader.byte()));
    reader.end();
    return { from, number, client, sequence, command };
  },
  fingerprintOf: (_, data) => crc32OfRange(data, HEADER_BYTES - 1, Math.min(data.length, FINGERPRINT_BYTES)),
  // A session has only one write in flight, so only its last result must be kept.
  recordsPerClient: 1,
};

/** Returns the kind of write with this code. Throws DecodeError for an unknown code. */
export function writeKindOf(reader: ByteReader, code: number): Write["f"] {
  return WRITES.find((each) => CODES[each] === code) ?? reader.fail(`command ${code} is unknown.`);
}

/** Returns the number of bytes that `writeWrite` writes for this operation. */
export function sizeOfWrite(write: Write): number {
  const key = sizeOfText32(write.key);
  if (write.f === "put") return key + VALUE.size(write.value);
  if (write.f === "delete") return key;
  if (write.f !== "cas") refuseOperation(write, "sizeOfWrite");
  const [from, to] = write.value;
  return key + 1 + (from === null ? 0 : VALUE.size(from)) + VALUE.size(to);
}

export function writeWrite(writer: ByteWriter, write: Write): void {
  writer.text32(write.key);
  if (write.f === "put") VALUE.write(writer, write.value);
  if (write.f === "put" || write.f === "delete") return;
  if (write.f !== "cas") refuseOperation(write, "writeWrite");
  const [from, to] = write.value;
  writer.byte(from === null ? 0 : 1);
  if (from !== null) VALUE.write(writer, from);
  VALUE.write(writer, to);
}

/** Reads the key and the values of a write. `isBorrowed` is that of `readValue`. */
export function readWrite(reader: ByteReader, f: Write["f"], isBorrowed: boolean = false): Write {
  const key = reader.text32();
  if (f === "put") return { f, key, value: readValue(reader, isBorrowed) };
  if (f === "delete") return { f, key };
  if (f !== "cas") refuseOperation(f, "readWrite");
  const from = reader.flag() ? readValue(reader, isBorrowed) : null;
  return { f, key, value: [from, readValue(reader, isBorrowed)] };
}

/** Returns the same write with its values converted. */
export function withValues<From, To>(write: Write<From>, convert: (value: From) => To): Write<To> {
  if (write.f === "put") return { f: "put", key: write.key, value: convert(write.value) };
  if (write.f === "delete") return write;
  const [from, to] = write.value;
  return { f: "cas", key: write.key, value: [from === null ? null : convert(from), convert(to)] };
}
