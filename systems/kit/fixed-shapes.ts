/**
 * Binary encodings (shapes) whose numbers and length prefixes have a fixed width. Their `size` does not validate the
 * value.
 */
import type { Shape } from "./shape.ts";
import { sizeOfText32 } from "./sizes.ts";

export const U8: Shape<number> = { size: () => 1, write: (to, value) => to.byte(value), read: (from) => from.byte() };
export const U16: Shape<number> = { size: () => 2, write: (to, value) => to.u16(value), read: (from) => from.u16() };
export const U32: Shape<number> = { size: () => 4, write: (to, value) => to.u32(value), read: (from) => from.u32() };
export const U48: Shape<number> = { size: () => 6, write: (to, value) => to.u48(value), read: (from) => from.u48() };

export const FLOAT: Shape<number> = {
  size: () => 8,
  write: (writer, value) => writer.float(value),
  read: (reader) => reader.float("a number"),
};

export const TEXT32: Shape<string> = {
  size: sizeOfText32,
  write: (writer, value) => writer.text32(value),
  read: (reader) => reader.text32(),
};

export const BLOB32: Shape<Uint8Array> = {
  size: (value) => 4 + value.length,
  write: (writer, value) => {
    writer.u32(value.length);
    writer.raw(value);
  },
  read: (reader) => reader.raw(reader.u32()),
};
