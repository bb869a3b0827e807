/** Reverts an undo step by making ordinary operations, so that any peer can receive the undo like any other edit. */
import { visibleSpans } from "../document/list-patches.ts";
import type { Place } from "../document/place.ts";
import { type Content, type CounterShape, type ListShape, type MapShape, plainOf } from "../document/shape.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { DotRange } from "../lists/origin-run.ts";
import { gCounter } from "../types/counters.ts";
import type { MvOp } from "../types/mv-store.ts";
import { cellOf, nameOf } from "./cell.ts";
import type { CellEntry, CounterEntry, Entry, KeyEntry, ListEntry, Renaming, Step } from "./step.ts";
import { isCreatedBy, liveSum } from "./step.ts";

/**
 * The result of reverting one part of a step: whether its value changed, or the reason why its type cannot be reverted.
 */
type Outcome = boolean | { readonly obstacle: string };
/**
 * The context for reverting one entry of an undo step: its `place` in the document's draft, its key `part` in the step,
 * and the list that collects renamed dots.
 */
type Site = { readonly place: Place; readonly part: string; readonly renamings: Renaming[] };

/**
 * Makes the operations that undo `step`. `isVisible` in the result is true if the document's `read()` value changed. It
 * must be called inside an update, because it throws TypeError for an irreversible edit only after changing the other
 * parts. Hidden values are reverted too, or restoring them later would bring the step's edits back.
 */
export function revert(step: Step, root: Place): { readonly isVisible: boolean; readonly renamings: Renaming[] } {
  const renamings: Renaming[] = [];
  const obstacles: { readonly place: Place; readonly obstacle: string }[] = [];
  let isVisible = false;
  // Revert the presence of map keys last, and inner keys before outer ones, because a key is removed only if its value
  // has become empty.
  const depthOf = ({ aspect, place }: Entry): number => (aspect === "key" ? place.names().length : Infinity);
  const entries = [...step].sort(([, a], [, b]) => Math.sign(depthOf(b) - depthOf(a)) || 0);
  for (const [part, entry] of entries) {
    const place = entry.place.within(root);
    const outcome = revertEntry(entry, { place, part, renamings });
    if (typeof outcome !== "boolean") obstacles.push({ place, ...outcome });
    else if (outcome && place.isShown()) isVisible = true;
  }
  // Ignore irreversible edits inside an item that this step created, because it has no earlier value. The item is
  // normally hidden now, but a peer may have kept it visible.
  const blocked = obstacles.find(({ place }) => place.isShown() && !isCreatedBy(step, place));
  if (blocked === undefined) return { isVisible, renamings };
  throw new TypeError(
    `The edit of ${JSON.stringify(blocked.place.names())} cannot be undone, because ${blocked.obstacle}. ` +
      "The document is unchanged, and the history has dropped this step. Give such edits an origin that it ignores.",
  );
}

function revertEntry(entry: Entry, site: Site): Outcome {
  if (entry.aspect === "list") return revertList(entry, site);
  if (entry.aspect === "counter") return revertCounter(entry, site);
  return entry.aspect === "key" ? revertKey(entry, site) : revertCell(entry, site);
}

function revertList({ inserted, deleted }: ListEntry, { place, part, renamings }: Site): Outcome {
  const { family, type } = place.shape as ListShape;
  if (family !== "origin") return { obstacle: `the type ${type.name} keeps no place for deleted elements` };
  // Look the state up on each use, because applying an operation can replace it by a copy.
  const list = (): OriginList<Content> => place.get();
  const own: DotRange[] = [];
  inserted.forEachRange((actor, low, high) => own.push({ actor, counter: low, length: high - low + 1 }));
  const ranges = visibleSpans(list(), own);
  if (ranges.length > 0) place.emit({ kind: "delete", ranges });
  for (const piece of deleted) {
    // A peer may have inserted between the deleted elements, so each contiguous span is reinserted directly after its
    // own tombstones.
    for (const range of list().spansOf(piece)) {
      const start = range.counter - piece.counter;
      const last = { actor: range.actor, counter: range.counter + range.length - 1 };
      const op = list().prepareInsertAfter(place.actor, last, piece.content.slice(start, start + range.length));
      place.emit(op);
      renamings.push({ part, range, counter: op.dot.counter });
    }
  }
  return ranges.length > 0 || deleted.length > 0;
}

function revertCell(entry: CellEntry, { place, part, renamings }: Site): Outcome {
  const target = { aspect: entry.aspect, place, key: entry.key };
  const cell = cellOf(target);
  const others = cell.writes.filter((name) => !entry.own.has(name));
  if (others.length === cell.writes.length) return false;
  const hasChanged = cell.write(others.length === 0 ? entry.value : cell.valueWithout(entry.own));
  if (hasChanged === null) return { obstacle: `the type ${(place.shape as { name: string }).name} cannot be unset` };
  if (others.length === 0) renamings.push({ part, from: entry.replaced, to: cellOf(target).writes });
  return hasChanged;
}

function revertCounter(entry: CounterEntry, { place, part, renamings }: Site): Outcome {
  const { name, add } = place.shape as CounterShape;
  if (name === gCounter.name) return { obstacle: `the type ${name} cannot be lowered` };
  const amount = entry.amount - liveSum(entry, place);
  // Restored additions need a new dot even if they sum to 0, so that earlier undo steps can still refer to them.
  if (amount === 0 && entry.erased.length === 0) return false;
  const before = isPresent(place);
  const op = add(place, amount);
  place.emit(op);
  if (entry.erased.length > 0) renamings.push({ part, from: entry.erased, to: [nameOf((op as MvOp<number>).dot)] });
  return amount !== 0 || !before;
}

function revertKey({ wasPresent }: KeyEntry, { place }: Site): Outcome {
  if (isPresent(place) === wasPresent) return false;
  if (wasPresent) {
    const map = place.parent!;
    map.emit((map.shape as MapShape).type.touch(map.seen(), map.actor, place.key));
    return true;
  }
  const value = plainOf(place.shape, place.get());
  const isEmpty = typeof value === "number" ? value === 0 : Object.keys(value as object).length === 0;
  if (isEmpty) place.removeFromMap();
  return isEmpty;
}

/** Returns false if the place is an absent key of a map, and true for every other place. */
function isPresent({ parent, key }: Place): boolean {
  return parent!.shape.kind !== "map" || parent!.shape.type.get(parent!.get(), key) !== undefined;
}
