/**
 * Byte strings: text with one character, U+0000 to U+00FF, for each byte. So they
 * serve as keys of a Map, and `<` compares them as bytes compare.
 */
import { ByteReader, ByteWriter } from "./bytes.ts";
import { sizeOfText32 } from "./sizes.ts";

export type Bytes = string;

/** As many as one call of a function surely takes. */
const PART_BYTES = 4_096;
/** Such a text is its own UTF-8. */
const PRINTABLE_ASCII = /^[ -~]*$/;

/** The UTF-8 bytes of a text. */
export function bytesOfText(text: string): Bytes {
  if (PRINTABLE_ASCII.test(text)) return text;
  const writer = new ByteWriter(sizeOfText32(text));
  writer.text32(text);
  return bytesOfArray(writer.finish().subarray(4));
}

/** The text whose UTF-8 bytes these are. Throws DecodeError for others. */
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
  // Several times as fast as spreading the array.
  if (array.length <= PART_BYTES) return Reflect.apply(String.fromCharCode, null, array) as Bytes;
  const parts: Bytes[] = [];
  for (let at = 0; at < array.length; at += PART_BYTES) {
    parts.push(bytesOfArray(array.subarray(at, at + PART_BYTES)));
  }
  return parts.join("");
}

/** Of two byte strings, for sorting. */
export function compareBytes(a: Bytes, b: Bytes): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
