/**
 * The state of a movable list: a table of items by id, and a Fugue list of all slots (position markers) that the items
 * have had.
 *
 * An insert or a move adds a slot, and an item is located at its slot with the highest rank (Kleppmann 2020, "Moving
 * elements in list CRDTs"). The item's value stays in the table, so a move cannot lose an edit. A removed item keeps
 * its slots, because it returns there if it is restored. The visible order is derived from the table and the slots, so
 * it cannot contradict them.
 *
 * A document erases an item by deleting its slots and its entry. The item's id names its first slot, so the tombstone
 * of that slot is the only record of the erasure.
 */
import { recognizeCopies } from "../../../sim/copies.ts";
import { compareText } from "../../kit/text.ts";
import type { Dot } from "../causal/clock.ts";
import { effectiveEntries } from "../types/mv-store.ts";
import type { CrdtTable } from "../types/table.ts";
import { arrivedIn, deletedOnlyIn } from "./origin-changes.ts";
import type { OriginList } from "./origin-list.ts";
import type { DotRange, ListInsert } from "./origin-run.ts";
import { RunTree, type TreeNode } from "./run-tree.ts";

/**
 * A position marker for the item `id`. `rank` is 0 for the item's insert, and each move uses one more than the slot
 * that it leaves. The highest rank wins.
 */
export type Slot = { readonly id: string; readonly rank: number };

/**
 * An item's current (highest-ranked) slot, in the form of a one-element run for `RunTree`. It is in that tree only
 * while the item is present.
 */
type Item = Slot & { readonly dot: Dot; length: number; isLive: boolean; leaf: TreeNode<Item> | null };
type Index = {
  readonly items: Map<string, Item>;
  readonly visible: RunTree<Item>;
  /**
   * For each item id, its former slots (position markers): those that it has moved from, or that lost to a concurrent
   * move. Erasing the item deletes these slots too.
   */
  readonly former: Map<string, Dot[]>;
};

/** If a merge touches more than this fraction of the items, rebuilding the index is faster than updating it. */
const LARGE_SHARE = 0.5;

export class MovableList<S> {
  static {
    recognizeCopies(MovableList, "MovableList");
  }

  /** Every slot (position marker) that any item has had, in list order. */
  readonly slots: OriginList<Slot[]>;
  /**
   * The items' values by id. The id of every live slot has an entry. An entry's presence flag stays unwritten until the item
   * is first removed.
   */
  readonly table: CrdtTable<string, S>;
  /**
   * A cache of the items' current slots and visible order. It is null until first needed, and reset by a large merge.
   * An operation updates it in logarithmic time.
   */
  #index: Index | null = null;

  constructor(slots: OriginList<Slot[]>, table: CrdtTable<string, S>) {
    this.slots = slots;
    this.table = table;
  }

  /** The number of items in the list, not counting removed ones. */
  get length(): number {
    return this.#indexed().visible.live;
  }

  /** The ids of the present items in order. */
  ids(): string[] {
    return this.#indexed()
      .visible.toArray()
      .map(({ id }) => id);
  }

  /** Returns the id of the item at `position`, which must be in range. */
  idAt(position: number): string {
    return this.#indexed().visible.locate(position).run.id;
  }

  /** Whether the item is present. */
  has(id: string): boolean {
    return (this.#indexed().items.get(id)?.leaf ?? null) !== null;
  }

  /** Returns the item's position in the list, or null if it is absent. */
  positionOf(id: string): number | null {
    const { items, visible } = this.#indexed();
    const item = items.get(id);
    return item?.leaf ? visible.positionOf(item) : null;
  }

  /**
   * Returns the item's current (highest-ranked) slot, even if the item was removed. Returns undefined for an unknown
   * id.
   */
  slotOf(id: string): (Slot & { readonly dot: Dot }) | undefined {
    return this.#indexed().items.get(id);
  }

  /** Applies an insert of one slot, and moves its item there if the new slot outranks the current one. */
  place(insert: ListInsert<Slot[]>): void {
    const { length } = this.slots;
    this.slots.apply(insert);
    if (this.isErased(insert.content[0]!.id)) {
      this.#deleteSlots([insert.dot]);
      return;
    }
    // Discard the index unless exactly one slot was placed. The insert may be a duplicate, be waiting for an earlier
    // slot, or have unblocked later ones.
    if (this.slots.length !== length + 1) this.#index = null;
    this.#addSlot(itemOf(insert.content[0]!, insert.dot));
    this.refresh(insert.content[0]!.id);
  }

  /**
   * Adds a slot (a position of an item) to the index. If it outranks the item's current slot, the item is removed from
   * the visible order until `refresh` inserts it at its new position.
   */
  #addSlot(item: Item): void {
    if (this.#index === null) return;
    const previous = this.#index.items.get(item.id);
    if (!takePlace(this.#index, item)) return;
    if (previous?.leaf) this.#index.visible.remove(previous);
  }

  /** Merges another list, or a delta, into this one. `mergeItems` must merge `other.table` into `table`. */
  merge(other: MovableList<S>, mergeItems: () => void): void {
    const { slots, table } = this;
    const deleted = this.slotsIn(deletedOnlyIn(other.slots, slots));
    const isLarge = other.table.size + deleted.length > table.size * LARGE_SHARE;
    // Build the index before the merge only if either list has erased items. Otherwise it can wait for its first use.
    if (!isLarge && !(slots.deleted.isEmpty && other.slots.deleted.isEmpty)) this.#indexed();
    const counts = slots.actors().map((actor) => slots.countOf(actor));
    slots.merge(other.slots);
    mergeItems();
    if (isLarge || this.#index === null || !deleted.every(({ id }) => this.isErased(id))) {
      this.#dropIndex();
      return;
    }
    for (const { id } of deleted) this.erase(id);
    const changed = new Set(other.table.keys() as Iterable<string>);
    for (const item of this.slotsIn(arrivedIn(slots, (_actor, number) => counts[number] ?? 0))) {
      changed.add(item.id);
      if (this.isErased(item.id)) this.#deleteSlots([item.dot]);
      else this.#addSlot(item);
    }
    for (const id of changed) {
      if (this.isErased(id)) table.delete(id);
      else this.refresh(id);
    }
  }

  /** Returns the slots with these dots that have arrived and are not deleted. */
  slotsIn(ranges: readonly DotRange[]): Item[] {
    return ranges
      .flatMap((range) => this.slots.spansOf(range))
      .flatMap(
        ({ actor, counter, content }) => content?.map((slot, i) => itemOf(slot, { actor, counter: counter + i })) ?? [],
      );
  }

  /** Whether a document has erased the item. */
  isErased(id: string): boolean {
    const { deleted } = this.slots;
    if (deleted.isEmpty || typeof id !== "string") return false;
    const { actor, counter } = firstSlotOf(id);
    return deleted.has(actor, counter);
  }

  /** Deletes an item's slots and its entry, unless the item is already erased. */
  erase(id: string): void {
    const { items, visible, former } = this.#indexed();
    const item = items.get(id);
    if (item === undefined) return;
    if (item.leaf !== null) visible.remove(item);
    this.#deleteSlots([item.dot, ...(former.get(id) ?? [])]);
    for (const map of [items, former, this.table]) map.delete(id);
  }

  #deleteSlots(dots: readonly Dot[]): void {
    this.slots.apply({ kind: "delete", ranges: dots.map(({ actor, counter }) => ({ actor, counter, length: 1 })) });
  }

  /**
   * Updates the item's place in the visible order. It must be called after the item's presence flag or current slot has
   * changed.
   */
  refresh(id: string): void {
    const item = this.#index?.items.get(id);
    if (item === undefined) return;
    const { visible } = this.#index!;
    if (item.leaf !== null) visible.remove(item);
    if (this.#isRemoved(id)) return;
    visible.insertAfter(this.#itemBefore(this.slots.positionOf(item.dot)!), item);
  }

  /**
   * Returns the last present item whose slot is before slot index `position`, or null. That item usually owns the
   * preceding slot, which avoids a search.
   */
  #itemBefore(position: number): Item | null {
    if (position === 0) return null;
    const { items, visible } = this.#index!;
    const near = items.get(this.slots.elementAt(position - 1)[0]!.id)!;
    if (near.leaf !== null && this.slots.positionOf(near.dot) === position - 1) return near;
    return visible.lastBefore((other) => this.slots.positionOf(other.dot)! < position);
  }

  /**
   * Discards the cached visible order. Also deletes the slots and entries of erased items that a merge has brought back
   * from a replica without the erasure.
   */
  #dropIndex(): void {
    this.#index = null;
    if (this.slots.deleted.isEmpty) return;
    this.#deleteSlots(this.#liveSlots().flatMap(({ id, dot }) => (this.isErased(id) ? [dot] : [])));
    for (const id of this.table.keys()) if (this.isErased(id as string)) this.table.delete(id);
  }

  #isRemoved(id: string): boolean {
    return effectiveEntries(this.table.get(id)!.presence.store).some(({ value }) => !value);
  }

  #indexed(): Index {
    if (this.#index !== null) return this.#index;
    const index: Index = { items: new Map(), visible: new RunTree(), former: new Map() };
    const { items, visible } = index;
    const all = this.#liveSlots();
    for (const item of all) takePlace(index, item);
    for (const item of all)
      if (items.get(item.id) === item && !this.#isRemoved(item.id)) visible.insertAfter(visible.last(), item);
    this.#index = index;
    return index;
  }

  #liveSlots(): Item[] {
    const actors = this.slots.actors();
    const all: Item[] = [];
    for (const { actor, counter, content } of this.slots.runs())
      for (const [offset, slot] of (content ?? []).entries())
        all.push(itemOf(slot, { actor: actors[actor]!, counter: counter + offset }));
    return all;
  }
}

/** Returns the dot of the slot with which an item was inserted. */
export function firstSlotOf(id: string): Dot {
  const at = id.indexOf("@");
  return { actor: id.slice(at + 1), counter: Number(id.slice(0, at)) };
}

/** Adds a slot to the index, but not to the visible order. Returns true if it becomes its item's current slot. */
function takePlace({ items, former }: Index, item: Item): boolean {
  const previous = items.get(item.id);
  const wins = previous === undefined || outranks(item, previous);
  if (wins) items.set(item.id, item);
  if (previous === undefined) return true;
  if (!former.has(item.id)) former.set(item.id, []);
  former.get(item.id)!.push((wins ? previous : item).dot);
  return wins;
}

function itemOf({ id, rank }: Slot, dot: Dot): Item {
  return { id, rank, dot, length: 1, isLive: true, leaf: null };
}

function outranks(a: Item, b: Item): boolean {
  return (a.rank - b.rank || compareText(a.dot.actor, b.dot.actor) || a.dot.counter - b.dot.counter) > 0;
}
