/**
 * Copies and fingerprints the states of a user's plain model. Values may come from another JavaScript realm, such as a
 * guest program's.
 */
import type { PlainJson } from "../../history.ts";
import { ModelError, type Untyped } from "./model.ts";

/**
 * A state of a plain model. As in the model checker TLC, states with the same 64-bit fingerprint count as equal.
 * `bytes` estimates the memory of `value`. `isIrregular` is true if this or an earlier state has a subclass of a
 * built-in class, or a field that the fast copy would lose.
 */
export type State = {
  readonly value: unknown;
  readonly fingerprint: string;
  readonly bytes: number;
  readonly isIrregular: boolean;
  /** The number of calls that led from the initial state to this one. */
  readonly calls: number;
};

/**
 * Functions that iterate over and shallow-copy each supported built-in type. They bypass the methods of subclasses,
 * which may do anything.
 */
const BUILT_IN: { readonly [tag: string]: { items(it: Untyped): Iterable<unknown>; shell(it: Untyped): object } } = {
  Array: { items: (it) => Array.prototype.values.call(it), shell: (it) => [].concat(it) },
  Set: { items: (it) => Set.prototype.values.call(it), shell: () => new Set() },
  Map: { items: (it) => Map.prototype.entries.call(it), shell: () => new Map() },
  Uint8Array: { items: (it) => it, shell: (it) => new Uint8Array(it) },
  // biome-ignore lint/style/noRestrictedGlobals: a copy of a date reads no clock.
  Date: { items: (it) => [it.getTime()], shell: (it) => new Date(it) },
};
/**
 * Only the states after this many calls or fewer are inspected for unusual fields, such as accessors. The inspection
 * nearly doubles the time of a check, and a model with such fields creates them early.
 */
const INSPECTED_CALLS = 100;

const NUMBER = new DataView(new ArrayBuffer(8));

const isObject = (value: unknown): value is object => typeof value === "object" && value !== null;

export function tagOf(value: unknown): string {
  if (Array.isArray(value)) return "Array";
  return isObject(value) && value.constructor === Object
    ? "Object"
    : Object.prototype.toString.call(value).slice(8, -1);
}

/** Deep-copies a value, preserving prototypes and shared references. The value must be one that `stateOf` accepts. */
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

/** Returns an object's own property names, except the indexes and length of an array. */
function fieldNamesOf(value: object, tag: string): (string | symbol)[] {
  const names = Reflect.ownKeys(value);
  if (tag === "Array") return names.slice(names.indexOf("length") + 1);
  return tag === "Uint8Array" ? names.slice((value as Uint8Array).length) : names;
}

/**
 * Wraps a value as a State, and computes its fingerprint. That covers everything that a model can observe, including
 * key order and object identity. `before` is the preceding state. Throws ModelError if the value cannot be copied.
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
    // An accessor that does not use `this` must use closure variables, which all copies of the state would share.
    if (accessor !== undefined && !/\bthis\b/.test(`${accessor}`))
      refuse(`the accessor ${String(name)}, which does not use this`);
    add(name);
    // Skip methods with symbol keys, such as Symbol.iterator, because they are not data.
    if (typeof name !== "symbol" || typeof value !== "function") add(value);
  };
  add(root);
  return { value: root, fingerprint: `${low | 0} ${high} ${bytes}`, bytes, isIrregular, calls };
}

export function refuse(what: string): never {
  throw new ModelError("model", `its state holds ${what}. Use objects, arrays, maps, sets and simple values.`);
}

/** Calls `visit` for a value and for every nested value and key, each with the name of the field that contains it. */
export function walk(value: PlainJson, visit: (part: PlainJson, field: string) => void, field = ""): void {
  visit(value, field);
  if (Array.isArray(value)) for (const each of value) walk(each, visit, field);
  else if (isObject(value))
    for (const [name, each] of Object.entries(value)) {
      visit(name, `${field} key`);
      walk(each, visit, name);
    }
}

/**
 * Measures how much two results differ: the number of primitive values and keys, by field, that only one of them has.
 */
export function distanceOf(left: PlainJson, right: PlainJson): number {
  const counts = new Map<string, number>();
  const counter = (sign: number) => (part: PlainJson, field: string) =>
    isObject(part) || counts.set(`${field} ${part}`, (counts.get(`${field} ${part}`) ?? 0) + sign);
  walk(left, counter(1));
  walk(right, counter(-1));
  return [...counts.values()].reduce((sum, count) => sum + Math.abs(count), 0);
}
