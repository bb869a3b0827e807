/**
 * Starts and completes the splits and merges of a range, on its leader.
 *
 * The right range drives a merge. It freezes for one generation of its left neighbour, and offers its state to the
 * range that owns the preceding key. That range merges if it is still at that generation. At a later generation it
 * never will, and the merge has already happened exactly if the frozen range is no longer its right neighbour.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { DATA_START, METADATA_RANGE, RANGE_ID_MAX } from "./descriptor.ts";
import { RangesError, RetryError } from "./errors.ts";
import { contains, KEY_BYTES_MAX, keyBefore, wholeKey } from "./keys.ts";
import type { Leaseholder } from "./leaseholder.ts";
import type { Load } from "./load.ts";
import { CONTROL, METADATA } from "./protocols.ts";
import { type RangeState, underWayOf } from "./state.ts";
import { canFreeze, canMerge } from "./steps.ts";

export class Reshaping {
  readonly #holder: Leaseholder;
  /**
   * The range's size when the last search for a split key failed. The search is not repeated until the size changes.
   */
  #indivisibleBytes = 0;

  constructor(holder: Leaseholder) {
    this.#holder = holder;
  }

  /** Starts a split or a merge if the range's size or load requires it. */
  tick(load: Load): void {
    const holder = this.#holder;
    const { host, limits } = holder.context;
    const { descriptor, rows } = holder.state;
    const isWindowOver = load.advance(host.clock.monotonicUs());
    if (descriptor.id === METADATA_RANGE || underWayOf(holder.state) !== null) return;
    if (rows.bytes > limits.splitBytes && rows.bytes !== this.#indivisibleBytes)
      holder.job("reshape", async () => this.#splitAt(this.#middleKey(), "ranges.split-by-size"));
    else if (load.isHot) {
      const key = load.splitKey((sampled) => this.boundaryOf(sampled));
      holder.job("reshape", () => this.#splitAt(key, "ranges.split-by-load"));
    } else if (isWindowOver && load.isQuiet && rows.bytes < limits.mergeBytes)
      holder.job("reshape", () => this.merge(true));
  }

  /**
   * Returns the key at which to split in order to start a range at `key`. It is earlier than `key` if the service keeps
   * a group of rows together.
   */
  boundaryOf(key: Bytes): Bytes {
    const service = this.#holder.context.services.get(key.charCodeAt(0));
    const own = key.slice(1);
    const boundary = service?.boundaryOf?.(own) ?? own;
    return service === undefined ? key : wholeKey(service.prefix, boundary.slice(0, KEY_BYTES_MAX));
  }

  /** Splits the range at `key`. Resolves to true if the split took effect. */
  async split(key: Bytes): Promise<boolean> {
    const { context, state } = this.#holder;
    const isPossible = (): boolean =>
      !this.#holder.dispatcher?.latches.holdCount &&
      underWayOf(state) === null &&
      key > state.descriptor.start &&
      contains(state.descriptor, key);
    if (state.descriptor.id === METADATA_RANGE || !isPossible()) return false;
    const { response } = await context.router.send(METADATA, "", { kind: "allocate" });
    if (response.kind !== "id" || response.id > RANGE_ID_MAX || !isPossible()) return false;
    const closing = this.#holder.closeWith({ kind: "split", key, right: response.id });
    if (closing === null) return false;
    context.servedSpans.noteSplit(state, key, response.id);
    context.host.mark("ranges.split-proposed");
    return closing;
  }

  /**
   * Starts a merge into the left neighbour by freezing this range, and resolves to true if it froze. With `isIfSmall`,
   * it proceeds only if the ranges are small together and the neighbour has little load.
   */
  async merge(isIfSmall: boolean): Promise<boolean> {
    const { context, state } = this.#holder;
    if (state.descriptor.start <= DATA_START || !canFreeze(state)) return false;
    const { response: left } = await context.router.send(CONTROL, this.#keyOnLeft(), { kind: "describe" });
    if (left.kind !== "description" || left.descriptor.end !== state.descriptor.start || !canFreeze(state))
      return false;
    if (isIfSmall && !(left.isQuiet && left.bytes + state.rows.bytes < context.limits.mergeBytes)) return false;
    const { id, generation } = left.descriptor;
    const closing = this.#holder.closeWith({ kind: "freeze", left: id, leftGeneration: generation });
    if (closing === null) return false;
    context.host.mark(isIfSmall ? "ranges.freeze-when-small" : "ranges.freeze-on-request");
    return closing;
  }

  /**
   * Offers the frozen range to its left neighbour. Resolves to true if it was merged. If the neighbour refuses, it
   * unfreezes the range.
   */
  async finishMerge(): Promise<boolean> {
    const { context, state } = this.#holder;
    const offer = { kind: "absorb", state: context.codec.encode(state) } as const;
    const { response } = await context.router.send(CONTROL, this.#keyOnLeft(), offer);
    if (response.kind !== "verdict") return false;
    if (response.verdict === "yes") return true;
    if (await this.#holder.commit({ kind: "thaw" })) context.host.mark("ranges.thawed");
    this.#holder.advance();
    return false;
  }

  /**
   * Handles a frozen right neighbour's offer to merge. Resolves to true if the merge has happened, and to false if it
   * never will. Throws RetryError if that is still undecided.
   */
  async absorb(bytes: Uint8Array): Promise<boolean> {
    const { context, state } = this.#holder;
    const right = this.#offered(bytes);
    if (state.descriptor.generation > (right.freeze?.leftGeneration ?? Infinity))
      return state.next !== right.descriptor.id;
    const closing = canMerge(state, right) ? this.#holder.closeWith({ kind: "merge", right: bytes }) : null;
    if (closing !== null) {
      context.servedSpans.noteMerge(state, right);
      context.host.mark("ranges.merge-proposed");
    }
    if (!(await closing)) throw new RetryError("The merge is not decided.");
    context.host.mark("ranges.merged");
    return true;
  }

  #offered(bytes: Uint8Array): RangeState {
    try {
      return this.#holder.context.codec.decode(bytes);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      throw new RangesError("invalid", `The offered state is malformed: ${error.message}`);
    }
  }

  #keyOnLeft(): Bytes {
    return keyBefore(this.#holder.state.descriptor.start, KEY_BYTES_MAX + 1);
  }

  async #splitAt(key: Bytes | null, mark: string): Promise<void> {
    if (key !== null && (await this.split(key))) this.#holder.context.host.mark(mark);
  }

  /**
   * Returns the valid split key that comes closest to halving the range's bytes, or null if no key leaves rows on both
   * sides.
   */
  #middleKey(): Bytes | null {
    const { items, bytes } = this.#holder.state.rows;
    let best: Bytes | null = null;
    let bestDistance = Infinity;
    let before = 0;
    for (let i = 1; i < items.length; i++) {
      before += items[i - 1]!.bytes;
      const distance = Math.abs(bytes - 2 * before);
      if (distance >= bestDistance) break;
      const boundary = this.boundaryOf(items[i]!.key);
      if (boundary <= items[i - 1]!.key) continue;
      best = boundary;
      bestDistance = distance;
    }
    if (best === null) this.#indivisibleBytes = bytes;
    return best;
  }
}
