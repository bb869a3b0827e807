/**
 * Keys and spans. The first byte of each key in the store is the prefix of the service that owns it, and a key with
 * that byte is called a whole key. A service sees its keys without the prefix. Descriptors, observations and
 * administrative requests use whole keys.
 */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import { bytesUpTo, nullable, type Shape, struct } from "../kit/shape.ts";

/** The keys from `start` up to but excluding `end`. A null `end` means no upper bound. */
export type Span = { readonly start: Bytes; readonly end: Bytes | null };

/** The key prefix bytes of the built-in services. Other services may use any free prefix up to 254. */
export const PREFIXES = { metadata: 0, kv: 1, objects: 2, logs: 3, transactions: 4 } as const;

/** Maximum length of a key, without its service's prefix byte. */
export const KEY_BYTES_MAX = 2_048;
export const KEY: Shape<Bytes> = bytesUpTo(KEY_BYTES_MAX);
export const WHOLE_KEY: Shape<Bytes> = bytesUpTo(KEY_BYTES_MAX + 1);
/** The encoding of a span. Its bounds may be one byte longer than the longest key, to fit the end of `spanOf(key)`. */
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

/** Returns the span of the keys that are in both spans. */
export function intersection(a: Span, b: Span): Span {
  const end = a.end === null || (b.end !== null && b.end < a.end) ? b.end : a.end;
  return { start: compareBytes(a.start, b.start) > 0 ? a.start : b.start, end };
}

/** Returns the smallest span that covers all the given spans. The list must not be empty. */
export function hullOf(spans: readonly Span[]): Span {
  let { start, end } = spans[0]!;
  for (const span of spans) {
    if (span.start < start) start = span.start;
    if (end !== null && (span.end === null || span.end > end)) end = span.end;
  }
  return { start, end };
}

/**
 * Returns the greatest key of at most `lengthMax` bytes that sorts before `key`, which must not be empty. Used to route
 * a request to the range that holds the keys just before `key`.
 */
export function keyBefore(key: Bytes, lengthMax: number = KEY_BYTES_MAX): Bytes {
  if (key.length > lengthMax) return key.slice(0, lengthMax);
  const last = key.charCodeAt(key.length - 1);
  const stem = key.slice(0, -1);
  return last === 0 ? stem : (stem + String.fromCharCode(last - 1)).padEnd(lengthMax, "\xff");
}

/** Converts a span of a service's keys to a span of the store's keys, by adding the service's prefix byte. */
export function wholeSpan(prefix: number, { start, end }: Span): Span {
  return { start: wholeKey(prefix, start), end: end === null ? wholeKey(prefix + 1, "") : wholeKey(prefix, end) };
}

/**
 * Returns the part of a span that belongs to one service, with the prefix byte removed. The span must overlap that
 * service's keys.
 */
export function serviceSpan(prefix: number, { start, end }: Span): Span {
  return {
    start: start.charCodeAt(0) === prefix ? start.slice(1) : "",
    end: end?.charCodeAt(0) === prefix ? end.slice(1) : null,
  };
}
