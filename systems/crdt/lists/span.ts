/** Where the elements with certain dots are in a list. Patches, cursors and undo turn dots into positions with it. */
import type { ContentKind } from "./content.ts";
import type { DotRange } from "./origin-run.ts";
import type { IndexedRun, RunIndex } from "./run-index.ts";
import type { RunTree, TreeRun } from "./run-tree.ts";

/** Adjacent elements with consecutive dots. Deleted ones have no content, and the position of the next visible one. */
export type Span<C> = DotRange & { readonly position: number; readonly content: C | null };

/** The parts of a list in which its spans are found. `actor` is the number of the range's actor, if it has one. */
type Parts<C, R extends IndexedRun & TreeRun<R>> = {
  readonly kind: ContentKind<C>;
  readonly tree: RunTree<R>;
  readonly index: RunIndex<R>;
  readonly actor: number | undefined;
};

/** Returns the spans of the range that the list holds, in the order of their dots. */
export function spansIn<C, R extends IndexedRun & TreeRun<R> & { readonly content: C | null }>(
  { kind, tree, index, actor }: Parts<C, R>,
  range: DotRange,
): Span<C>[] {
  if (actor === undefined) return [];
  const end = range.counter + range.length;
  return index.overlapping(actor, range.counter, end - 1).map((run) => {
    const from = Math.max(0, range.counter - run.counter);
    const to = Math.min(run.length, end - run.counter);
    return {
      actor: range.actor,
      counter: run.counter + from,
      length: to - from,
      position: tree.positionOf(run) + (run.isLive ? from : 0),
      content: run.content === null ? null : kind.slice(run.content, from, to),
    };
  });
}
