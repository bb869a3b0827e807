/** The comparison operators `=`, `<>`, `<`, `<=`, `>` and `>=`. */
import { compareBytes } from "../../kit/byte-string.ts";
import { requireComparable, type SqlType, TYPES, type Value } from "../types/index.ts";
import { generic, type Overload, STABLE } from "./overload.ts";

/** Families of types, each a space-separated list. Postgres compares any two types of one family without a cast. */
const FAMILIES: readonly string[] = [
  ...["int2 int4 int8", "float4 float8", "text name", "date timestamp timestamptz"],
  ...["bool", "oid", "numeric", "bpchar", "char", "bytea", "uuid", "interval", "jsonb", "anyarray", "anyenum"],
];

const TESTS: { readonly [operator: string]: (order: number) => boolean } = {
  "=": (order) => order === 0,
  "<>": (order) => order !== 0,
  "<": (order) => order < 0,
  "<=": (order) => order <= 0,
  ">": (order) => order > 0,
  ">=": (order) => order >= 0,
};

function comparerOf(left: SqlType, right: SqlType): (a: Value, b: Value) => number {
  requireComparable(left, "equality");
  if ((left === TYPES.date) === (right === TYPES.date)) return left.compare;
  return (a, b) => compareBytes(left.key(a), right.key(b));
}

function comparisons(left: string, right: string): Overload[] {
  const readsZone = (left === "timestamptz") !== (right === "timestamptz");
  return Object.entries(TESTS).flatMap(([operator, test]) =>
    generic(
      operator,
      `${left} ${right} -> bool`,
      (types) => {
        const compare = comparerOf(types[0]!, types[1]!);
        return (args) => test(compare(args[0]!, args[1]!));
      },
      readsZone ? STABLE : {},
    ),
  );
}

export const COMPARISONS: readonly Overload[] = FAMILIES.map((family) => family.split(" ")).flatMap((family) =>
  family.flatMap((left) => family.flatMap((right) => comparisons(left, right))),
);
