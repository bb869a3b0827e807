/** The registry of built-in SQL types, by name and by OID. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { defineArray } from "./arrays.ts";
import { CATALOGUE_TYPES } from "./catalogue.ts";
import { Decimal } from "./decimal.ts";
import { float4, float8 } from "./floats.ts";
import { interval } from "./interval.ts";
import { json, jsonb, sizeOfJson } from "./json.ts";
import { bool, int2, int4, int8, numeric, oid } from "./numbers.ts";
import { bpchar, bytea, char, name, text, unknown, uuid, varchar, voidType } from "./strings.ts";
import { date, timestamp, timestamptz } from "./timestamps.ts";
import type { SqlType, Value } from "./type.ts";

type NumberName = "int2" | "int4" | "int8" | "oid" | "float4" | "float8" | "numeric";
type TextName = "text" | "varchar" | "bpchar" | "name" | "char";
type TimeName = "date" | "timestamp" | "timestamptz" | "interval";
type OtherName = "bool" | "bytea" | "uuid" | "json" | "jsonb" | "void" | "unknown";

export const TYPES: { readonly [name in NumberName | TextName | TimeName | OtherName]: SqlType } = {
  int2,
  int4,
  int8,
  oid,
  float4,
  float8,
  numeric,
  text,
  varchar,
  bpchar,
  name,
  char,
  date,
  timestamp,
  timestamptz,
  interval,
  bool,
  bytea,
  uuid,
  json,
  jsonb,
  void: voidType,
  unknown,
};

/** The types in TYPES, together with their array types. */
export const ALL_TYPES: readonly SqlType[] = Object.values(TYPES).flatMap((type) =>
  type.arrayOid === 0 ? [type] : [type, defineArray(type)],
);
export const BUILT_IN_TYPES: readonly SqlType[] = [...ALL_TYPES, ...CATALOGUE_TYPES];
const BY_OID: ReadonlyMap<number, SqlType> = new Map(BUILT_IN_TYPES.map((type) => [type.oid, type]));
const BY_NAME: ReadonlyMap<string, SqlType> = new Map(BUILT_IN_TYPES.map((type) => [type.name, type]));

export function typeByOid(typeOid: number): SqlType | null {
  return BY_OID.get(typeOid) ?? null;
}

export function typeByName(typeName: string): SqlType | null {
  return BY_NAME.get(typeName) ?? null;
}

export function arrayOf(type: SqlType): SqlType {
  if (type.element !== null) throw new UnsupportedError("multidimensional arrays");
  const array = type.array ?? typeByOid(type.arrayOid);
  if (array === null) throw new UnsupportedError(`arrays of ${type.displayName}`);
  return array;
}

export function requireComparable(type: SqlType, use: "ordering" | "equality"): void {
  if (type.isComparable) return;
  throw new SqlError("42883", `could not identify an ${use} operator for type ${type.displayName}`);
}

/** Estimates the bytes of memory that a SQL value uses. */
export function sizeOfValue(value: Value): number {
  if (typeof value === "string") return 16 + value.length;
  if (value === null || typeof value !== "object") return 16;
  if (value instanceof Decimal) return 48 + sizeOfJson(value);
  if ("root" in value) return 32 + 2 * sizeOfJson(value.root);
  return "months" in value ? 64 : value.reduce<number>((sum, item) => sum + sizeOfValue(item), 32);
}
