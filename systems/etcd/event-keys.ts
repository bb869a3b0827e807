/** The keys under which the engine stores events: "e", the main revision (8 bytes) and the sub-revision (4 bytes). */
import { crc32 } from "../kit/checksum.ts";
import type { EngineEntry } from "../storage/engine.ts";
import { arrayOfBytes, type Bytes } from "./bytes.ts";
import type { Revision } from "./key-index.ts";

export const EVENTS: Bytes = "e";
const MAIN_END = 9;

export const EVENT_KEYS: { readonly from: Bytes; readonly to: Bytes } = { from: EVENTS, to: `${EVENTS}\xff` };

export function isEventKey(key: Bytes): boolean {
  return key[0] === EVENTS;
}

export function isSameRevision(a: Bytes, b: Bytes): boolean {
  return a.startsWith(b.slice(0, MAIN_END));
}

/** Returns the engine key of the event at a revision. These keys sort in revision order. */
export function eventKey({ main, sub }: Revision): Bytes {
  const high = Math.floor(main / 0x1_0000_0000);
  // Build the key in one call, because V8 must copy a concatenated string before it can compare it or look it up.
  // biome-ignore format: a word in each line
  return String.fromCharCode(
    EVENTS.charCodeAt(0),
    high >>> 24, (high >>> 16) & 255, (high >>> 8) & 255, high & 255,
    main >>> 24, (main >>> 16) & 255, (main >>> 8) & 255, main & 255,
    sub >>> 24, (sub >>> 16) & 255, (sub >>> 8) & 255, sub & 255,
  );
}

export function revisionOf(key: Bytes): Revision {
  return { main: numberIn(key, EVENTS.length, MAIN_END), sub: numberIn(key, MAIN_END, key.length) };
}

function numberIn(key: Bytes, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) value = value * 256 + key.charCodeAt(at);
  return value;
}

/** Extends a running CRC-32 of events with one more entry. */
export function hashEntry(hash: number, { key, value }: EngineEntry): number {
  return crc32(value, crc32(arrayOfBytes(key), hash));
}
