/** Finds the elements that a merge inserts into a Fugue or RGA list, or deletes from it, without visiting the others. */
import type { Actor } from "../causal/clock.ts";
import type { OriginList } from "./origin-list.ts";
import type { DotRange } from "./origin-run.ts";

/** Returns the dots of the elements that `list` has gained. `countBefore` gives each actor's earlier element count. */
export function arrivedIn<C>(list: OriginList<C>, countBefore: (actor: Actor, number: number) => number): DotRange[] {
  const ranges: DotRange[] = [];
  for (const [number, actor] of list.actors().entries()) {
    const before = countBefore(actor, number);
    const length = list.countOf(actor) - before;
    if (length > 0) ranges.push({ actor, counter: before + 1, length });
  }
  return ranges;
}

/** Returns the ranges of dots that `other` has deleted, except for ranges that `list` has already deleted in full. */
export function deletedOnlyIn<C>(other: OriginList<C>, list: OriginList<C>): DotRange[] {
  const ranges: DotRange[] = [];
  other.deleted.forEachRange((actor, low, high) => {
    if (!list.deleted.hasRange(actor, low, high)) ranges.push({ actor, counter: low, length: high - low + 1 });
  });
  return ranges;
}
