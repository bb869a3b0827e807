/**
 * Computes how many bytes the methods of ByteWriter write, so that a codec can report a message's size without encoding
 * it.
 */
import { utf8Length } from "./text.ts";

export function sizeOfUint(value: number): number {
  let size = 1;
  for (let bound = 128; value >= bound; bound *= 128) size += 1;
  return size;
}

export function sizeOfText(value: string): number {
  const length = utf8Length(value);
  return sizeOfUint(length) + length;
}

export function sizeOfText32(value: string): number {
  return 4 + utf8Length(value);
}
