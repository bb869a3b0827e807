/**
 * A shape describes the binary encoding of a type: it computes a value's size, and writes, reads and validates the
 * value. Fields and variants are encoded in the order of their declaration, so a stored format may gain variants only
 * at the end.
 */
import { type Bytes, bytesOfArray } from "./byte-string.ts";
import { ByteReader, ByteWriter } from "./bytes.ts";
import { sizeOfText, sizeOfUint } from "./sizes.ts";

export type Shape<T> = {
  /**
   * Returns the number of bytes that `write` needs for the value. The shapes in this file also validate the value here,
   * and throw RangeError if it does not fit.
   */
  size(value: T): number;
  write(writer: ByteWriter, value: T): void;
  /** Reads one value. Throws DecodeError for invalid bytes. */
  read(reader: ByteReader): T;
};

export type Fields<T> = { readonly [Name in keyof T]-?: Shape<T[Name]> };

const NOT_A_BYTE = /[\u0100-\uffff]/;
/** Maximum length of a string that is checked with a loop. For longer strings, a regular expression is faster. */
const SCANNED_MAX = 24;
const SHORT_BYTES_MAX = 1_024;

function refuse(expected: string): never {
  throw new RangeError(`Expected ${expected}.`);
}

/** The encoding of an integer from 0 to 2^53 - 1, with a variable length. */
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

function isByteString(value: string): boolean {
  if (value.length > SCANNED_MAX) return !NOT_A_BYTE.test(value);
  let bits = 0;
  for (let i = 0; i < value.length; i++) bits |= value.charCodeAt(i);
  return bits < 256;
}

/** Returns the shape of a byte string of at most `lengthMax` bytes. */
export function bytesUpTo(lengthMax: number): Shape<Bytes> {
  return {
    size: (value) => {
      if (typeof value !== "string" || !isByteString(value)) refuse("a byte string");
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

/**
 * Returns the shape of an optional last field, which takes no bytes if it is undefined. Nothing may be encoded after
 * it. It lets an existing message gain a field.
 */
export function trailing<T>(shape: Shape<T>): Shape<T | undefined> {
  return {
    size: (value) => (value === undefined ? 0 : shape.size(value)),
    write: (writer, value) => {
      if (value !== undefined) shape.write(writer, value);
    },
    read: (reader) => (reader.remaining === 0 ? undefined : shape.read(reader)),
  };
}

const COUNT: Shape<number> = { ...UINT, size: sizeOfUint, read: (reader) => reader.count("the length of a list", 1) };

/**
 * Returns the shape of a list: its length, encoded with `count`, and then its items. Each item must take at least one
 * byte.
 */
export function listOf<T>(shape: Shape<T>, count: Shape<number> = COUNT): Shape<readonly T[]> {
  return {
    size: (items) => {
      if (!Array.isArray(items)) refuse("an array");
      let size = count.size(items.length);
      for (const item of items) size += shape.size(item);
      return size;
    },
    write: (writer, items) => {
      count.write(writer, items.length);
      for (const item of items) shape.write(writer, item);
    },
    read: (reader) => {
      const items: T[] = [];
      for (let left = count.read(reader); left > 0; left--) items.push(shape.read(reader));
      return items;
    },
  };
}

/** Returns the shape of a constant value, which takes no bytes. */
export function constant<const T>(value: T): Shape<T> {
  return { size: () => 0, write: () => {}, read: () => value };
}

/** Returns a shape that converts a value with `toStored` before writing, and with `fromStored` after reading. */
export function converted<T, Stored>(
  shape: Shape<Stored>,
  toStored: (value: T) => Stored,
  fromStored: (stored: Stored) => T,
): Shape<T> {
  return {
    size: (value) => shape.size(toStored(value)),
    write: (writer, value) => shape.write(writer, toStored(value)),
    read: (reader) => fromStored(shape.read(reader)),
  };
}

/**
 * Returns a shape that passes each decoded value to `check`, which rejects an invalid value by calling `reader.fail`.
 */
export function checked<T>(shape: Shape<T>, check: (value: T, reader: ByteReader) => void): Shape<T> {
  const read = (reader: ByteReader): T => {
    const value = shape.read(reader);
    check(value, reader);
    return value;
  };
  return { ...shape, read };
}

/**
 * Returns the shape of an enumeration of at most 256 strings. A string is encoded as its position in `names`, in one
 * byte.
 */
export function oneOf<const T extends string>(names: readonly T[]): Shape<T> {
  return {
    size: (name) => (names.includes(name) ? 1 : refuse(`one of ${names.join(", ")}`)),
    write: (writer, name) => writer.byte(names.indexOf(name)),
    read: (reader) => names[reader.byte()] ?? reader.failBefore(`expected one of ${names.join(", ")}.`),
  };
}

type Loose = Record<string, unknown>;

/** Returns the shape of an object with these fields, which are encoded in order. */
export function struct<T>(fields: Fields<T>): Shape<T> {
  return structOf(fields as Fields<Loose>, {}) as Shape<T>;
}

/**
 * Returns the shape of an object with `fields`. Each decoded object also starts with the constant properties in
 * `fixed`, which take no bytes.
 */
function structOf(fields: Fields<Loose>, fixed: Record<string, string>): Shape<Loose> {
  const entries = Object.entries(fields);
  try {
    return compileStruct(entries, fixed);
  } catch (error) {
    // EvalError means that the process forbids code generation from strings, so fall back to loops.
    if (!(error instanceof EvalError)) throw error;
    return {
      size: (value) => {
        if (typeof value !== "object" || value === null) refuse("an object");
        return entries.reduce((size, [name, shape]) => size + shape.size(value[name]), 0);
      },
      write: (writer, value) => {
        for (const [name, shape] of entries) shape.write(writer, value[name]);
      },
      read: (reader) => ({
        ...fixed,
        ...Object.fromEntries(entries.map(([name, shape]) => [name, shape.read(reader)])),
      }),
    };
  }
}

/** Generates code specifically for one struct, so that each property access and call in it is monomorphic. */
function compileStruct(entries: readonly [string, Shape<unknown>][], fixed: Record<string, string>): Shape<Loose> {
  const each = (code: (shape: string, key: string) => string): string =>
    entries.map(([name], i) => code(`s${i}`, JSON.stringify(name))).join("");
  const first = Object.entries(fixed).map(([name, text]) => `${JSON.stringify(name)}: ${JSON.stringify(text)},`);
  const source = `return {
    size(value) {
      if (typeof value !== "object" || value === null) refuse("an object");
      return 0${each((shape, key) => ` + ${shape}.size(value[${key}])`)};
    },
    write(writer, value) { ${each((shape, key) => `${shape}.write(writer, value[${key}]);`)} },
    read: (reader) => ({ ${first.join("")}${each((shape, key) => `${key}: ${shape}.read(reader),`)} }),
  };`;
  const create = new Function("refuse", ...entries.map((_, i) => `s${i}`), source);
  return create(refuse, ...entries.map(([, shape]) => shape));
}

type Variant<T, Tag extends keyof T, Name> = T extends unknown ? (Name extends T[Tag] ? Omit<T, Tag> : never) : never;
type Variants<T, Tag extends keyof T> = { readonly [Name in T[Tag] & string]: Fields<Variant<T, Tag, Name>> };

/**
 * Returns the shape of a union of objects that the field `kind` discriminates. `variants` gives the other fields of
 * each kind.
 */
export function union<T extends { readonly kind: string }>(variants: Variants<T, "kind">): Shape<T> {
  return choice((value) => value?.kind, structsOf<T>("kind", variants));
}

/**
 * Returns the shape of a union of objects that the field `type` discriminates. `variants` gives the other fields of
 * each type.
 */
export function unionByType<T extends { readonly type: string }>(variants: Variants<T, "type">): Shape<T> {
  return choice((value) => value?.type, structsOf<T>("type", variants));
}

function structsOf<T>(tag: string, variants: object): Record<string, Shape<T>> {
  const structs = Object.entries(variants).map(([name, fields]) => [name, structOf(fields, { [tag]: name })]);
  return Object.fromEntries(structs);
}

/**
 * Returns a shape that encodes a value with the entry of `named` that `nameOf` selects. A leading byte stores that
 * entry's position.
 */
export function choice<T>(nameOf: (value: T) => string, named: Record<string, Shape<T>>): Shape<T> {
  const names = Object.keys(named);
  const shapes = Object.values(named);
  const positions = new Map(names.map((name, position) => [name, position]));
  const positionOf = (value: T): number => positions.get(nameOf(value)) ?? refuse(`one of ${names.join(", ")}`);
  return {
    size: (value) => 1 + shapes[positionOf(value)]!.size(value),
    write: (writer, value) => {
      const position = positionOf(value);
      writer.byte(position);
      shapes[position]!.write(writer, value);
    },
    read: (reader) => {
      const shape = shapes[reader.byte()] ?? reader.failBefore(`expected one of ${names.join(", ")}.`);
      return shape.read(reader);
    },
  };
}

/** Encodes a value. Throws RangeError if it does not fit the shape. */
export function encode<T>(shape: Shape<T>, value: T): Uint8Array {
  const writer = new ByteWriter(shape.size(value));
  shape.write(writer, value);
  return writer.finish();
}

/** Decodes a value that `encode` has written. Throws DecodeError for invalid or trailing bytes. */
export function decode<T>(shape: Shape<T>, bytes: Uint8Array): T {
  const reader = new ByteReader(bytes);
  const value = shape.read(reader);
  reader.end();
  return value;
}
