/** Messages and files that consist of a CRC-32 and a value of some shape, which may begin with a version. */
import type { Codec } from "../../sim/host.ts";
import { ByteWriter } from "./bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "./checksum.ts";
import { DecodeError } from "./decode-error.ts";
import type { Shape } from "./shape.ts";

/** The bytes are intact, but another version of the format has written them. */
export class VersionError extends DecodeError {}

/** The value after a byte that holds the version of its format. */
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

/** The value after the CRC-32 of its bytes. For a shape that has no size, pass an estimate. */
export function seal<T>(shape: Shape<T>, value: T, size: number = shape.size(value)): Uint8Array {
  const writer = new ByteWriter(CHECKSUM_BYTES + size);
  writer.skip(CHECKSUM_BYTES);
  shape.write(writer, value);
  return sealChecksum(writer.finish());
}

/** Throws DecodeError for bytes that `seal` cannot have returned. */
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
