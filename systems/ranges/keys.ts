/**
 * Keys and spans. The first byte of a key in the sorted map is the prefix of the service that owns it. A service sees
 * its keys without that byte; descriptors, records and administrative requests have whole keys.
 */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import { bytesUpTo, nullable, type Shape, struct } from "../kit/shape.ts";

/** The keys from `start` up to, but without, `end`. Null: no upper bound. */
export type Span = { readonly start: Bytes; readonly end: Bytes | null };

/** The prefixes of the services in this package. Others may take any up to 254. */
export const PREFIXES = { metadata: 0, kv: 1, objects: 2, logs: 3, transactions: 4 } as const;

/** Of a service's key. */
export const KEY_BYTES_MAX = 2_048;
export const KEY: Shape<Bytes> = bytesUpTo(KEY_BYTES_MAX);
export const WHOLE_KEY: Shape<Bytes> = bytesUpTo(KEY_BYTES_MAX + 1);
/** Its bounds may be one byte longer than a key, as the end of `spanOf(key)` is. */
export const SPAN: Shape<Span> = struct<Span>({ start: WHOLE_KEY, end: nullable(WHOLE_KEY) });

export function wholeKey(prefix: number, key: Bytes): Bytes {
  return String.fromCharCode(prefix) + key;
}

/** The span that holds only this key. */
export function spanOf(key: Bytes): Span {
  return { start: key, end: `${key}\0` };
}

export function contains({ start, end }: Span, key: Bytes): boolean {
  return start <= key && (end === null || key < end);
}

export function covers(outer: Span, inner: Span): boolean {
  return outer.start <= inner.start && (outer.end === null || (inner.end !== null && inner.end <= outer.end));
}

export function overlaps(a: Span, b: Span): boolean {
  return (b.end === null || a.start < b.end) && (a.end === null || b.start < a.end);
}

/** The keys that are in both. */
export function intersection(a: Span, b: Span): Span {
  const end = a.end === null || (b.end !== null && b.end < a.end) ? b.end : a.end;
  return { start: compareBytes(a.start, b.start) > 0 ? a.start : b.start, end };
}

/** The smallest span that covers all of these, which must be at least one. */
export function hullOf(spans: readonly Span[]): Span {
  let { start, end } = spans[0]!;
  for (const span of spans) {
    if (span.start < start) start = span.start;
    if (end !== null && (span.end === null || span.end > end)) end = span.end;
  }
  return { start, end };
}

/** The greatest key of at most `lengthMax` bytes below a key that is not empty. It routes a backward scan. */
export function keyBefore(key: Bytes, lengthMax: number = KEY_BYTES_MAX): Bytes {
  if (key.length > lengthMax) return key.slice(0, lengthMax);
  const last = key.charCodeAt(key.length - 1);
  const stem = key.slice(0, -1);
  return last === 0 ? stem : (stem + String.fromCharCode(last - 1)).padEnd(lengthMax, "\xff");
}

/** A service's span in whole keys. */
export function wholeSpan(prefix: number, { start, end }: Span): Span {
  return { start: wholeKey(prefix, start), end: end === null ? wholeKey(prefix + 1, "") : wholeKey(prefix, end) };
}

/** The part of a span of whole keys that a service owns, in its keys. The span must hold some of them. */
export function serviceSpan(prefix: number, { start, end }: Span): Span {
  return {
    start: start.charCodeAt(0) === prefix ? start.slice(1) : "",
    end: end?.charCodeAt(0) === prefix ? end.slice(1) : null,
  };
}
