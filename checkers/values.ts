/**
 * Compares the values of histories, and converts them to keys that are equal exactly when the values are.
 *
 * The order of an object's fields is ignored. The readers have already made sets and numbers canonical
 * (formats/nested-values.ts).
 */
import type { PlainJson } from "./history.ts";

/** Returns a Map key that is equal for equal values. It is cheap for numbers and strings. */
export function keyOfValue(value: PlainJson): string | number {
  if (typeof value === "number") return value;
  if (typeof value === "string") return `"${value}`;
  return canonicalText(value);
}

export function isSameValue(left: PlainJson, right: PlainJson): boolean {
  if (left === right || (Number.isNaN(left) && Number.isNaN(right))) return true;
  if (typeof left !== "object" || typeof right !== "object" || left === null || right === null) return false;
  return canonicalText(left) === canonicalText(right);
}

/** Serializes a value as JSON with each object's fields sorted by name, so that equal values have equal text. */
export function canonicalText(value: PlainJson): string {
  if (typeof value === "number") return Number.isFinite(value) ? JSON.stringify(value) : String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonicalText).join(",")}]`;
  const fields = value as { readonly [key: string]: PlainJson };
  const names = Object.keys(fields).sort(compareText);
  return `{${names.map((name) => `${JSON.stringify(name)}:${canonicalText(fields[name]!)}`).join(",")}}`;
}

/**
 * Compares strings by code point, with a prefix first. This is the order of their UTF-8 bytes, which does not depend on
 * the locale.
 */
export function compareText(left: string, right: string): number {
  const length = Math.min(left.length, right.length);
  for (let i = 0; i < length; i++) {
    const x = left.charCodeAt(i);
    const y = right.charCodeAt(i);
    if (x !== y) return codePointRank(x) - codePointRank(y);
  }
  return left.length - right.length;
}

/**
 * Ranks a UTF-16 code unit in code-point order. Surrogates encode code points above 0xffff, so they must rank above
 * 0xe000 to 0xffff.
 */
function codePointRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}

/** Counts how often each item occurs. The keys are in order of first occurrence. */
export function countsOf<T>(items: readonly T[]): Map<T, number> {
  const counts = new Map<T, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}
