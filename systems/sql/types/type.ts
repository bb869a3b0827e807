/** The interface of a SQL type, the representation of values, and helpers that all types share. */
import { arrayOfBytes, type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import type { EnumDefinition } from "../catalog/definition.ts";
import { LimitError, SqlError } from "../errors.ts";
import type { Decimal } from "./decimal.ts";

export type Interval = { readonly months: number; readonly days: number; readonly us: bigint };
/** A parsed jsonb value. An object's keys are in jsonb's order, with shorter keys first. */
export type Json = null | boolean | string | Decimal | readonly Json[] | ReadonlyMap<string, Json>;
export type Jsonb = { readonly root: Json };

/**
 * A SQL value in memory. A number represents an int2, int4, oid, float or date (days since 1970). A bigint represents
 * an int8 or a timestamp (microseconds since 1970). A string represents a text, json, uuid, bytea (one character per
 * byte) or an enum label.
 */
export type Value = null | boolean | number | bigint | string | Decimal | Interval | Jsonb | readonly Value[];

/** A SQL type, with the functions that convert and compare its values. None of them takes or returns null. */
export type SqlType<T = Value> = {
  /** The type's internal name, as in pg_type, such as "int4". */
  readonly name: string;
  /** The type's name in error messages, such as "integer". */
  readonly displayName: string;
  readonly oid: number;
  /** The OID of the array type of this type, or 0 if there is none. */
  readonly arrayOid: number;
  /** The size of a value in bytes, as in pg_type.typlen. Negative for a variable-length type. */
  readonly length: number;
  /** The type's category letter, as in pg_type.typcategory, such as "N" for numbers and "S" for strings. */
  readonly category: string;
  readonly isPreferred: boolean;
  /** False if Postgres has no equality or ordering operators for the type, as for json. */
  readonly isComparable: boolean;
  readonly element: SqlType | null;
  /** The definition of an enum type. Only enum types have this field and `array`, which is their array type. */
  readonly enumeration?: EnumDefinition;
  readonly array?: SqlType;
  /**
   * Parses a value's text format. `zoneUs` is the offset of the session's time zone in microseconds, positive east of
   * UTC. Default: 0.
   */
  parse(text: string, zoneUs?: number): T;
  format(value: T, zoneUs?: number): string;
  /** Decodes a value from the binary format of Postgres's wire protocol. */
  decode(bytes: Uint8Array): T;
  encode(value: T): Uint8Array;
  compare(a: T, b: T): number;
  /**
   * Encodes a value for use in an index key. Keys compare bytewise as their values do, and no key is a prefix of
   * another.
   */
  key(value: T): Bytes;
  /** Encodes a value as it is kept inside a stored row. */
  store(value: T): Bytes;
  load(bytes: Bytes): T;
};

type Defaulted = "displayName" | "length" | "isPreferred" | "isComparable" | "element" | "store" | "load";
export type Definition<T> = Omit<SqlType<T>, Defaulted> & Partial<SqlType<T>>;

export function defineType<T extends Value>(type: Definition<T>): SqlType {
  return {
    name: type.name,
    displayName: type.displayName ?? type.name,
    oid: type.oid,
    arrayOid: type.arrayOid,
    length: type.length ?? -1,
    category: type.category,
    isPreferred: type.isPreferred ?? false,
    isComparable: type.isComparable ?? true,
    element: type.element ?? null,
    parse: type.parse,
    format: type.format,
    decode: type.decode,
    encode: type.encode,
    compare: type.compare,
    key: type.key,
    store: type.store ?? ((value: T) => bytesOfArray(type.encode(value))),
    load: type.load ?? ((bytes) => type.decode(arrayOfBytes(bytes))),
  };
}

/**
 * True if `a` and `b` are the same SQL type. Enum types are compared by OID, because each table that uses an enum has
 * its own object for it.
 */
export function isSameType(a: SqlType, b: SqlType): boolean {
  return a === b || (a.oid === b.oid && (a.element ?? a).category === "E");
}

/** Maximum size of a computed value: characters for a text, and bytes for an array or a JSON value. */
const VALUE_SIZE_MAX = 16 * 1024 * 1024;
const STEPS_MAX = 20_000_000;
const SPACES: ReadonlySet<string> = new Set(" \t\n\r\v\f");

export function checkSize(size: number): void {
  if (size > VALUE_SIZE_MAX) throw new LimitError(`a value is larger than the limit of ${VALUE_SIZE_MAX} bytes`);
}

/**
 * Throws LimitError once `steps` exceeds the limit. A SQL function cannot be cancelled while it runs, so functions that
 * may take quadratic time must call this.
 */
export function checkSteps(what: string, steps: number): void {
  if (steps > STEPS_MAX) throw new LimitError(`${what} takes more than the limit of ${STEPS_MAX} steps`);
}

export function invalidInput(type: string, text: string, code: string = "22P02"): SqlError {
  return new SqlError(code, `invalid input syntax for type ${type}: "${text}"`);
}

export function divisionByZero(): SqlError {
  return new SqlError("22012", "division by zero");
}

export function compareOrdered<T extends number | bigint>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

export function unchanged<T>(value: T): T {
  return value;
}

/** Removes any of `characters` (by default white space) from both ends of `text`, or only from the given `side`. */
export function trim(text: string, characters?: string, side: "both" | "start" | "end" = "both"): string {
  const set = characters === undefined ? SPACES : new Set(characters);
  let start = 0;
  let end = text.length;
  while (side !== "end" && start < end) {
    const width = text.codePointAt(start)! > 0xffff ? 2 : 1;
    if (!set.has(text.slice(start, start + width))) break;
    start += width;
  }
  while (side !== "start" && start < end) {
    const width = (text.codePointAt(end - 2) ?? 0) > 0xffff ? 2 : 1;
    if (!set.has(text.slice(end - width, end))) break;
    end -= width;
  }
  return text.slice(start, end);
}
