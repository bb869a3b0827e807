/** The version byte that begins every message, command, state and registry of the range store. */
import { type ByteReader, ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import type { Shape } from "../kit/shape.ts";

const VERSION = 1;

/** The bytes are intact, but another version of the format has written them. */
export class VersionError extends DecodeError {}

function checkVersion(reader: ByteReader): void {
  const version = reader.byte("the version");
  if (version !== VERSION)
    throw new VersionError(reader.offset - 1, `the format has version ${version}; this node reads ${VERSION}.`);
}

export function versioned<T>(shape: Shape<T>): Shape<T> {
  return {
    size: (value) => 1 + shape.size(value),
    write: (writer, value) => {
      writer.byte(VERSION);
      shape.write(writer, value);
    },
    read: (reader) => {
      checkVersion(reader);
      return shape.read(reader);
    },
  };
}

/** The value after the CRC-32 of its bytes. */
export function seal<T>(shape: Shape<T>, value: T): Uint8Array {
  const writer = new ByteWriter(CHECKSUM_BYTES + shape.size(value));
  writer.skip(CHECKSUM_BYTES);
  shape.write(writer, value);
  return sealChecksum(writer.finish());
}

/** Throws DecodeError. */
export function unseal<T>(shape: Shape<T>, bytes: Uint8Array): T {
  const reader = openChecksum(bytes);
  const value = shape.read(reader);
  reader.end();
  return value;
}
