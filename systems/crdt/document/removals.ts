/**
 * Remembers which updates have removed which dots of one list, set or map, so that a partial state need not name all
 * dots that were ever removed. A state records only that a dot is gone, and not when it went.
 *
 * The records may name too many dots, also live ones and those of an erased value. A partial state takes from them only
 * the dots that its own state has removed. They are not saved, because Seedbed 0.12.0 could not read such a save.
 */
import type { Actor, Clock } from "../causal/clock.ts";
import { DotContext } from "../causal/dot-context.ts";
import { type DotRange, rangesOf } from "../lists/origin-run.ts";

/** The dots of one actor's consecutive updates, up to the update `sequence`. `weight` counts their original ranges. */
type Batch = { readonly sequence: number; readonly weight: number; readonly ranges: readonly DotRange[] };

/**
 * A peer that has only part of a batch is sent all of it. So batches are joined only up to this share of the weight of
 * the later ones, which that peer lacks anyway. Their number then grows only logarithmically.
 */
const BATCH_SHARE = 0.25;
/** An actor's batches are joined whenever their number reaches a multiple of this. */
const JOINED_EVERY = 64;

export class Removals {
  /** The updates that have changed the value before the records began. */
  readonly #earlier: Clock;
  // Invariant: each actor's batches are in ascending order of `sequence`.
  readonly #batches: Map<Actor, Batch[]> = new Map();

  constructor(earlier: Clock) {
    this.#earlier = earlier;
  }

  /** Records the dots that the actor's updates up to `sequence` have removed. */
  add(actor: Actor, sequence: number, ranges: readonly DotRange[]): void {
    const batch = { sequence, weight: ranges.length, ranges };
    const batches = this.#batches.get(actor);
    if (batches === undefined) this.#batches.set(actor, [batch]);
    else if (batches.push(batch) % JOINED_EVERY === 0) this.#batches.set(actor, thinned(batches));
  }

  /** Returns the records of the updates that `version` lacks, or null if some of those updates were not recorded. */
  since(version: Clock): Removals | null {
    if (!version.covers(this.#earlier)) return null;
    const news = new Removals(version);
    for (const [actor, batches] of this.#batches) {
      const have = version.get(actor);
      const first = batches.findLastIndex(({ sequence }) => sequence <= have) + 1;
      if (first < batches.length) news.#batches.set(actor, batches.slice(first));
    }
    return news;
  }

  /** Returns those recorded dots that are also in `dots`. */
  among(dots: DotContext): DotContext {
    const recorded = unionOf([...this.#batches.values()].flat());
    return recorded.without(recorded.without(dots));
  }
}

function unionOf(batches: readonly Batch[]): DotContext {
  const dots = new DotContext();
  // The batches of a merged state share one array among all their actors.
  for (const ranges of new Set(batches.map((batch) => batch.ranges)))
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
    if (start === end - 1) kept.push(last);
    else kept.push({ sequence: last.sequence, weight, ranges: rangesOf(unionOf(batches.slice(start, end))) });
    laterWeight += weight;
    end = start;
  }
  return kept.reverse();
}
