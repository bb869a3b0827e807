/**
 * Shapes: one description of a value gives its size, its bytes and its validation. Fields and variants are written in
 * the order of their declaration, so a stored format may only gain variants at the end.
 */
import { type Bytes, bytesOfArray } from "./byte-string.ts";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { sizeOfText, sizeOfUint } from "./sizes.ts";

export type Shape<T> = {
  /** The number of bytes that `write` writes. Throws RangeError for a value that does not have this shape. */
  size(value: T): number;
  write(writer: ByteWriter, value: T): void;
  /** Throws DecodeError. */
  read(reader: ByteReader): T;
};

export type Fields<T> = { readonly [Name in keyof T]-?: Shape<T[Name]> };

const NOT_A_BYTE = /[\u0100-\uffff]/;
const SHORT_BYTES_MAX = 1_024;

function refuse(expected: string): never {
  throw new RangeError(`Expected ${expected}.`);
}

/** An integer from 0 to 2^53 - 1. */
export const UINT: Shape<number> = {
  size: (value) => (Number.isSafeInteger(value) && value >= 0 ? sizeOfUint(value) : refuse("an integer from 0")),
  write: (writer, value) => writer.uint(value),
  read: (reader) => reader.uint("a number"),
};

export const FLAG: Shape<boolean> = {
  size: (value) => (typeof value === "boolean" ? 1 : refuse("true or false")),
  write: (writer, value) => writer.byte(value ? 1 : 0),
  read: (reader) => reader.flag(),
};

export const TEXT: Shape<string> = {
  size: (value) => (typeof value === "string" ? sizeOfText(value) : refuse("a string")),
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text("a text"),
};

export const BLOB: Shape<Uint8Array> = {
  size: (value) => (ArrayBuffer.isView(value) ? sizeOfUint(value.length) + value.length : refuse("a Uint8Array")),
  write: (writer, value) => writer.blob(value),
  read: (reader) => reader.blob("bytes"),
};

/** A byte string of at most this length. */
export function bytesUpTo(lengthMax: number): Shape<Bytes> {
  return {
    size: (value) => {
      if (typeof value !== "string" || NOT_A_BYTE.test(value)) refuse("a byte string");
      if (value.length > lengthMax) refuse(`at most ${lengthMax} bytes, not ${value.length}`);
      return sizeOfUint(value.length) + value.length;
    },
    write: (writer, value) => {
      writer.uint(value.length);
      writer.byteString(value);
    },
    read: (reader) => {
      const length = reader.count("the length of a byte string", 1);
      if (length > lengthMax) reader.fail(`a byte string has ${length} bytes; the limit is ${lengthMax}.`);
      return length <= SHORT_BYTES_MAX ? reader.shortByteString(length) : bytesOfArray(reader.raw(length));
    },
  };
}

export const BYTES: Shape<Bytes> = bytesUpTo(Infinity);

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return {
    size: (value) => (value === null ? 1 : 1 + shape.size(value)),
    write: (writer, value) => {
      writer.byte(value === null ? 0 : 1);
      if (value !== null) shape.write(writer, value);
    },
    read: (reader) => (reader.flag() ? shape.read(reader) : null),
  };
}

/** A last field that may be left out. Nothing may follow it in the bytes, so a message can gain one. */
export function trailing<T>(shape: Shape<T>): Shape<T | undefined> {
  return {
    size: (value) => (value === undefined ? 0 : shape.size(value)),
    write: (writer, value) => {
      if (value !== undefined) shape.write(writer, value);
    },
    read: (reader) => (reader.remaining === 0 ? undefined : shape.read(reader)),
  };
}

/** Each item must take at least one byte. */
export function listOf<T>(shape: Shape<T>): Shape<readonly T[]> {
  return {
    size: (items) => {
      if (!Array.isArray(items)) refuse("an array");
      let size = sizeOfUint(items.length);
      for (const item of items) size += shape.size(item);
      return size;
    },
    write: (writer, items) => {
      writer.uint(items.length);
      for (const item of items) shape.write(writer, item);
    },
    read: (reader) => {
      const items: T[] = [];
      for (let left = reader.count("the length of a list", 1); left > 0; left--) items.push(shape.read(reader));
      return items;
    },
  };
}

/** One of at most 256 strings. */
export function oneOf<const T extends string>(names: readonly T[]): Shape<T> {
  return {
    size: (name) => (names.includes(name) ? 1 : refuse(`one of ${names.join(", ")}`)),
    write: (writer, name) => writer.byte(names.indexOf(name)),
    read: (reader) => names[reader.byte()] ?? reader.failBefore(`expected one of ${names.join(", ")}.`),
  };
}

type Loose = Record<string, unknown>;

/** An object with these fields. */
export function struct<T>(fields: Fields<T>): Shape<T> {
  const names = Object.keys(fields);
  const shapes: Shape<unknown>[] = Object.values(fields);
  return {
    size: (value) => {
      if (typeof value !== "object" || value === null) refuse("an object");
      let size = 0;
      for (let i = 0; i < names.length; i++) size += shapes[i]!.size((value as Loose)[names[i]!]);
      return size;
    },
    write: (writer, value) => {
      for (let i = 0; i < names.length; i++) shapes[i]!.write(writer, (value as Loose)[names[i]!]);
    },
    read: (reader) => {
      const value: Loose = {};
      for (let i = 0; i < names.length; i++) value[names[i]!] = shapes[i]!.read(reader);
      return value as T;
    },
  };
}

type Variant<T, Kind> = T extends { readonly kind: infer Own } ? (Kind extends Own ? Omit<T, "kind"> : never) : never;

/** Objects that are told apart by their field `kind`: for each kind, its other fields. */
export function union<T extends { readonly kind: string }>(
  variants: { readonly [Kind in T["kind"]]: Fields<Variant<T, Kind>> },
): Shape<T> {
  const kinds = oneOf(Object.keys(variants));
  const shapes = new Map(Object.entries(variants).map(([kind, fields]) => [kind, struct(fields as Fields<Loose>)]));
  return {
    size: (value) => kinds.size(value?.kind) + shapes.get(value.kind)!.size(value),
    write: (writer, value) => {
      kinds.write(writer, value.kind);
      shapes.get(value.kind)!.write(writer, value);
    },
    read: (reader) => {
      const kind = kinds.read(reader);
      const value = shapes.get(kind)!.read(reader);
      value["kind"] = kind;
      return value as T;
    },
  };
}

/** Throws RangeError for a value that does not have the shape. */
export function encode<T>(shape: Shape<T>, value: T): Uint8Array {
  const writer = new ByteWriter(shape.size(value));
  shape.write(writer, value);
  return writer.finish();
}

/** Throws DecodeError for bytes that `encode` cannot have returned. */
export function decode<T>(shape: Shape<T>, bytes: Uint8Array): T {
  const reader = new ByteReader(bytes);
  const value = shape.read(reader);
  reader.end();
  return value;
}
