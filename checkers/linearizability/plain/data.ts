/** Copies and compares the states of a plain model. Values may come from another realm, as a guest's do. */
import type { PlainJson } from "../../history.ts";
import { ModelError, type Untyped } from "./model.ts";

/**
 * As in TLC, states with the same fingerprint of 64 bits count as equal. `bytes` estimates the memory of `value`. With
 * `isIrregular`, it or an earlier state has a subclass of a built-in class, or a field that a quick copy would lose.
 */
export type State = {
  readonly value: unknown;
  readonly fingerprint: string;
  readonly bytes: number;
  readonly isIrregular: boolean;
  /** The number of calls that have led to it. */
  readonly calls: number;
};

/** The methods of a subclass may do anything, so these read and copy the content without them. */
const BUILT_IN: { readonly [tag: string]: { items(it: Untyped): Iterable<unknown>; shell(it: Untyped): object } } = {
  Array: { items: (it) => Array.prototype.values.call(it), shell: (it) => [].concat(it) },
  Set: { items: (it) => Set.prototype.values.call(it), shell: () => new Set() },
  Map: { items: (it) => Map.prototype.entries.call(it), shell: () => new Map() },
  Uint8Array: { items: (it) => it, shell: (it) => new Uint8Array(it) },
  // biome-ignore lint/style/noRestrictedGlobals: a copy of a date reads no clock.
  Date: { items: (it) => [it.getTime()], shell: (it) => new Date(it) },
};
/** To look for irregular fields nearly doubles the time of a check. A model that has any creates some early. */
const INSPECTED_CALLS = 100;

const NUMBER = new DataView(new ArrayBuffer(8));

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

export function tagOf(value: unknown): string {
  if (Array.isArray(value)) return "Array";
  return isObject(value) && value.constructor === Object
    ? "Object"
    : Object.prototype.toString.call(value).slice(8, -1);
}

/** Keeps prototypes, and objects that are in several places. The value must have passed `stateOf`. */
export function copyOf<T>(value: T, isIrregular?: boolean, copies?: Map<object, unknown>): T;
export function copyOf(value: Untyped, isIrregular = false, copies: Map<object, unknown> = new Map()): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const tag = tagOf(value);
  const copy = tag !== "Object" ? BUILT_IN[tag]!.shell(value) : isIrregular ? {} : { ...value };
  copies.set(value, copy);
  if (tag === "Array") {
    for (let i = 0; i < copy.length; i++) if (isObject(copy[i])) copy[i] = copyOf(copy[i], isIrregular, copies);
  } else if (tag === "Object") {
    for (const name in copy) if (isObject(copy[name])) copy[name] = copyOf(copy[name], isIrregular, copies);
  } else if (tag === "Set") {
    for (const each of Set.prototype.values.call(value)) copy.add(copyOf(each, isIrregular, copies));
  } else if (tag === "Map") {
    for (const [key, each] of Map.prototype.entries.call(value))
      copy.set(copyOf(key, isIrregular, copies), copyOf(each, isIrregular, copies));
  }
  if (isIrregular)
    for (const name of fieldNamesOf(value, tag)) {
      const field = Object.getOwnPropertyDescriptor(value, name)!;
      if ("value" in field) field.value = copyOf(field.value, true, copies);
      Object.defineProperty(copy, name, field);
    }
  if (value.constructor !== copy.constructor || isIrregular) Object.setPrototypeOf(copy, Object.getPrototypeOf(value));
  return copy;
}

/** All own fields, apart from the indexes and the length of a list. */
function fieldNamesOf(value: object, tag: string): (string | symbol)[] {
  const names = Reflect.ownKeys(value);
  if (tag === "Array") return names.slice(names.indexOf("length") + 1);
  return tag === "Uint8Array" ? names.slice((value as Uint8Array).length) : names;
}

/**
 * The fingerprint covers all that a model can observe, so also the order of keys, and which objects are the same. Throws
 * ModelError for what cannot be copied. `before` is the state from which this one was made.
 */
export function stateOf(root: unknown, before?: State): State {
  const seen = new Map<object, number>();
  let low = 1;
  let high = 2;
  let bytes = 0;
  let isIrregular = before?.isIrregular ?? false;
  const calls = (before?.calls ?? -1) + 1;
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
    if (tag !== "Object") addItems(value, tag);
    if (isIrregular || calls <= INSPECTED_CALLS)
      for (const name of fieldNamesOf(value, tag)) addField(value, name, tag);
    else if (tag === "Object")
      for (const name of Object.keys(value)) {
        add(name);
        add(value[name]);
      }
    mix(-3);
  };
  const addItems = (value: Untyped, tag: string): void => {
    if (!Object.hasOwn(BUILT_IN, tag)) refuse(`a ${tag}`);
    isIrregular ||= value.constructor?.name !== tag;
    for (const each of BUILT_IN[tag]!.items(value) as Iterable<Untyped>) {
      if (tag === "Map") add(each[0]);
      add(tag === "Map" ? each[1] : each);
    }
  };
  const addField = (holder: object, name: string | symbol, tag: string): void => {
    const { value, get, set, enumerable } = Object.getOwnPropertyDescriptor(holder, name)!;
    const accessor = get ?? set;
    isIrregular ||= accessor !== undefined || !enumerable || typeof name === "symbol" || tag !== "Object";
    // All copies would share the variables of its closure.
    if (accessor !== undefined && !/\bthis\b/.test(`${accessor}`))
      refuse(`the accessor ${String(name)}, which does not use this`);
    add(name);
    // A method such as Symbol.iterator is no data.
    if (typeof name !== "symbol" || typeof value !== "function") add(value);
  };
  add(root);
  return { value: root, fingerprint: `${low | 0} ${high} ${bytes}`, bytes, isIrregular, calls };
}

export function refuse(what: string): never {
  throw new ModelError("model", `its state holds ${what}. Use objects, arrays, maps, sets and simple values.`);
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
