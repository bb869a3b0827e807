/** Aggregate functions. */
import { checkFloat } from "../types/floats.ts";
import {
  Decimal,
  type Interval,
  requireComparable,
  type SqlType,
  sizeOfValue,
  TYPES,
  type Value,
} from "../types/index.ts";
import { checkSize, unchanged } from "../types/type.ts";
import { JSON_ROW, jsonTextOf, pairOf } from "./json-builders.ts";
import { generic, missing, type Overload } from "./overload.ts";
import { addIntervals, divideInterval } from "./time.ts";

/** The state of an aggregate for one group. `add` receives the arguments of every row, including nulls. */
type Accumulator = { add(args: readonly Value[]): void; result(): Value };
export type Start = (zoneUs?: number) => Accumulator;

/**
 * Defines an aggregate that converts each non-null value with `first`, and combines the results. The aggregate is null
 * if there are no such values.
 */
function folding<T>(
  first: (value: never) => T,
  combine: (total: T, value: T) => T,
  finish: (total: T, count: number) => Value,
): Start {
  return () => {
    let total: T;
    let count = 0;
    return {
      add(args) {
        const value = args[0];
        if (value !== null) total = count++ === 0 ? first(value as never) : combine(total, first(value as never));
      },
      result: () => (count === 0 ? null : finish(total, count)),
    };
  };
}

/**
 * Defines an aggregate that collects one item per row, and skips rows for which `itemOf` returns undefined. The
 * aggregate is null if there are no items.
 */
function collecting<T extends Value>(
  itemOf: (args: readonly Value[], index: number, zoneUs: number) => T | undefined,
  finish: (items: T[]) => Value,
): Start {
  return (zoneUs = 0) => {
    const items: T[] = [];
    let size = 0;
    return {
      add(args) {
        const item = itemOf(args, items.length, zoneUs);
        if (item === undefined) return;
        checkSize((size += sizeOfValue(item)));
        items.push(item);
      },
      result: () => (items.length === 0 ? null : finish(items)),
    };
  };
}

function counting(): Accumulator {
  let count = 0;
  return {
    add(args) {
      if (args[0] !== null) count++;
    },
    result: () => BigInt(count),
  };
}

function aggregate(names: string, signature: string, start: Start): Overload<Start>[] {
  return generic(names, signature, () => start);
}

function extreme(sign: number): (types: readonly SqlType[]) => Start {
  return ([type]) => {
    requireComparable(type!, "ordering");
    // Among equal values, Postgres's min and max return the last, except that for char(n) they return the first.
    const keepsFirst = type === TYPES.bpchar;
    return folding<Value>(
      unchanged,
      (a, b) => (Math.sign(type!.compare(a, b)) * sign > (keepsFirst ? -1 : 0) ? a : b),
      unchanged,
    );
  };
}

/** Adds two integers. The sum stays a JavaScript number while that is exact, and otherwise becomes a bigint. */
function addIntegers(a: number | bigint, b: number | bigint): number | bigint {
  return typeof a === "number" && typeof b === "number" && Number.isSafeInteger(a + b) ? a + b : BigInt(a) + BigInt(b);
}

const addDecimals = (a: Decimal, b: Decimal): Decimal => a.plus(b);
const meanOf = (sum: Decimal, count: number): Decimal => sum.dividedBy(new Decimal(BigInt(count)));

function addFloats(narrow: (value: number) => number): (a: number, b: number) => number {
  return (a, b) => checkFloat(narrow(a + b), !Number.isFinite(a) || !Number.isFinite(b), true);
}

function jsonAggregates({ name, parse }: SqlType): Overload<Start>[] {
  const array = ([type]: readonly SqlType[]): Start =>
    collecting(
      ([value], index, zoneUs) =>
        (index > 0 && value !== null && (type!.element !== null || type === JSON_ROW) ? "\n " : "") +
        jsonTextOf(type!, value!, zoneUs),
      (items) => parse(`[${items.join(", ")}]`),
    );
  const object = (types: readonly SqlType[]): Start =>
    collecting(
      (args, _index, zoneUs) => pairOf(types, args, 0, zoneUs),
      (pairs) => parse(`{ ${pairs.join(", ")} }`),
    );
  return [
    ...generic(`${name}_agg`, `anyelement -> ${name}`, array),
    ...generic(`${name}_object_agg`, `any any -> ${name}`, object),
  ];
}

const ORDERED =
  "int2 int4 int8 oid float4 float8 numeric text bpchar date timestamp timestamptz interval anyarray anyenum";

export const AGGREGATES: readonly Overload<Start>[] = [
  aggregate("count", "-> int8", counting),
  aggregate("count", "any -> int8", counting),
  ...["int2", "int4"].map((type) => aggregate("sum", `${type} -> int8`, folding(unchanged, addIntegers, BigInt))),
  aggregate(
    "sum",
    "int8 -> numeric",
    folding(unchanged, addIntegers, (sum) => new Decimal(BigInt(sum))),
  ),
  aggregate("sum", "numeric -> numeric", folding<Decimal>(unchanged, addDecimals, unchanged)),
  aggregate("sum", "float4 -> float4", folding(Number, addFloats(Math.fround), unchanged)),
  aggregate("sum", "float8 -> float8", folding(Number, addFloats(unchanged), unchanged)),
  aggregate("sum", "interval -> interval", folding<Interval>(unchanged, addIntervals, unchanged)),
  ...["int2", "int4", "int8"].map((type) =>
    aggregate(
      "avg",
      `${type} -> numeric`,
      folding(unchanged, addIntegers, (sum, count) => meanOf(new Decimal(BigInt(sum)), count)),
    ),
  ),
  // Adding 0 makes the average of -0 equal to 0, as in Postgres, whose sum starts at 0.
  ...["float4", "float8"].map((type) =>
    aggregate(
      "avg",
      `${type} -> float8`,
      folding(Number, addFloats(unchanged), (sum, count) => (0 + sum) / count),
    ),
  ),
  aggregate("avg", "numeric -> numeric", folding<Decimal>(unchanged, addDecimals, meanOf)),
  aggregate("avg", "interval -> interval", folding<Interval>(unchanged, addIntervals, divideInterval)),
  ...ORDERED.split(" ").flatMap((type) => [
    generic("min", `${type} -> ${type}`, extreme(-1)),
    generic("max", `${type} -> ${type}`, extreme(1)),
  ]),
  aggregate(
    "bool_and every",
    "bool -> bool",
    folding(Boolean, (a, b) => a && b, unchanged),
  ),
  aggregate(
    "bool_or",
    "bool -> bool",
    folding(Boolean, (a, b) => a || b, unchanged),
  ),
  ...["text", "bytea"].map((type) =>
    aggregate(
      "string_agg",
      `${type} ${type} -> ${type}`,
      collecting(
        ([value, separator], index) => (value === null ? undefined : `${index === 0 ? "" : (separator ?? "")}${value}`),
        (parts) => parts.join(""),
      ),
    ),
  ),
  aggregate(
    "array_agg",
    "anynonarray -> anyarray",
    collecting(([value]) => value, unchanged),
  ),
  missing<Start>("array_agg", "anyarray"),
  jsonAggregates(TYPES.json),
  jsonAggregates(TYPES.jsonb),
].flat();
