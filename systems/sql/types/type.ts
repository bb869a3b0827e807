/** What a SQL type is, and the parts that types share. */
import { arrayOfBytes, type Bytes, bytesOfArray } from "../../kit/byte-string.ts";
import type { EnumDefinition } from "../catalog/definition.ts";
import { LimitError, SqlError } from "../errors.ts";
import type { Decimal } from "./decimal.ts";

export type Interval = { readonly months: number; readonly days: number; readonly us: bigint };
/** An object's keys are in jsonb's order: shorter ones first. */
export type Json = null | boolean | string | Decimal | readonly Json[] | ReadonlyMap<string, Json>;
export type Jsonb = { readonly root: Json };

/**
 * A number is an int2, int4, oid, float or date (days since 1970). A bigint is an int8 or a timestamp (microseconds
 * since 1970). A string is a text, json, uuid, bytea (a byte string) or the label of an enumeration.
 */
export type Value = null | boolean | number | bigint | string | Decimal | Interval | Jsonb | readonly Value[];

/** No method takes or returns null. */
export type SqlType<T = Value> = {
  /** As in pg_type. */
  readonly name: string;
  /** As in error messages. */
  readonly displayName: string;
  readonly oid: number;
  /** 0 if there is no array of this type. */
  readonly arrayOid: number;
  /** In bytes; negative if it varies. */
  readonly length: number;
  /** pg_type.typcategory. */
  readonly category: string;
  readonly isPreferred: boolean;
  /** False if Postgres has no equality and order for the type. */
  readonly isComparable: boolean;
  readonly element: SqlType | null;
  /** Only an enumeration has these two. */
  readonly enumeration?: EnumDefinition;
  readonly array?: SqlType;
  /** `zoneUs` is how far the session's time zone is ahead of UTC. Default: 0. */
  parse(text: string, zoneUs?: number): T;
  format(value: T, zoneUs?: number): string;
  /** The binary form on the wire. */
  decode(bytes: Uint8Array): T;
  encode(value: T): Uint8Array;
  compare(a: T, b: T): number;
  /** Keys compare as their values do, and none is a prefix of another. */
  key(value: T): Bytes;
  /** The form inside a stored row. */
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

/** Each table that uses an enumeration has its own object for it. */
export function isSameType(a: SqlType, b: SqlType): boolean {
  return a === b || (a.oid === b.oid && (a.element ?? a).category === "E");
}

/** The most characters in a computed text, and the most bytes in a computed array or JSON value. */
const VALUE_SIZE_MAX = 16 * 1024 * 1024;
const STEPS_MAX = 20_000_000;
const SPACES: ReadonlySet<string> = new Set(" \t\n\r\v\f");

export function checkSize(size: number): void {
  if (size > VALUE_SIZE_MAX) throw new LimitError(`a value is larger than the limit of ${VALUE_SIZE_MAX} bytes`);
}

/** A function cannot be cancelled while it runs, so one that can take quadratic time counts its steps. */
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

/** Removes the given characters, or else white space, from both ends, or from one. */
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
