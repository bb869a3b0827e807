/**
 * The records of the log. Integers are big-endian. Every record begins with:
 *
 *     u32 CRC-32 of the rest, seeded with the record's address   u32 length   u8 kind   u32 page
 *
 * A delta (PUT, REMOVE) continues with the u48 address and u32 length of the page's previous record, and an entry: u16
 * key length, key, value. IDS continues with a u48. page.ts describes BASE. The other kinds have no body.
 */
import { getU48, setU48 } from "../storage/u48.ts";
import { getU32, setU32 } from "../kit/bytes.ts";
import type { Context } from "./context.ts";

export const BASE = 1;
export const PUT = 2;
export const REMOVE = 3;
/** Record kinds: the page's right sibling has gained (LINKED) or lacks (UNLINKED) its entry in the level above. */
export const LINKED = 4;
export const UNLINKED = 5;
export const FREE = 6;
/** Record kind that reserves generated ids: all ids below the record's u48 may have been returned to callers. */
export const IDS = 7;
/** Record kind that marks the end of the bytes that one sync covers. */
export const SEAL = 8;
/** A flag in the kind byte, set on every record of an atomic group except the last. */
const CONTINUES = 0x80;

export const HEADER_BYTES = 13;
const LENGTH_AT = 4;
const KIND_AT = 8;
const PAGE_AT = 9;
const PREVIOUS_LENGTH_AT = 19;
export const ENTRY_AT = 23;
export const KEY_AT = 25;

export function getU16(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 8) | bytes[at + 1]!;
}

export function setU16(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 8;
  bytes[at + 1] = value;
}

export function newRecord(context: Context, kind: number, page: number, length: number = HEADER_BYTES): Uint8Array {
  const record = context.scratch.allocate(length);
  setU32(record, LENGTH_AT, length);
  record[KIND_AT] = kind;
  setPage(record, page);
  return record;
}

/** Creates a PUT delta record, or a REMOVE record if `value` is null. */
export function newDelta(context: Context, page: number, key: Uint8Array, value: Uint8Array | null): Uint8Array {
  const record = newRecord(context, value === null ? REMOVE : PUT, page, KEY_AT + key.length + (value?.length ?? 0));
  setU16(record, ENTRY_AT, key.length);
  record.set(key, KEY_AT);
  if (value !== null) record.set(value, KEY_AT + key.length);
  return record;
}

export function lengthAt(bytes: Uint8Array, at: number): number {
  return getU32(bytes, at + LENGTH_AT);
}

export function kindOf(record: Uint8Array): number {
  return record[KIND_AT]! & ~CONTINUES;
}

export function isDelta(record: Uint8Array): boolean {
  const kind = kindOf(record);
  return kind === PUT || kind === REMOVE;
}

export function endsGroup(record: Uint8Array): boolean {
  return (record[KIND_AT]! & CONTINUES) === 0;
}

export function pageOf(record: Uint8Array): number {
  return getU32(record, PAGE_AT);
}

export function setPage(record: Uint8Array, page: number): void {
  setU32(record, PAGE_AT, page);
}

export function previousAddressOf(delta: Uint8Array): number {
  return getU48(delta, HEADER_BYTES);
}

export function previousLengthOf(delta: Uint8Array): number {
  return getU32(delta, PREVIOUS_LENGTH_AT);
}

export function setPrevious(delta: Uint8Array, address: number, length: number): void {
  setU48(delta, HEADER_BYTES, address);
  setU32(delta, PREVIOUS_LENGTH_AT, length);
}

export function keyEndOf(delta: Uint8Array): number {
  return KEY_AT + getU16(delta, ENTRY_AT);
}

export function keyOf(delta: Uint8Array): Uint8Array {
  return delta.subarray(KEY_AT, keyEndOf(delta));
}

export function newValueOf(delta: Uint8Array): Uint8Array {
  return delta.subarray(keyEndOf(delta));
}

/** Sets a record's end-of-group flag and its checksum, which is seeded with the record's log address. */
export function finish(context: Context, record: Uint8Array, address: number, isLast: boolean): void {
  record[KIND_AT] = kindOf(record) | (isLast ? 0 : CONTINUES);
  setU32(record, 0, context.checksum(record, address >>> 0));
}

/** Whether these bytes are a whole record that was written at this address. */
export function isIntact(context: Context, record: Uint8Array, address: number): boolean {
  return record.length >= HEADER_BYTES && getU32(record, 0) === context.checksum(record, address >>> 0);
}
