/**
 * How the values inside a CRDT are compared and encoded.
 *
 * `keyOf` gives the identity of a value: two values with the same key are the same member, key or register content.
 * Keys are strings or numbers, and their order (numbers first, text by UTF-16 units) is the order of every canonical
 * encoding.
 */
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { compareText } from "../kit/text.ts";
import { CrdtError, type Violation } from "./violation.ts";
import { isBytes, refuse, unshared } from "./arguments.ts";
import { bytesOfArray } from "../kit/byte-string.ts";

export type ValueKey = string | number;

/** Encodes and orders the values that a set, register, map or list holds. */
export type ValueCodec<T> = {
  /** The codec's name, as it appears in type names and error messages. */
  readonly name: string;
  /** One byte that names the codec in the header of an encoding. */
  readonly tag: number;
  /**
   * Returns the key that identifies and orders the value. Throws CrdtError "out-of-range" if the codec cannot encode
   * it.
   */
  keyOf(value: T): ValueKey;
  /** Encodes a value. */
  write(writer: ByteWriter, value: T): void;
  /** Decodes a value that `write` encoded. */
  read(reader: ByteReader): T;
  /** True if decoded values are never modified, at any depth. Reads of a state then make no copies. */
  readonly isImmutable?: boolean;
};

/** Returns the value. Throws CrdtError "out-of-range" if the codec cannot encode it. */
export function demandValue<T>(codec: ValueCodec<T>, value: T): T {
  // Skip `keyOf` for a valid byte array, because its key is as long as the array and costly to build.
  if (codec !== bytesCodec || !isBytes(value)) codec.keyOf(value);
  return value;
}

/**
 * Returns a copy of a caller's value for storing in a state, because callers may reuse objects. The copy equals what a
 * peer would decode. Throws CrdtError "out-of-range" if the codec cannot encode the value.
 */
export function copyIn<T>(codec: ValueCodec<T>, value: T): T {
  demandValue(codec, value);
  if (typeof value !== "object" || value === null || isBytes(value)) return unshared(value);
  try {
    const writer = new ByteWriter();
    codec.write(writer, value);
    return codec.read(new ByteReader(writer.finish()));
  } catch (error) {
    if (error instanceof CrdtError) throw error;
    return refuse(value, `a value that the codec ${codec.name} can store (${error})`);
  }
}

/** Returns a stored value for a reader. It is copied unless it is a primitive or the codec's values are immutable. */
export function copyOut<T>(codec: ValueCodec<T>, value: T): T {
  return typeof value !== "object" || codec.isImmutable === true ? value : copyIn(codec, value);
}

/** Returns null if the codec can encode the value, or else the violation. */
export function validateValue<T>(codec: ValueCodec<T>, value: T): Violation | null {
  try {
    demandValue(codec, value);
    return null;
  } catch (error) {
    if (error instanceof CrdtError) return error.violation;
    throw error;
  }
}

export function compareKeys(a: ValueKey, b: ValueKey): number {
  if (typeof a === "string" && typeof b === "string") return compareText(a, b);
  if (typeof a !== typeof b) return typeof a === "number" ? -1 : 1;
  return a < b ? -1 : a > b ? 1 : 0;
}

/** The codec for strings. It accepts any JavaScript string. */
export const textCodec: ValueCodec<string> = {
  name: "text",
  tag: 1,
  keyOf: (value) => (typeof value === "string" ? value : refuse(value, "a string")),
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text("a text"),
};

const INTEGER_MAGNITUDE_MAX = 4_503_599_627_370_495; // 2^52 - 1, because zigzag encoding doubles the magnitude.

/** The codec for integers of magnitude below 2^52. */
export const integerCodec: ValueCodec<number> = {
  name: "integer",
  tag: 2,
  keyOf: (value) => {
    if (Number.isInteger(value) && Math.abs(value) <= INTEGER_MAGNITUDE_MAX) return value === 0 ? 0 : value;
    return refuse(value, "an integer of magnitude below 2^52");
  },
  write: (writer, value) => writer.int(value),
  read: (reader) => {
    const value = reader.int("an integer");
    if (Math.abs(value) > INTEGER_MAGNITUDE_MAX) reader.fail(`${value} is not an integer of magnitude below 2^52.`);
    return value;
  },
};

/** The codec for finite numbers. It writes -0 as 0. */
export const numberCodec: ValueCodec<number> = {
  name: "number",
  tag: 3,
  keyOf: (value) => {
    if (Number.isFinite(value)) return value === 0 ? 0 : value;
    return refuse(value, "a finite number");
  },
  write: (writer, value) => writer.float(numberCodec.keyOf(value) as number),
  read: (reader) => {
    const value = reader.float("a number");
    if (!Number.isFinite(value) || Object.is(value, -0)) reader.fail("a number is not finite, or -0.");
    return value;
  },
};

/** The codec for booleans. */
export const booleanCodec: ValueCodec<boolean> = {
  name: "boolean",
  tag: 4,
  keyOf: (value) => (typeof value === "boolean" ? Number(value) : refuse(value, "a boolean")),
  write: (writer, value) => writer.byte(booleanCodec.keyOf(value) as number),
  read: (reader) => {
    const value = reader.byte("a boolean");
    if (value > 1) reader.fail(`a boolean is ${value}, expected 0 or 1.`);
    return value === 1;
  },
};

/** The codec for byte arrays, which it compares by content. */
export const bytesCodec: ValueCodec<Uint8Array> = {
  name: "bytes",
  tag: 5,
  keyOf: (value) => (isBytes(value) ? bytesOfArray(value) : refuse(value, "a Uint8Array")),
  write: (writer, value) => writer.blob(demandValue(bytesCodec, value)),
  read: (reader) => reader.blob("a byte array"),
};
