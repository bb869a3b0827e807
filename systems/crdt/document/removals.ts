/**
 * Remembers which updates have removed which dots of one list, set or map, so that a partial state need not name all
 * dots that were ever removed. A state records only that a dot is gone, and not when it went.
 *
 * The records may name too many dots, also live ones and those of an erased value. A partial state takes from them only
 * the dots that its own state has removed. They are not saved, because Seedbed 0.12.0 could not read such a save.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Actor, Clock } from "../causal/clock.ts";
import { DotContext } from "../causal/dot-context.ts";
import { type DotRange, rangesOf } from "../lists/origin-run.ts";

/** The dots of one actor's consecutive updates, up to the update `sequence`. */
type Batch = {
  readonly sequence: number;
  /** The number of ranges that those updates have recorded. */
  readonly weight: number;
  readonly ranges: readonly DotRange[];
  /** The number of ranges in the largest part of this batch in which adjacent ranges were combined. */
  readonly compact: number;
};

/**
 * A peer that has only part of a batch is sent all of it. So batches are joined only up to this share of the weight of
 * the later ones, which that peer lacks anyway. Their number then grows only logarithmically.
 */
const BATCH_SHARE = 0.25;
/** An actor's batches are joined whenever their number reaches a multiple of this. */
export const JOINED_EVERY: Knob = { value: 256 };
/** Combining ranges is slow, so a batch may first grow to twice its compact size, plus this many ranges. */
export const LOOSE_RANGES: Knob = { value: 64 };

export class Removals {
  /** The updates that have changed the value before the records began. */
  readonly #earlier: Clock;
  /** The dots that those updates have removed, or null if they are not known. */
  readonly #removedEarlier: readonly DotRange[] | null;
  // Invariant: each actor's batches are in ascending order of `sequence`.
  readonly #batches: Map<Actor, Batch[]> = new Map();

  constructor(earlier: Clock, removedEarlier: readonly DotRange[] | null = null) {
    this.#earlier = earlier;
    this.#removedEarlier = removedEarlier;
  }

  /** Records the dots that the actor's updates up to `sequence` have removed. */
  add(actor: Actor, sequence: number, ranges: readonly DotRange[]): void {
    const batch = { sequence, weight: ranges.length, ranges, compact: 0 };
    const batches = this.#batches.get(actor);
    if (batches === undefined) this.#batches.set(actor, [batch]);
    else if (batches.push(batch) % JOINED_EVERY.value === 0) this.#batches.set(actor, thinned(batches));
  }

  /** Returns the records of the updates that `version` lacks, or null if some of those updates were not recorded. */
  since(version: Clock): Removals | null {
    const isRecent = version.covers(this.#earlier);
    if (!isRecent && this.#removedEarlier === null) return null;
    const news = new Removals(version, isRecent ? null : this.#removedEarlier);
    for (const [actor, batches] of this.#batches) {
      const have = version.get(actor);
      const first = batches.findLastIndex(({ sequence }) => sequence <= have) + 1;
      if (first < batches.length) news.#batches.set(actor, batches.slice(first));
    }
    return news;
  }

  /** Returns those recorded dots that are also in `dots`. */
  among(dots: DotContext): DotContext {
    // The batches of a merged state share one array among all their actors.
    const all = new Set([this.#removedEarlier ?? []]);
    for (const batches of this.#batches.values()) for (const { ranges } of batches) all.add(ranges);
    return unionOf(all).sharedWith(dots);
  }
}

/** Returns the dots of several lists of ranges. */
export function unionOf(all: Iterable<readonly DotRange[]>): DotContext {
  const dots = new DotContext();
  for (const ranges of all)
    for (const { actor, counter, length } of ranges) dots.addRange(actor, counter, counter + length - 1);
  return dots;
}

/** Joins adjacent batches as far as `BATCH_SHARE` allows. */
function thinned(batches: readonly Batch[]): Batch[] {
  const kept: Batch[] = [];
  for (let end = batches.length, laterWeight = 0; end > 0; ) {
    let start = end - 1;
    const last = batches[start]!;
    let { weight } = last;
    while (start > 0 && weight + batches[start - 1]!.weight <= BATCH_SHARE * laterWeight)
      weight += batches[--start]!.weight;
    kept.push(start === end - 1 ? last : joined(batches.slice(start, end), weight));
    laterWeight += weight;
    end = start;
  }
  return kept.reverse();
}

function joined(batches: readonly Batch[], weight: number): Batch {
  const { sequence } = batches.at(-1)!;
  const all = ([] as DotRange[]).concat(...batches.map((batch) => batch.ranges));
  const compact = Math.max(...batches.map((batch) => batch.compact));
  if (all.length <= 2 * compact + LOOSE_RANGES.value) return { sequence, weight, ranges: all, compact };
  const ranges = rangesOf(unionOf([all]));
  return { sequence, weight, ranges, compact: ranges.length };
}
