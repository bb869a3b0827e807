/**
 * The form of a value between the client that writes it and the client that reads it. A server only stores and compares
 * values, and converting text that is not ASCII costs ten times as much as copying it. So a long value stays in its
 * encoding. The store then also shares those bytes with the log entry that wrote them.
 */
import { type ByteReader, equalBytes } from "../kit/bytes.ts";
import { BLOB32, TEXT32 } from "../kit/fixed-shapes.ts";
import type { Knob } from "../kit/knob.ts";
import type { Shape } from "../kit/shape.ts";
import { checkText, readText, utf8Length, writeText } from "../kit/text.ts";

/**
 * A text, or its UTF-8 bytes (kit/text.ts) if they are at least `LONG_BYTES`. Each text thus has exactly one form. The
 * bytes must never change.
 */
export type Value = string | Uint8Array;

/** Below this size, a string needs less memory and time than an array of bytes. */
export const LONG_BYTES: Knob = { value: 512 };
const WHAT = "a value";

/** The encoding of a value, which is that of its text: the length (4 bytes), followed by UTF-8. */
export const VALUE: Shape<Value> = {
  size: (value) => (typeof value === "string" ? TEXT32.size(value) : BLOB32.size(value)),
  write: (writer, value) => (typeof value === "string" ? TEXT32.write(writer, value) : BLOB32.write(writer, value)),
  read: (reader) => readValue(reader, false),
};

/** Reads and validates a value. If `isBorrowed`, a long value is never copied, and so changes if the input does. */
export function readValue(reader: ByteReader, isBorrowed: boolean): Value {
  const length = reader.u32(WHAT);
  if (length < LONG_BYTES.value) return reader.rawText(length, WHAT);
  const bytes = isBorrowed ? reader.view(length) : reader.rawOrView(length);
  checkText(bytes, WHAT);
  return bytes;
}

export function valueOfText(text: string): Value {
  const length = utf8Length(text);
  if (length < LONG_BYTES.value) return text;
  const bytes = new Uint8Array(length);
  writeText(bytes, 0, text);
  return bytes;
}

export function textOfValue(value: Value): string {
  return typeof value === "string" ? value : readText(value, 0, value.length, WHAT);
}

/** Compares two values, of which null stands for an absent one. */
export function isSameValue(a: Value | null, b: Value | null): boolean {
  if (!ArrayBuffer.isView(a) || !ArrayBuffer.isView(b)) return a === b;
  return equalBytes(a, b);
}
