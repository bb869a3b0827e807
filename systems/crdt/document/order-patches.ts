/**
 * Computes the patches for the order of a movable list after a merge. It visits only the items that may have changed.
 */
import type { MovableList } from "../lists/movable-state.ts";
import { RunTree, type TreeNode } from "../lists/run-tree.ts";
import type { PatchWriter } from "./patch-list.ts";
import { type MovableShape, plainOf } from "./shape.ts";

type AnyMovable = MovableList<unknown>;
/** An element of the `RunTree` that tracks positions: either one moved list item, or a stretch of unmoved items. */
type Run = { length: number; isLive: boolean; leaf: TreeNode<Run> | null };
/** A changed item at its old or new `position`. `gap` is the number of unchanged items before it. */
type Placed = { readonly id: string; readonly position: number; readonly gap: number };

/** Writes the patches that remove, move and insert items. `ids` must include every removed, moved or new item. */
export function diffOrders(
  { type, inner }: MovableShape,
  { before, after }: { readonly before: AnyMovable; readonly after: AnyMovable },
  ids: ReadonlySet<string>,
  out: PatchWriter,
): void {
  const changed = [...ids].filter((id) => {
    if (!before.has(id) || !after.has(id)) return true;
    const [old, now] = [before.slotOf(id)!.dot, after.slotOf(id)!.dot];
    return old.actor !== now.actor || old.counter !== now.counter;
  });
  const left = placesOf(before, changed);
  const taken = placesOf(after, changed);
  for (const [count, { position }] of left.filter(({ id }) => !after.has(id)).entries())
    out.splice(position - count, 1, [], []);
  const isMoved = ({ id }: Placed): boolean => before.has(id) && after.has(id);
  writeMoves(left.filter(isMoved), taken.filter(isMoved), out);
  for (const { id, position } of taken)
    if (!before.has(id)) out.splice(position, 0, [plainOf(inner, type.get(after, id))], [id]);
}

/** Returns the changed items that are present in the list, in its order. */
function placesOf(list: AnyMovable, changed: readonly string[]): Placed[] {
  return changed
    .flatMap((id) => (list.has(id) ? [{ id, position: list.positionOf(id)! }] : []))
    .sort((a, b) => a.position - b.position)
    .map(({ id, position }, count) => ({ id, position, gap: position - count }));
}

/**
 * Writes the move patches that take items from their old positions (`sources`) to their new ones (`targets`). Each item
 * is moved to just after its new predecessor. All other items are already in the right relative order.
 */
function writeMoves(sources: readonly Placed[], targets: readonly Placed[], out: PatchWriter): void {
  const order = new RunTree<Run>();
  const append = (length: number): Run => {
    const run: Run = { length, isLive: true, leaf: null };
    order.insertAfter(order.last(), run);
    return run;
  };
  const items = new Map<string, Run>();
  /** Maps a number of preceding unchanged items (`gap`) to the run after which the next moved item is inserted. */
  const anchors = new Map<number, Run>();
  let end = 0;
  const isSource = new Set(sources);
  for (const placed of [...sources, ...targets].sort((a, b) => a.gap - b.gap)) {
    if (placed.gap > end) anchors.set(placed.gap, append(placed.gap - end));
    end = placed.gap;
    if (isSource.has(placed)) items.set(placed.id, append(1));
  }
  for (const { id, gap } of targets) {
    const item = items.get(id)!;
    const from = order.positionOf(item);
    order.remove(item);
    order.insertAfter(anchors.get(gap) ?? null, item);
    anchors.set(gap, item);
    out.move({ from, to: order.positionOf(item) });
  }
}
