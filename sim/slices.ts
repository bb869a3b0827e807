/**
 * Numbers random draws within slices of time. Normally the n-th message of a link gets the n-th outcome, so removing
 * one message shifts all later ones. Here the count restarts in each slice, so removing something from a run disturbs
 * only the draws of its own slice. No two draws share a number, so they remain independent.
 */
import { type Consumer, PURPOSE } from "./kernel.ts";

/**
 * Length of a time slice. It is longer than the delay that one operation causes to others, and shorter than a
 * protocol's timeouts.
 */
const SLICE_US = 50_000;
const DRAWS_PER_SLICE_MAX = 4_294_967_296;

export function sliceAt(timeUs: number): number {
  return Math.floor(timeUs / SLICE_US);
}

/**
 * True if draws with this purpose are numbered by a counter, as those for packets and disk latencies are. The ordinals
 * of other draws are identifiers, and are not renumbered.
 */
function isCounted(purpose: number): boolean {
  const isOfPacket = purpose >= PURPOSE.netLoss && purpose <= PURPOSE.netFate;
  return isOfPacket || purpose === PURPOSE.diskLatency || purpose === PURPOSE.diskLatencyTail;
}

export class SlicedOrdinals {
  #slice = 0;
  /** For each consumer, the ordinal of its first draw in the current time slice. */
  readonly #firsts: Map<Consumer, number> = new Map();

  /**
   * Returns the number that keys a draw instead of `ordinal`. It combines the time slice with the draw's position in
   * that slice.
   */
  of(timeUs: number, consumer: Consumer, ordinal: number, purpose: number): number {
    if (!isCounted(purpose)) return ordinal;
    const slice = sliceAt(timeUs);
    if (slice !== this.#slice) this.#firsts.clear();
    this.#slice = slice;
    const first = this.#firsts.get(consumer) ?? ordinal;
    this.#firsts.set(consumer, first);
    return slice * DRAWS_PER_SLICE_MAX + ((ordinal - first) >>> 0);
  }
}
