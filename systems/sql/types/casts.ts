/** Casts between types (Postgres's pg_cast), and the common type of CASE, VALUES and the like. */
import { SqlError, UnsupportedError } from "../errors.ts";
import { oidOfReference, REFERENCES, refuseLookup } from "./catalogue.ts";
import { Decimal } from "./decimal.ts";
import { checkFloat, roundToEven, withDigits } from "./floats.ts";
import { kindOfJson } from "./json.ts";
import { toInt2, toInt4, toInt8 } from "./numbers.ts";
import { TYPES } from "./registry.ts";
import { withoutPadding } from "./strings.ts";
import { dateOfTimestamp, instantOf, localOf, timestampOfDate } from "./timestamps.ts";
import { isSameType, type Jsonb, type SqlType, unchanged, type Value } from "./type.ts";

/** Converts a value to another SQL type. It is never called with null. */
export type Cast = (value: Value, zoneUs?: number) => Value;
type CastContext = "implicit" | "assignment" | "explicit";

const RANK = { implicit: 0, assignment: 1, explicit: 2 } as const;

type Entry = readonly [context: CastContext, from: string, to: string, cast: (value: never, zoneUs?: number) => Value];

function wholeOf(value: Decimal): bigint {
  if (value.special === null) return value.round(0).unscaled;
  throw new SqlError("0A000", `cannot convert ${Number.isNaN(value.special) ? "NaN" : "infinity"} to integer`);
}

function decimalOfFloat(value: number, digits: number): Decimal {
  return Number.isFinite(value) ? Decimal.parse(withDigits(value, digits)) : Decimal.ofSpecial(value);
}

function oidOfInt8(value: bigint): number {
  if (value < 0n || value > 0xffff_ffffn) throw new SqlError("22003", "OID out of range");
  return Number(value);
}

function castJsonb({ root }: Jsonb, to: SqlType): Value {
  if (to === TYPES.bool && typeof root === "boolean") return root;
  if (to !== TYPES.bool && root instanceof Decimal) return castOf(TYPES.numeric, to, "explicit")!(root);
  throw new SqlError(
    "22023",
    `cannot cast jsonb ${kindOfJson(root).replace("number", "numeric")} to type ${to.displayName}`,
  );
}

function refuseCharCode(): never {
  throw new UnsupportedError('casts between integer and "char"');
}

const ENTRIES: readonly Entry[] = [
  ["implicit", "int2", "int4", unchanged],
  ["implicit", "int2 int4", "int8", BigInt],
  ["implicit", "int2 int4", "oid", (value: number) => value >>> 0],
  ["implicit", "int8", "oid", oidOfInt8],
  ["implicit", "int2 int4 int8", "numeric", (value: number | bigint) => new Decimal(BigInt(value))],
  ["implicit", "int2 int4 int8", "float4", (value: number | bigint) => Math.fround(Number(value))],
  ["implicit", "int2 int4 int8 float4", "float8", Number],
  ["implicit", "numeric", "float4", (value: Decimal) => TYPES.float4.parse(String(value))],
  ["implicit", "numeric", "float8", (value: Decimal) => TYPES.float8.parse(String(value))],
  ["assignment", "int4 int8", "int2", toInt2],
  ["assignment", "int8", "int4", toInt4],
  ["assignment", "oid", "int4", (value: number) => value | 0],
  ["assignment", "oid", "int8", BigInt],
  ...REFERENCES.flatMap(({ name }): Entry[] => [
    ["implicit", name === "regclass" ? "int2 int4 int8 oid text varchar" : "int2 int4 int8 oid", name, refuseLookup],
    ["implicit", name, "oid", oidOfReference],
    ["assignment", name, "int4", (value: string) => oidOfReference(value) | 0],
    ["assignment", name, "int8", (value: string) => BigInt(oidOfReference(value))],
  ]),
  ...Object.entries({ int2: toInt2, int4: toInt4, int8: toInt8 }).flatMap(([to, narrow]): Entry[] => [
    ["assignment", "float4 float8", to, (value: number) => narrow(roundToEven(value))],
    ["assignment", "numeric", to, (value: Decimal) => narrow(wholeOf(value))],
  ]),
  [
    "assignment",
    "float8",
    "float4",
    (value: number) => checkFloat(Math.fround(value), !Number.isFinite(value), value === 0),
  ],
  ["assignment", "float4", "numeric", (value: number) => decimalOfFloat(value, 6)],
  ["assignment", "float8", "numeric", (value: number) => decimalOfFloat(value, 15)],
  ["explicit", "int4", "bool", Boolean],
  ["explicit", "bool", "int4", Number],
  ["assignment", "bool", "text varchar bpchar", String],
  ["implicit", "text varchar", "text varchar bpchar", unchanged],
  ["implicit", "name char", "text", unchanged],
  ["implicit", "bpchar", "text varchar", withoutPadding],
  ["implicit", "text varchar", "name", TYPES.name.parse],
  ["implicit", "bpchar", "name", (value: string) => TYPES.name.parse(withoutPadding(value))],
  ["assignment", "text varchar bpchar", "char", TYPES.char.parse],
  ["explicit", "int4", "char", refuseCharCode],
  ["explicit", "char", "int4", refuseCharCode],
  ["implicit", "date", "timestamp", timestampOfDate],
  ["implicit", "date", "timestamptz", (days: number, zoneUs) => instantOf(timestampOfDate(days), zoneUs)],
  ["implicit", "timestamp", "timestamptz", instantOf],
  ["assignment", "timestamptz", "timestamp", localOf],
  ["assignment", "timestamp", "date", dateOfTimestamp],
  ["assignment", "timestamptz", "date", (us: bigint, zoneUs) => dateOfTimestamp(localOf(us, zoneUs))],
  ["assignment", "json", "jsonb", TYPES.jsonb.parse],
  ["assignment", "jsonb", "json", TYPES.jsonb.format],
  ...[TYPES.bool, TYPES.int2, TYPES.int4, TYPES.int8, TYPES.float4, TYPES.float8, TYPES.numeric].map(
    (to): Entry => ["explicit", "jsonb", to.name, (value: Jsonb) => castJsonb(value, to)],
  ),
];

const CASTS: ReadonlyMap<string, Entry> = new Map(
  ENTRIES.flatMap((entry) =>
    entry[1].split(" ").flatMap((from) => entry[2].split(" ").map((to) => [`${from} ${to}`, entry])),
  ),
);

export function eachElement(cast: Cast | null): Cast | null {
  if (cast === null || cast === unchanged) return cast;
  return (values, zoneUs) => (values as readonly Value[]).map((value) => (value === null ? null : cast(value, zoneUs)));
}

/**
 * Returns the cast between two types, or null if `context` does not allow one. Returns the identity function
 * `unchanged` if values need no conversion.
 */
export function castOf(from: SqlType, to: SqlType, context: CastContext): Cast | null {
  if (isSameType(from, to)) return unchanged;
  if (from === TYPES.unknown) return to.parse as Cast;
  const entry = from.category === "E" || to.category === "E" ? undefined : CASTS.get(`${from.name} ${to.name}`);
  if (entry !== undefined) return RANK[entry[0]] <= RANK[context] ? (entry[3] as Cast) : null;
  if (from.element !== null && to.element !== null) return eachElement(castOf(from.element, to.element, context));
  const isThroughText = to.category === "S" ? context !== "implicit" : from.category === "S" && context === "explicit";
  return isThroughText ? (value, zoneUs) => to.parse(from.format(value, zoneUs), zoneUs) : null;
}

/**
 * True if Postgres marks the cast as stable rather than immutable, because it depends on settings such as the time
 * zone.
 */
export function isStableCast(from: SqlType, to: SqlType): boolean {
  if (from.element !== null && to.element !== null) return isStableCast(from.element, to.element);
  if (from.category === "D" && to.category === "D") return (from === TYPES.timestamptz) !== (to === TYPES.timestamptz);
  return "DTAE".includes(from.category) || "DTAE".includes(to.category);
}

export function isImplicit(from: SqlType, to: SqlType): boolean {
  return castOf(from, to, "implicit") !== null;
}

/**
 * Returns the common type that Postgres chooses for values of these types. If they are of different categories, returns
 * the first conflicting pair instead.
 */
export function chooseCommonType(types: readonly SqlType[]): SqlType | [SqlType, SqlType] {
  let chosen: SqlType | null = null;
  for (const type of types) {
    if (type === TYPES.unknown) continue;
    chosen ??= type;
    if (type.category !== chosen.category) return [chosen, type];
    if (!chosen.isPreferred && isImplicit(chosen, type) && !isImplicit(type, chosen)) chosen = type;
  }
  return chosen ?? TYPES.text;
}

/**
 * Returns a type to which all of `types` cast implicitly, or throws if there is none. `what` names the construct for
 * the error message, such as "CASE".
 */
export function commonType(what: string, types: readonly SqlType[]): SqlType {
  const chosen = chooseCommonType(types);
  if (Array.isArray(chosen)) {
    throw new SqlError(
      "42804",
      `${what} types ${chosen[0].displayName} and ${chosen[1].displayName} cannot be matched`,
    );
  }
  const other = types.find((type) => !isImplicit(type, chosen));
  if (other === undefined) return chosen;
  throw new SqlError("42846", `${what} could not convert type ${other.displayName} to ${chosen.displayName}`);
}
