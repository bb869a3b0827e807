/**
 * Parses and encodes the values of AMQP 0-9-1, with RabbitMQ's field types for tables. Strings hold one byte per
 * character, so names and bodies pass through unchanged. The parsers throw RangeError for malformed bytes.
 */

/** A typed value in an AMQP table. For a scalar, `value` holds the raw bytes without any length prefix. */
export type Field =
  | { readonly type: "F"; readonly value: Table }
  | { readonly type: "A"; readonly value: readonly Field[] }
  | { readonly type: Scalar; readonly value: string };
export type Table = readonly (readonly [name: string, field: Field])[];

/** For each scalar type code: its size in bytes (null if it has a length prefix), and its name in RabbitMQ's errors. */
export const SCALARS = {
  t: [1, "bool"],
  b: [1, "byte"],
  B: [1, "unsignedbyte"],
  s: [2, "short"],
  u: [2, "unsignedshort"],
  I: [4, "signedint"],
  i: [4, "unsignedint"],
  l: [8, "long"],
  L: [8, "long"],
  f: [4, "float"],
  d: [8, "double"],
  D: [5, "decimal"],
  T: [8, "timestamp"],
  V: [0, "void"],
  S: [null, "longstr"],
  x: [null, "binary"],
} as const;
type Scalar = keyof typeof SCALARS;

const DEPTH_MAX = 64;

export class Cursor {
  #rest: string;

  constructor(bytes: string) {
    this.#rest = bytes;
  }

  get isAtEnd(): boolean {
    return this.#rest === "";
  }

  take(size: number): string {
    if (size > this.#rest.length) throw new RangeError("a field is longer than its frame");
    const taken = this.#rest.slice(0, size);
    this.#rest = this.#rest.slice(size);
    return taken;
  }

  /** Reads a big-endian unsigned integer of `size` bytes. The result is exact up to 2^53. */
  uint(size: number): number {
    return [...this.take(size)].reduce((sum, byte) => sum * 256 + byte.charCodeAt(0), 0);
  }

  /** Reads a string whose length prefix is `size` bytes long. */
  sized(size: number): string {
    return this.take(this.uint(size));
  }

  table(depth = 0): Table {
    return this.#list(depth, (inner) => [inner.sized(1), inner.#field(depth + 1)] as const);
  }

  #list<T>(depth: number, read: (inner: Cursor) => T): T[] {
    if (depth > DEPTH_MAX) throw new RangeError(`tables are nested more than ${DEPTH_MAX} deep`);
    const inner = new Cursor(this.sized(4));
    const items: T[] = [];
    while (!inner.isAtEnd) items.push(read(inner));
    return items;
  }

  #field(depth: number): Field {
    const type = this.take(1);
    if (type === "F") return { type, value: this.table(depth) };
    if (type === "A") return { type, value: this.#list(depth, (inner) => inner.#field(depth + 1)) };
    if (!Object.hasOwn(SCALARS, type)) throw new RangeError(`a field has the unknown type ${type.charCodeAt(0)}`);
    const [size] = SCALARS[type as Scalar];
    return { type: type as Scalar, value: size === null ? this.sized(4) : this.take(size) };
  }
}

export function uint(value: number, size: number): string {
  return size === 0 ? "" : uint(Math.floor(value / 256), size - 1) + String.fromCharCode(value % 256);
}

export function sized(bytes: string, size: number): string {
  return uint(bytes.length, size) + bytes;
}

export function encodeTable(table: Table): string {
  return sized(table.map(([name, field]) => sized(name, 1) + encodeField(field)).join(""), 4);
}

function encodeField({ type, value }: Field): string {
  if (type === "F") return type + encodeTable(value);
  if (type === "A") return type + sized(value.map(encodeField).join(""), 4);
  return type + (SCALARS[type][0] === null ? sized(value, 4) : value);
}

export const textField = (value: string): Field => ({ type: "S", value });
export const longField = (value: number): Field => ({ type: "l", value: uint(value, 8) });

export function fieldIn(table: Table | undefined, name: string): Field | undefined {
  return table?.find(([each]) => each === name)?.[1];
}

/** Returns the value of a string field, or undefined for any other field. */
export function textOf(field: Field | undefined): string | undefined {
  return field?.type === "S" ? field.value : undefined;
}

/** Returns the value of a field of any integer type, or undefined for any other field. */
export function integerOf(field: Field | undefined): number | undefined {
  if (field === undefined || !"bBsuIilL".includes(field.type)) return undefined;
  const bytes = Buffer.from(field.value as string, "latin1");
  if (bytes.length === 8) return Number(bytes.readBigInt64BE());
  return "bsI".includes(field.type) ? bytes.readIntBE(0, bytes.length) : bytes.readUIntBE(0, bytes.length);
}

/** Returns a copy of the table in which `changes` replace the fields of the same names. */
export function withFields(table: Table | undefined, changes: Table): Table {
  return [...(table ?? []).filter(([name]) => fieldIn(changes, name) === undefined), ...changes];
}

/** Decodes a string with one byte per character as UTF-8, for display. */
export function decoded(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString();
}
