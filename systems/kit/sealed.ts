/**
 * Encodes messages and files as a CRC-32 followed by a value, which a `Shape` describes. The value may begin with a
 * version byte.
 */
import type { Codec } from "../../sim/host.ts";
import { ByteWriter } from "./bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "./checksum.ts";
import { DecodeError } from "./decode-error.ts";
import type { Shape } from "./shape.ts";

/** Thrown if the bytes are intact, but were written in another version of the format. */
export class VersionError extends DecodeError {}

/** Returns a shape that writes a version byte before the value. Reading another version throws VersionError. */
export function withVersion<T>(version: number, shape: Shape<T>): Shape<T> {
  return {
    size: (value) => 1 + shape.size(value),
    write: (writer, value) => {
      writer.byte(version);
      shape.write(writer, value);
    },
    read: (reader) => {
      const found = reader.byte("the version");
      if (found === version) return shape.read(reader);
      throw new VersionError(reader.offset - 1, `the format has version ${found}; this node reads ${version}.`);
    },
  };
}

/**
 * Encodes a value, preceded by the CRC-32 of its bytes. If the shape cannot compute its size, pass an estimate as
 * `size`.
 */
export function seal<T>(shape: Shape<T>, value: T, size: number = shape.size(value)): Uint8Array {
  const writer = new ByteWriter(CHECKSUM_BYTES + size);
  writer.skip(CHECKSUM_BYTES);
  shape.write(writer, value);
  return sealChecksum(writer.finish());
}

/** Verifies the checksum and decodes the value that `seal` has encoded. Throws DecodeError for invalid bytes. */
export function unseal<T>(shape: Shape<T>, bytes: Uint8Array): T {
  const reader = openChecksum(bytes);
  const value = shape.read(reader);
  reader.end();
  return value;
}

export function sealedCodec<M>(shape: Shape<M>, typeOf: (message: M) => string): Codec<M> {
  return {
    typeOf,
    sizeOf: (message) => CHECKSUM_BYTES + shape.size(message),
    encode: (message) => seal(shape, message),
    decode: (bytes) => unseal(shape, bytes),
  };
}
