/** Limits the bytes that anti-entropy sends at once, so that a neighbour's socket buffer does not overflow. */
import type { Knob } from "../../kit/knob.ts";
import { WHOLE_BYTES_MAX } from "../../kit/large-datagrams.ts";
import { sizeOfText } from "../../kit/sizes.ts";
import type { KvEntry } from "./entry.ts";
import type { KeyClock } from "./message.ts";

/** Maximum size of a page of keys, and of a datagram with several values. A single key or value may exceed it. */
export const DATAGRAM_BYTES_MAX: Knob = { value: 16_384 };
/** The size of a burst: one response to a request for values stops once it has reached this many bytes. */
export const BURST_BYTES: Knob = { value: 65_536 };
/**
 * The number of bytes that a large value counts towards `BURST_BYTES`, whatever its real size. Such a value is sent in
 * acknowledged fragments, so it cannot overflow the receiver's buffer. But the socket queues only 16 such values, so
 * this is a sixteenth of a burst.
 */
const PIECED_VALUE_BYTES = 4_096;
/** Maximum size of an encoded counter of a key's clock. */
const COUNTER_BYTES_MAX = 8;

/** Removes the entries for the next page from the end of `entries`. Returns their keys and clocks, last entry first. */
export function takePage(entries: KvEntry[], keysMax: number): KeyClock[] {
  const page: KeyClock[] = [];
  let bytes = 0;
  while (entries.length > 0 && page.length < keysMax) {
    const { key, clock } = entries.at(-1)!;
    bytes += sizeOfText(key) + 1;
    // Count each actor's name for every key. This overestimates the size, because a page encodes each name only once.
    for (const { actor } of clock.entries) bytes += 2 + sizeOfText(actor) + COUNTER_BYTES_MAX;
    if (bytes > DATAGRAM_BYTES_MAX.value && page.length > 0) break;
    page.push({ key, clock });
    entries.pop();
  }
  return page;
}

/**
 * Takes the encoded entries up to about `BURST_BYTES` in total, and groups them into datagrams. Each entry gets its own
 * datagram, unless `isPacked`.
 */
export function burstOf(entries: readonly KvEntry[], isPacked: boolean): Uint8Array[][] {
  const datagrams: Uint8Array[][] = [];
  let [burstBytes, freeBytes] = [0, 0];
  for (const { bytes } of entries) {
    if (burstBytes >= BURST_BYTES.value) break;
    burstBytes += bytes.length > WHOLE_BYTES_MAX ? PIECED_VALUE_BYTES : bytes.length;
    if (!isPacked || bytes.length > freeBytes) {
      datagrams.push([]);
      freeBytes = DATAGRAM_BYTES_MAX.value;
    }
    datagrams.at(-1)!.push(bytes);
    freeBytes -= bytes.length;
  }
  return datagrams;
}
