/** Finds the positions of list elements from their dots. Patches, cursors and undo all use this. */
import type { ContentKind } from "./content.ts";
import type { DotRange } from "./origin-run.ts";
import type { IndexedRun, RunIndex } from "./run-index.ts";
import type { RunTree, TreeRun } from "./run-tree.ts";

/**
 * Adjacent list elements with consecutive dots, and their position. If they were deleted, `content` is null and
 * `position` is that of the next visible element.
 */
export type Span<C> = DotRange & { readonly position: number; readonly content: C | null };

/**
 * The internals of a list that `spansIn` needs. `actor` is the list's number for the range's actor, or undefined if the
 * list does not know that actor.
 */
type Parts<C, R extends IndexedRun & TreeRun<R>> = {
  readonly kind: ContentKind<C>;
  readonly tree: RunTree<R>;
  readonly index: RunIndex<R>;
  readonly actor: number | undefined;
};

/**
 * Returns the positions and content of the list's elements in a range of dots, in dot order. Dots that the list does
 * not hold are skipped. Without `needsPosition`, a span that is the only one gets the position 0, which saves a search.
 */
export function spansIn<C, R extends IndexedRun & TreeRun<R> & { readonly content: C | null }>(
  { kind, tree, index, actor }: Parts<C, R>,
  range: DotRange,
  needsPosition: boolean = true,
): Span<C>[] {
  if (actor === undefined) return [];
  const end = range.counter + range.length;
  return index.overlapping(actor, range.counter, end - 1).map((run, _i, runs) => {
    const from = Math.max(0, range.counter - run.counter);
    const to = Math.min(run.length, end - run.counter);
    return {
      actor: range.actor,
      counter: run.counter + from,
      length: to - from,
      position: needsPosition || runs.length > 1 ? tree.positionOf(run) + (run.isLive ? from : 0) : 0,
      content: run.content === null ? null : kind.slice(run.content, from, to),
    };
  });
}
