/** The JavaScript representation of Lua values. Strings hold one byte per character, and tables are copies. */
import { formatDouble, parseDouble } from "../numbers.ts";

/** Represents the Lua value `cjson.null`. */
export const JSON_NULL: unique symbol = Symbol("userdata");
/**
 * A placeholder for a Lua value that is not copied to JavaScript: a function, a coroutine, or a table that is nested
 * too deeply.
 */
export const OPAQUE: unique symbol = Symbol("function");

/** Maximum nesting depth of Lua tables that are copied to JavaScript or encoded. */
export const DEPTH_MAX = 1_000;

/** A Lua value. JavaScript's null represents nil. */
export type LuaValue = null | boolean | number | string | LuaTable | LuaFunction | typeof JSON_NULL | typeof OPAQUE;
export type LuaTable = Map<LuaValue, LuaValue>;
export type LuaFunction = (...args: LuaValue[]) => LuaValue[];
export type Library = { readonly [name: string]: LuaValue };

/**
 * Thrown by a LuaFunction to raise an error in the script. A string value is prefixed with the script's current line.
 */
export class LuaError extends Error {
  readonly value: LuaValue;
  constructor(value: LuaValue) {
    super(typeof value === "string" ? value : "a Lua error");
    this.value = value;
  }
}

export const tableOf = (fields: Library): LuaTable => new Map(Object.entries(fields));
export const sequenceOf = (items: readonly LuaValue[]): LuaTable => new Map(items.map((item, i) => [i + 1, item]));

/** Returns a Lua table's values from index 1 up to the first nil. */
export function itemsOf(table: LuaTable): LuaValue[] {
  const items: LuaValue[] = [];
  while (table.has(items.length + 1)) items.push(table.get(items.length + 1)!);
  return items;
}

/** Formats a number as Lua's `tostring` does. */
export const formatNumber = (value: number): string => formatDouble(value, 14);

function badArgument(name: string, args: readonly LuaValue[], index: number, expected: string): LuaError {
  const value = args[index];
  const type = value instanceof Map ? "table" : typeof value === "symbol" ? value.description : typeof value;
  const found = value === undefined ? "no value" : value === null ? "nil" : type;
  return new LuaError(`bad argument #${index + 1} to '${name}' (${expected} expected, got ${found})`);
}

/**
 * Returns an argument of the Lua function `name` as a number, converting a numeric string as Lua does. Throws LuaError
 * otherwise.
 */
export function numberAt(name: string, args: readonly LuaValue[], index: number): number {
  const given = args[index];
  const value = typeof given === "string" ? parseDouble(given.trim()) : given;
  if (typeof value !== "number") throw badArgument(name, args, index, "number");
  return value;
}

/**
 * Returns an argument of the Lua function `name` as a string, converting a number as Lua does. Throws LuaError
 * otherwise.
 */
export function stringAt(name: string, args: readonly LuaValue[], index: number): string {
  const value = args[index];
  if (typeof value === "number") return formatNumber(value);
  if (typeof value !== "string") throw badArgument(name, args, index, "string");
  return value;
}
