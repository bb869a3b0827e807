/**
 * A byte string has one character, U+0000 to U+00FF, for each byte. Unlike an array, it can be the key of a Map, and
 * `<` compares two byte strings in byte order.
 */
import { ByteReader, ByteWriter } from "./bytes.ts";
import { sizeOfText32 } from "./sizes.ts";

export type Bytes = string;

/**
 * Maximum number of bytes passed as arguments in one call of `String.fromCharCode`. It is safely below the engine's
 * limit on arguments.
 */
const PART_BYTES = 4_096;
/** Matches text that equals its own UTF-8 encoding, and so needs no conversion. */
const PRINTABLE_ASCII = /^[ -~]*$/;

/** Encodes text as UTF-8, and returns the result as a byte string. */
export function bytesOfText(text: string): Bytes {
  if (PRINTABLE_ASCII.test(text)) return text;
  const writer = new ByteWriter(sizeOfText32(text));
  writer.text32(text);
  return bytesOfArray(writer.finish().subarray(4));
}

/** Decodes a byte string as UTF-8. Throws DecodeError if the encoding is invalid. */
export function textOfBytes(bytes: Bytes): string {
  if (PRINTABLE_ASCII.test(bytes)) return bytes;
  const writer = new ByteWriter(bytes.length + 4);
  writer.u32(bytes.length);
  writer.raw(arrayOfBytes(bytes));
  return new ByteReader(writer.finish()).text32("a text");
}

export function arrayOfBytes(bytes: Bytes): Uint8Array {
  const array = new Uint8Array(bytes.length);
  for (let i = 0; i < bytes.length; i++) array[i] = bytes.charCodeAt(i);
  return array;
}

export function bytesOfArray(array: Uint8Array): Bytes {
  // Passing the array with `Reflect.apply` is several times as fast as spreading it.
  if (array.length <= PART_BYTES) return Reflect.apply(String.fromCharCode, null, array) as Bytes;
  const parts: Bytes[] = [];
  for (let at = 0; at < array.length; at += PART_BYTES) {
    parts.push(bytesOfArray(array.subarray(at, at + PART_BYTES)));
  }
  return parts.join("");
}

/** Compares two byte strings lexicographically, for sorting. Returns -1, 0 or 1. */
export function compareBytes(a: Bytes, b: Bytes): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
