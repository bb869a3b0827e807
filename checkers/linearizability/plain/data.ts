/** Copies and compares the states and results of a plain model. Values may come from another realm, as a guest's do. */
import type { PlainJson } from "../../history.ts";
import { canonicalText, compareText } from "../../values.ts";
import { ModelError, type Untyped } from "./model.ts";

/** As in TLC, states with the same fingerprint of 64 bits count as equal. `bytes` estimates the memory of `value`. */
export type State = { readonly value: unknown; readonly fingerprint: string; readonly bytes: number };

const NUMBER = new DataView(new ArrayBuffer(8));

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

export function tagOf(value: unknown): string {
  if (Array.isArray(value)) return "Array";
  return isObject(value) && value.constructor === Object
    ? "Object"
    : Object.prototype.toString.call(value).slice(8, -1);
}

/** Keeps prototypes, and objects that are in several places. The value must have passed `stateOf`. */
export function copyOf<T>(value: T, copies?: Map<object, unknown>): T;
export function copyOf(value: Untyped, copies: Map<object, unknown> = new Map()): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const tag = tagOf(value);
  const isKeyed = tag === "Map" || tag === "Set";
  const copy =
    tag === "Array" ? value.slice() : tag === "Object" ? { ...value } : new value.constructor(isKeyed ? [] : value);
  copies.set(value, copy);
  if (tag === "Array") {
    for (let i = 0; i < copy.length; i++) if (isObject(copy[i])) copy[i] = copyOf(copy[i], copies);
  } else if (tag === "Object") {
    for (const name in copy) if (isObject(copy[name])) copy[name] = copyOf(copy[name], copies);
    if (value.constructor !== Object) Object.setPrototypeOf(copy, Object.getPrototypeOf(value));
  } else if (isKeyed) {
    for (const [key, each] of value.entries())
      if (tag === "Set") copy.add(copyOf(key, copies));
      else copy.set(copyOf(key, copies), copyOf(each, copies));
  }
  return copy;
}

/**
 * The fingerprint covers all that a model can observe, so also the order of keys, and which objects are the same. Throws
 * ModelError for what is not data.
 */
export function stateOf(root: unknown): State {
  const seen = new Map<object, number>();
  let [low, high, bytes] = [1, 2, 0];
  const mix = (word: number): void => {
    low = Math.imul(low ^ word, 0x9e3779b1);
    high = Math.imul(high + word, 0x85ebca6b) ^ (low >>> 13);
    low = (low ^ (low >>> 15)) + (high >>> 11);
  };
  const add = (value: Untyped): void => {
    bytes += 16;
    if (typeof value === "number") {
      NUMBER.setFloat64(0, value);
      mix(-1);
      mix(NUMBER.getInt32(0));
      mix(NUMBER.getInt32(4));
    } else if (typeof value !== "function" && !isObject(value)) {
      const text = String(value);
      mix(2 * text.length + Number(typeof value === "string"));
      for (let i = 0; i < text.length; i++) mix(text.charCodeAt(i));
      bytes += text.length;
    } else if (seen.has(value)) mix(-4 - seen.get(value)!);
    else addObject(value);
  };
  const addObject = (value: Untyped): void => {
    const tag = tagOf(value);
    seen.set(value, seen.size);
    bytes += 24;
    mix(-2);
    add(value.constructor?.name);
    if (tag === "Array" || tag === "Set" || tag === "Uint8Array") for (const each of value) add(each);
    else if (tag === "Date") add(value.getTime());
    else if (tag === "Object" || tag === "Map")
      for (const key of tag === "Map" ? value.keys() : Object.keys(value)) {
        add(key);
        add(tag === "Map" ? value.get(key) : value[key]);
      }
    else throw new ModelError("model", `its state holds a ${tag}. Use objects, arrays, maps, sets and simple values.`);
    mix(-3);
  };
  add(root);
  return { value: root, fingerprint: `${low | 0} ${high} ${bytes}`, bytes };
}

/** A result as JSON: undefined becomes null, a Map an object, a Set a sorted list, and bytes a list of numbers. */
export function jsonOf(value: Untyped): PlainJson {
  if (typeof value === "bigint") return `${value}`;
  if (typeof value === "number") return Number.isFinite(value) ? value + 0 : `${value}`;
  if (typeof value !== "object" || value === null) return /string|boolean/.test(typeof value) ? value : null;
  const tag = tagOf(value);
  if (tag === "Set") return Array.from(value, jsonOf).sort((x, y) => compareText(canonicalText(x), canonicalText(y)));
  if (tag !== "Map" && Symbol.iterator in value) return [...value].map(jsonOf);
  if (typeof value.toJSON === "function") return jsonOf(value.toJSON());
  const entries: [unknown, unknown][] = tag === "Map" ? [...value] : Object.entries(value);
  const nameOf = (key: unknown): string => (typeof key === "string" ? key : canonicalText(jsonOf(key)));
  return Object.fromEntries(
    entries.flatMap(([key, each]) => (each === undefined ? [] : [[nameOf(key), jsonOf(each)]])),
  );
}

/** Calls `visit` for a value, and for all values and keys in it, each with the name of the field that holds it. */
export function walk(value: PlainJson, visit: (part: PlainJson, field: string) => void, field = ""): void {
  visit(value, field);
  if (Array.isArray(value)) for (const each of value) walk(each, visit, field);
  else if (isObject(value))
    for (const [name, each] of Object.entries(value)) {
      visit(name, `${field} key`);
      walk(each, visit, name);
    }
}

/** The number of simple values that only one of two results has. */
export function distanceOf(left: PlainJson, right: PlainJson): number {
  const counts = new Map<string, number>();
  const counter = (sign: number) => (part: PlainJson, field: string) =>
    isObject(part) || counts.set(`${field} ${part}`, (counts.get(`${field} ${part}`) ?? 0) + sign);
  walk(left, counter(1));
  walk(right, counter(-1));
  return [...counts.values()].reduce((sum, count) => sum + Math.abs(count), 0);
}
