/** Converts keys and spans to the values that tla/specs/ranges/Keys.tla uses. */
import type { SpanRecord } from "../../checkers/ranges/record.ts";
import { arrayOfBytes, type Bytes } from "../../systems/kit/byte-string.ts";

export type KeyValue = readonly number[];
export type SpanValue = { readonly start: KeyValue; readonly end: KeyValue };

/** The value `Last` of Keys.tla, which sorts after every key. */
const LAST: KeyValue = [256];

/** Converts a key to a TLA+ sequence of bytes. Null means the end of the key space. */
export function keyValue(key: Bytes | null): KeyValue {
  return key === null ? LAST : [...arrayOfBytes(key)];
}

export function spanValue({ start, end }: SpanRecord): SpanValue {
  return { start: keyValue(start), end: keyValue(end) };
}
