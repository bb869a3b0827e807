/** Operators and functions on arrays. */
import { firstIndexOf } from "../types/catalogue.ts";
import { requireComparable, type SqlType, sizeOfValue, type Value } from "../types/index.ts";
import { checkSize } from "../types/type.ts";
import { type Call, define, generic, missing, type Overload, STABLE, TAKES_NULL } from "./overload.ts";
import { joined } from "./text.ts";

type Items = readonly Value[];

function concatenate(a: Items | null, b: Items | null): Items | null {
  const items = a === null || b === null ? (a ?? b) : [...a, ...b];
  checkSize(sizeOfValue(items));
  return items;
}

/**
 * Defines an array function that compares elements for equality. `compute` receives `keyOf`, which maps an element to
 * its comparison key, and null to null.
 */
function withKeys(compute: (keyOf: (value: Value) => string | null, a: never, b: never) => Value) {
  return (types: readonly SqlType[]): Call => {
    const element = types[0]!.element!;
    requireComparable(element, "equality");
    return (args) =>
      compute((value) => (value === null ? null : element.key(value)), args[0] as never, args[1] as never);
  };
}

function presence(keyOf: (value: Value) => string | null, array: Items, wanted: Items): boolean[] {
  const keys = new Set(array.map(keyOf));
  return wanted.map((value) => value !== null && keys.has(keyOf(value)));
}

function arrayToString(types: readonly SqlType[]): Call {
  return ([array, separator, forNull = null], { zoneUs }) => {
    if (array === null || separator === null) return null;
    const texts = (array as Items).map((item) => (item === null ? forNull : types[0]!.element!.format(item, zoneUs)));
    return joined(texts.filter((text) => text !== null) as string[], separator as string);
  };
}

const ARRAY = "anycompatiblearray";

export const ARRAYS: readonly Overload[] = [
  define("|| array_cat", `${ARRAY} ${ARRAY} -> ${ARRAY}`, concatenate, TAKES_NULL),
  define(
    "|| array_append",
    `${ARRAY} anycompatible -> ${ARRAY}`,
    (array, item) => concatenate(array, [item]),
    TAKES_NULL,
  ),
  define(
    "|| array_prepend",
    `anycompatible ${ARRAY} -> ${ARRAY}`,
    (item, array) => concatenate([item], array),
    TAKES_NULL,
  ),
  generic(
    "@>",
    "anyarray anyarray -> bool",
    withKeys((keyOf, a, b) => !presence(keyOf, a, b).includes(false)),
  ),
  generic(
    "<@",
    "anyarray anyarray -> bool",
    withKeys((keyOf, a, b) => !presence(keyOf, b, a).includes(false)),
  ),
  generic(
    "&&",
    "anyarray anyarray -> bool",
    withKeys((keyOf, a, b) => presence(keyOf, a, b).includes(true)),
  ),
  generic(
    "array_remove",
    `${ARRAY} anycompatible -> ${ARRAY}`,
    withKeys((keyOf, array: Items | null, value) => array?.filter((item) => keyOf(item) !== keyOf(value)) ?? null),
    TAKES_NULL,
  ),
  generic(
    "array_position",
    `${ARRAY} anycompatible -> int4`,
    withKeys((keyOf, array: Items | null, value) => (array ?? []).map(keyOf).indexOf(keyOf(value)) + 1 || null),
    TAKES_NULL,
  ),
  define("cardinality", "anyarray -> int4", (array: Items) => array.length),
  define("array_length", "anyarray int4 -> int4", (array: Items, dimension: number) =>
    dimension === 1 && array.length > 0 ? array.length : null,
  ),
  ...["lower", "upper"].flatMap((end) =>
    generic(`array_${end}`, "anyarray int4 -> int4", ([type]) => ([array, dimension]) => {
      const { length } = array as Items;
      return dimension === 1 && length > 0 ? firstIndexOf(type!) + (end === "upper" ? length - 1 : 0) : null;
    }),
  ),
  generic("array_to_string", "anyarray text -> text", arrayToString, STABLE),
  generic("array_to_string", "anyarray text text -> text", arrayToString, { ...STABLE, ...TAKES_NULL }),
  generic(
    "enum_range",
    "anyenum -> anyarray",
    ([type]) =>
      () =>
        type!.enumeration!.labels.map(({ label }) => label),
    { ...STABLE, ...TAKES_NULL },
  ),
  missing("enum_range", "anyenum anyenum"),
  // Postgres's overloads of these operators for ranges and multiranges, which are not supported.
  missing("@>", "other any", "other any"),
  missing("<@", "any other", "any other"),
  missing("&&", "other other"),
  missing("array_position", `${ARRAY} anycompatible int4`),
].flat();
