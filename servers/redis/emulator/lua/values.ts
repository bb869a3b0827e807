/** Lua's values as JavaScript sees them. Strings hold a byte in each character; tables are copies. */
import { formatDouble, parseDouble } from "../numbers.ts";

/** `cjson.null` */
export const JSON_NULL: unique symbol = Symbol("userdata");
/** A function, a coroutine, or a table that is nested too deeply: it stays in Lua. */
export const OPAQUE: unique symbol = Symbol("function");

/** How deeply tables may be nested outside of Lua. */
export const DEPTH_MAX = 1_000;

/** Null is nil. */
export type LuaValue = null | boolean | number | string | LuaTable | LuaFunction | typeof JSON_NULL | typeof OPAQUE;
export type LuaTable = Map<LuaValue, LuaValue>;
export type LuaFunction = (...args: LuaValue[]) => LuaValue[];
export type Library = { readonly [name: string]: LuaValue };

/** Thrown by a LuaFunction to raise an error in the script. A string gets the script's line in front. */
export class LuaError extends Error {
  readonly value: LuaValue;
  constructor(value: LuaValue) {
    super(typeof value === "string" ? value : "a Lua error");
    this.value = value;
  }
}

export const tableOf = (fields: Library): LuaTable => new Map(Object.entries(fields));
export const sequenceOf = (items: readonly LuaValue[]): LuaTable => new Map(items.map((item, i) => [i + 1, item]));

/** The values from index 1 up to the first nil. */
export function itemsOf(table: LuaTable): LuaValue[] {
  const items: LuaValue[] = [];
  while (table.has(items.length + 1)) items.push(table.get(items.length + 1)!);
  return items;
}

/** As Lua's `tostring`. */
export const formatNumber = (value: number): string => formatDouble(value, 14);

function badArgument(name: string, args: readonly LuaValue[], index: number, expected: string): LuaError {
  const value = args[index];
  const type = value instanceof Map ? "table" : typeof value === "symbol" ? value.description : typeof value;
  const found = value === undefined ? "no value" : value === null ? "nil" : type;
  return new LuaError(`bad argument #${index + 1} to '${name}' (${expected} expected, got ${found})`);
}

/** An argument of the function `name`, coerced as Lua's own functions do. */
export function numberAt(name: string, args: readonly LuaValue[], index: number): number {
  const given = args[index];
  const value = typeof given === "string" ? parseDouble(given.trim()) : given;
  if (typeof value !== "number") throw badArgument(name, args, index, "number");
  return value;
}

/** Like `numberAt`. */
export function stringAt(name: string, args: readonly LuaValue[], index: number): string {
  const value = args[index];
  if (typeof value === "number") return formatNumber(value);
  if (typeof value !== "string") throw badArgument(name, args, index, "string");
  return value;
}
