/**
 * Computes CRC-32 (IEEE 802.3). Also writes and verifies messages and files whose first four bytes are the CRC-32 of
 * the rest.
 */
import { ByteReader, type CheckedPart, setU32 } from "./bytes.ts";
import { DecodeError } from "./decode-error.ts";
import { nativeCrc32 } from "./native.ts";

export const CHECKSUM_BYTES = 4;
/** The CRC-32 polynomial, in reflected (least significant bit first) form. */
const POLYNOMIAL = 0xedb88320;
/** Minimum length at which Node's native CRC-32, including its call overhead, is faster than the JavaScript loop. */
const NATIVE_BYTES_MIN = 512;

/** The CRC remainder of each byte value. Treat it as read-only: a typed array cannot be frozen. */
const CRC_TABLE: Int32Array = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let i = 0; i < 8; i++) crc = (crc >>> 1) ^ (POLYNOMIAL & -(crc & 1));
  return crc;
});

/**
 * The CRC remainders of a byte followed by one, two and three zero bytes. With these tables, one step processes four
 * bytes ("slicing by four").
 */
const CRC_TABLE_1: Int32Array = CRC_TABLE.map(shiftByte);
const CRC_TABLE_2: Int32Array = CRC_TABLE_1.map(shiftByte);
const CRC_TABLE_3: Int32Array = CRC_TABLE_2.map(shiftByte);

function shiftByte(crc: number): number {
  return (crc >>> 8) ^ CRC_TABLE[crc & 0xff]!;
}

/**
 * Returns the CRC-32 of `bytes` as an unsigned integer. To continue a checksum, pass the CRC-32 of the preceding bytes
 * as `before`.
 */
export function crc32(bytes: Uint8Array, before: number = 0): number {
  return crc32OfRange(bytes, 0, bytes.length, before);
}

/**
 * Returns the CRC-32 of `bytes[start, end)`. It takes a range because creating a subarray costs more than the checksum
 * of a short message.
 */
export function crc32OfRange(bytes: Uint8Array, start: number, end: number, before: number = 0): number {
  if (end - start >= NATIVE_BYTES_MIN && nativeCrc32 !== undefined)
    return nativeCrc32(bytes.subarray(start, end), before >>> 0);
  let crc = ~before;
  let i = start;
  for (; i + 4 <= end; i += 4) {
    crc ^= bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24);
    crc =
      CRC_TABLE_3[crc & 0xff]! ^
      CRC_TABLE_2[(crc >>> 8) & 0xff]! ^
      CRC_TABLE_1[(crc >>> 16) & 0xff]! ^
      CRC_TABLE[crc >>> 24]!;
  }
  for (; i < end; i++) crc = shiftByte(crc ^ bytes[i]!);
  return ~crc >>> 0;
}

/**
 * Returns the CRC-32 of the concatenation of two byte sequences, from their checksums and the length of the second.
 * Appending a byte multiplies the first checksum by x^8 modulo the CRC polynomial. That factor is raised to the power
 * of the length by repeated squaring.
 */
export function combineCrc32(first: number, second: { readonly checksum: number; readonly length: number }): number {
  let crc = first;
  let factor = 0x0080_0000; // x^8, since the highest bit stands for x^0.
  for (let left = second.length; left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) crc = multiply(crc, factor);
    factor = multiply(factor, factor);
  }
  return (crc ^ second.checksum) >>> 0;
}

/** Multiplies two polynomials in bit-reflected form, modulo the CRC-32 polynomial. */
function multiply(a: number, b: number): number {
  let product = 0;
  let shifted = b;
  for (let bit = 31; bit >= 0; bit--) {
    product ^= shifted & -((a >>> bit) & 1);
    shifted = (shifted >>> 1) ^ (POLYNOMIAL & -(shifted & 1));
  }
  return product;
}

/** Returns the CRC-32 of `bytes[start, end)`, without reading the `parts` of that range whose checksums are known. */
export function crc32WithParts(bytes: Uint8Array, start: number, end: number, parts?: CheckedPart[]): number {
  if (parts === undefined) return crc32OfRange(bytes, start, end);
  let crc = 0;
  let at = start;
  for (const part of parts) {
    crc = combineCrc32(crc32OfRange(bytes, at, part.offset, crc), part);
    at = part.offset + part.length;
  }
  return crc32OfRange(bytes, at, end, crc);
}

/** Stores the CRC-32 of `bytes[4, end)` in the first four bytes, and returns the same array. */
export function sealChecksum(bytes: Uint8Array, end: number = bytes.length, parts?: CheckedPart[]): Uint8Array {
  setU32(bytes, 0, crc32WithParts(bytes, CHECKSUM_BYTES, end, parts));
  return bytes;
}

/**
 * Verifies the checksum in the first four bytes, and returns a reader positioned after it. Throws DecodeError if the
 * checksum is wrong.
 */
export function openChecksum(bytes: Uint8Array, parts?: CheckedPart[]): ByteReader {
  const reader = new ByteReader(bytes);
  const expected = reader.u32("the checksum");
  if (expected !== crc32WithParts(bytes, CHECKSUM_BYTES, bytes.length, parts))
    throw new DecodeError(0, "the checksum is wrong.");
  return reader;
}
