/** Abstracts over the content of a list, which is an array of values or a string of UTF-16 code units. */
import type { ByteReader, ByteWriter } from "../../kit/bytes.ts";
import { demandValue, textCodec, type ValueCodec } from "../value-codec.ts";
import { codecName, refuse } from "../arguments.ts";

export type ContentKind<C> = {
  readonly name: string;
  readonly tag: number;
  readonly empty: C;
  /** The codec of the list's elements. Absent for a text. */
  readonly codec?: ValueCodec<unknown>;
  lengthOf(content: C): number;
  /** Returns a copy of the elements from `start` up to but excluding `end`. The caller may modify the copy. */
  slice(content: C, start: number, end: number): C;
  /** Returns `owned` followed by `more`. It may modify and return `owned`. */
  append(owned: C, more: C): C;
  join(parts: readonly C[]): C;
  isEqual(a: C, b: C): boolean;
  /** Throws CrdtError "out-of-range" if the content has the wrong type, or has an element that cannot be encoded. */
  check(content: C): void;
  write(writer: ByteWriter, content: C): void;
  /** Decodes content of `length` elements that `write` encoded. */
  read(reader: ByteReader, length: number): C;
};

/**
 * True if `content`, whose elements have consecutive counters starting at `counter`, matches the already known `pieces`
 * wherever their counters overlap. A piece with null content was deleted, and matches anything.
 */
export function agrees<C>(
  kind: ContentKind<C>,
  pieces: Iterable<{ readonly counter: number; readonly length: number; readonly content: C | null }>,
  counter: number,
  content: C,
): boolean {
  const end = counter + kind.lengthOf(content);
  for (const piece of pieces) {
    if (piece.content === null) continue;
    const from = Math.max(counter, piece.counter);
    const to = Math.min(end, piece.counter + piece.length);
    const known = kind.slice(piece.content, from - piece.counter, to - piece.counter);
    if (!kind.isEqual(known, kind.slice(content, from - counter, to - counter))) return false;
  }
  return true;
}

const TEXT_TAG = 100;

/** The content kind of a text. Positions and lengths count UTF-16 code units, as JavaScript strings do. */
export const textContent: ContentKind<string> = {
  name: "text",
  tag: TEXT_TAG,
  empty: "",
  lengthOf: (content) => content.length,
  slice: (content, start, end) => content.slice(start, end),
  append: (owned, more) => owned + more,
  join: (parts) => parts.join(""),
  isEqual: (a, b) => a === b,
  check: (content) => void textCodec.keyOf(content),
  write: (writer, content) => writer.text(content),
  read: (reader, length) => {
    const content = reader.text("the content");
    if (content.length !== length) reader.fail(`the content has ${content.length} units, expected ${length}.`);
    return content;
  },
};

export function valuesContent<T>(codec: ValueCodec<T>): ContentKind<T[]> {
  return {
    codec,
    name: codecName(codec),
    tag: codec.tag,
    empty: [],
    lengthOf: (content) => content.length,
    slice: (content, start, end) => content.slice(start, end),
    append: (owned, more) => {
      for (const value of more) owned.push(value);
      return owned;
    },
    // Use a loop, because there may be more parts than `concat` accepts as arguments, and `flat` is slow.
    join: (parts) => {
      const all: T[] = [];
      for (const part of parts) for (const value of part) all.push(value);
      return all;
    },
    isEqual: (a, b) => a.length === b.length && a.every((value, i) => codec.keyOf(value) === codec.keyOf(b[i]!)),
    check: (content) => {
      if (!Array.isArray(content)) refuse(content, "an array of elements");
      for (const value of content) demandValue(codec, value);
    },
    write: (writer, content) => {
      for (const value of content) codec.write(writer, value);
    },
    read: (reader, length) => {
      const content: T[] = [];
      for (let i = 0; i < length; i++) content.push(codec.read(reader));
      return content;
    },
  };
}
