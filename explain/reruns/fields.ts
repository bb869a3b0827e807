/** Flattens the value of an observation into named strings, which can be compared and printed. */
import { withEnds } from "../../sim/short-text.ts";

/**
 * An observation's fields as strings, by name. A nested object's fields are named `outer.inner`. A list is one field.
 */
export type Fields = { readonly [name: string]: string };

const DEPTH_MAX = 6;
const ITEMS_MAX = 12;
const FIELDS_MAX = 48;
const TEXT_MAX = 200;

/**
 * Returns the fields of `value` as strings. They are a snapshot, because the system may later mutate what it reported.
 * Functions, bytes and class instances are omitted.
 */
export function fieldsOf(value: unknown): Fields {
  const fields = new Map<string, string>();
  const add = (name: string, each: unknown, depth: number): void => {
    const entries =
      each instanceof Map && each.size > 0 ? [...each] : isPlainObject(each) ? Object.entries(each) : null;
    if (entries !== null && depth < 3) {
      for (const [key, inner] of entries) add(pathOf(name, `${key}`), inner, depth + 1);
      return;
    }
    const text = textOf(each, depth);
    if (text !== null && fields.size < FIELDS_MAX) fields.set(name === "" ? "value" : name, withEnds(text, TEXT_MAX));
  };
  if (value !== null) add("", value, 0);
  return Object.fromEntries(fields);
}

function pathOf(outer: string, key: string): string {
  if (outer === "") return key;
  return /[.[]/.test(key) ? `${outer}[${JSON.stringify(key)}]` : `${outer}.${key}`;
}

/** Splits a path such as `log[2].term` into `log`, `[2]` and `.term`. */
export function partsOf(path: string): string[] {
  return path.match(/\["(?:[^"\\]|\\.)*"\]|[.[]?[^.[]+|./g) ?? [];
}

function textOf(value: unknown, depth: number): string | null {
  if (value === undefined || typeof value === "function" || typeof value === "symbol") return null;
  if (value === null || typeof value !== "object") return String(value);
  if (depth >= DEPTH_MAX) return "…";
  if (Array.isArray(value) || value instanceof Set) {
    const items = Array.isArray(value) ? value : [...value];
    const shown = items.slice(-ITEMS_MAX).map((item) => textOf(item, depth + 1) ?? "…");
    return `[${[...(items.length > ITEMS_MAX ? [`…${items.length - ITEMS_MAX}`] : []), ...shown].join(" ")}]`;
  }
  const entries = value instanceof Map ? [...value] : isPlainObject(value) ? Object.entries(value) : null;
  if (entries === null) return null;
  const shown = entries.slice(0, ITEMS_MAX).flatMap(([key, inner]) => {
    // Omit null, empty and false fields of a nested object, which would crowd out the informative ones.
    const text = inner === null || inner === "" || inner === false ? null : textOf(inner, depth + 1);
    return text === null ? [] : [`${textOf(key, depth + 1)}:${text}`];
  });
  return `{${shown.join(" ")}}`;
}

function isPlainObject(value: unknown): value is object {
  if (typeof value !== "object" || value === null) return false;
  // A guest's objects come from another realm, with another Object.prototype.
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
