/**
 * A lossless BSON codec. Unlike the objects of the `bson` package, its documents keep the order of numeric field names
 * and the type of every number, so a proxy can change one field of a message and nothing else.
 */

export type Document = Map<string, Value>;
/** An undecoded BSON value: its type code and its bytes. */
export type Raw = { readonly type: number; readonly bytes: Buffer };
/** A BSON value. Only int32 is decoded to a `number`. On encoding, a number that is not an int32 becomes a double. */
export type Value = null | boolean | number | string | Raw | Value[] | Document;

export const TYPE = {
  double: 1,
  string: 2,
  document: 3,
  array: 4,
  binary: 5,
  objectId: 7,
  boolean: 8,
  date: 9,
  null: 10,
  regex: 11,
  int: 16,
  long: 18,
  decimal: 19,
} as const;

/** The size in bytes of each fixed-size BSON type, by type code. */
const FIXED: { readonly [type: number]: number } = {
  ...{ 1: 8, 6: 0, 7: 12, 8: 1, 9: 8, 10: 0, 16: 4, 17: 8, 18: 8, 19: 16, 127: 0, 255: 0 },
};
/** For each length-prefixed BSON type code, the number of bytes that a value has in addition to its stated length. */
const PREFIXED: { readonly [type: number]: number } = { 2: 4, 3: 0, 4: 0, 5: 5, 12: 16, 13: 4, 14: 4, 15: 0 };
/** Maximum nesting depth of a document, the same as in MongoDB. */
const DEPTH_MAX = 200;
const END = Buffer.alloc(1);

export function document(fields: { readonly [name: string]: Value | undefined }): Document {
  return new Map(Object.entries(fields).filter((field): field is [string, Value] => field[1] !== undefined));
}

/**
 * Decodes the BSON document at the start of `bytes`. Documents and arrays nested deeper than `levels` stay undecoded.
 * Throws RangeError if the document is invalid.
 */
export function decode(bytes: Buffer, levels: number = Number.POSITIVE_INFINITY, depth = 0): Document {
  const end = bytes.readInt32LE(0) - 1;
  if (end < 4 || bytes[end] !== 0 || depth > DEPTH_MAX) throw new RangeError("invalid BSON document");
  const fields: Document = new Map();
  for (let at = 4; at < end; ) {
    const type = bytes[at]!;
    const start = bytes.indexOf(0, at + 1) + 1;
    const next = start + sizeOf(type, bytes, start);
    if (!(next >= start && next <= end)) throw new RangeError("invalid BSON element");
    const raw = { type, bytes: bytes.subarray(start, next) };
    fields.set(bytes.toString("utf8", at + 1, start - 1), valueIn(raw, levels - 1, depth + 1));
    at = next;
  }
  return fields;
}

export function encode(fields: Document | readonly Value[]): Buffer {
  const parts: Buffer[] = [Buffer.alloc(4)];
  for (const [name, value] of fields.entries()) {
    const { type, bytes } = rawOf(value);
    const head = Buffer.from(`\0${name}\0`);
    head[0] = type;
    parts.push(head, bytes);
  }
  const bytes = Buffer.concat([...parts, END]);
  bytes.writeInt32LE(bytes.length);
  return bytes;
}

export function isRaw(value: Value | undefined): value is Raw {
  return typeof value === "object" && value !== null && "bytes" in value;
}

/** Returns the value at a path of field names, or undefined if there is none. */
export function at(value: Value | undefined, ...path: readonly string[]): Value | undefined {
  return path.reduce((inner, name) => (inner instanceof Map ? inner.get(name) : undefined), value);
}

/** Returns the elements of `value` that are documents, or an empty list if it is not an array. */
export function documentsIn(value: Value | undefined): Document[] {
  return Array.isArray(value) ? value.filter((each) => each instanceof Map) : [];
}

/** Converts an int32, a double or an int64 to a number. Returns NaN for any other value. */
export function numberOf(value: Value | undefined): number {
  if (!isRaw(value)) return typeof value === "number" ? value : Number.NaN;
  if (value.type === TYPE.long) return Number(value.bytes.readBigInt64LE());
  return value.type === TYPE.double ? value.bytes.readDoubleLE() : Number.NaN;
}

export function long(value: number | bigint): Raw {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(value));
  return { type: TYPE.long, bytes };
}

export function date(epochMs: number): Raw {
  return { type: TYPE.date, bytes: long(Math.floor(epochMs)).bytes };
}

export function binary(data: Buffer, subtype = 0): Raw {
  return { type: TYPE.binary, bytes: Buffer.concat([int32(data.length), Buffer.of(subtype), data]) };
}

/** Returns the data of a BSON binary value, or an empty buffer for any other value. */
export function dataOf(value: Value | undefined): Buffer {
  return isRaw(value) && value.type === TYPE.binary ? value.bytes.subarray(5) : Buffer.alloc(0);
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}

/** Returns the size in bytes of the BSON value at `start`, or NaN if its type is unknown. */
function sizeOf(type: number, bytes: Buffer, start: number): number {
  if (type === TYPE.regex) return bytes.indexOf(0, bytes.indexOf(0, start) + 1) + 1 - start;
  if (type in FIXED) return FIXED[type]!;
  const length = bytes.readInt32LE(start);
  return length < 0 ? Number.NaN : length + PREFIXED[type]!;
}

function valueIn(raw: Raw, levels: number, depth: number): Value {
  const { type, bytes } = raw;
  if (type === TYPE.string) return bytes.toString("utf8", 4, bytes.length - 1);
  if (type === TYPE.int) return bytes.readInt32LE();
  if (type === TYPE.boolean) return bytes[0] !== 0;
  if (type === TYPE.null) return null;
  if (levels <= 0 || (type !== TYPE.document && type !== TYPE.array)) return raw;
  const fields = decode(bytes, levels, depth);
  return type === TYPE.array ? [...fields.values()] : fields;
}

function rawOf(value: Value): Raw {
  if (value === null) return { type: TYPE.null, bytes: Buffer.alloc(0) };
  if (typeof value === "boolean") return { type: TYPE.boolean, bytes: Buffer.of(Number(value)) };
  if (typeof value === "string") {
    const bytes = Buffer.from(`size${value}\0`);
    bytes.writeInt32LE(bytes.length - 4);
    return { type: TYPE.string, bytes };
  }
  if (typeof value === "number") {
    if (Object.is(value, value | 0)) return { type: TYPE.int, bytes: int32(value) };
    const bytes = Buffer.alloc(8);
    bytes.writeDoubleLE(value);
    return { type: TYPE.double, bytes };
  }
  return isRaw(value) ? value : { type: Array.isArray(value) ? TYPE.array : TYPE.document, bytes: encode(value) };
}
