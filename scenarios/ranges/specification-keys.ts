/** Keys and spans as the values of tla/specs/ranges/Keys.tla. */
import type { SpanRecord } from "../../checkers/ranges/record.ts";
import { arrayOfBytes, type Bytes } from "../../systems/kit/byte-string.ts";

export type KeyValue = readonly number[];
export type SpanValue = { readonly start: KeyValue; readonly end: KeyValue };

/** `Last` of the module. */
const LAST: KeyValue = [256];

/** Null is the end of the key space. */
export function keyValue(key: Bytes | null): KeyValue {
  return key === null ? LAST : [...arrayOfBytes(key)];
}

export function spanValue({ start, end }: SpanRecord): SpanValue {
  return { start: keyValue(start), end: keyValue(end) };
}
