/**
 * The state of a movable list: a table of items by id, and a Fugue list of the slots that they have had.
 *
 * An insert or a move adds a slot, and an item is at its slot with the highest rank (Kleppmann 2020, "Moving elements
 * in list CRDTs"). Its value never moves, so no move can lose an edit. Slots are never deleted, because an item that is
 * restored returns to its slot. The visible order is derived, and so cannot contradict the two parts.
 */
import { compareText } from "../../kit/text.ts";
import type { Dot } from "../causal/clock.ts";
import type { CrdtTable } from "../types/table.ts";
import type { OriginList } from "./origin-list.ts";
import type { ListInsert } from "./origin-run.ts";
import { RunTree, type TreeNode } from "./run-tree.ts";

/** The rank is 0 for an insert. A move has one more than the slot that it leaves. */
export type Slot = { readonly id: string; readonly rank: number };

/** The winning slot of an item, as a run of one element. It is in the tree while the item is present. */
type Item = Slot & { readonly dot: Dot; length: number; isLive: boolean; leaf: TreeNode<Item> | null };
type Index = { readonly items: Map<string, Item>; readonly visible: RunTree<Item> };

export class MovableList<S> {
  /** Every slot that an item has had, in order. */
  readonly slots: OriginList<Slot[]>;
  /** The values by id. Every slot's id has an entry, whose flag is first written by a remove. */
  readonly table: CrdtTable<string, S>;
  /** Null until it is needed, and again after a merge. An operation updates it in logarithmic time. */
  #index: Index | null = null;

  constructor(slots: OriginList<Slot[]>, table: CrdtTable<string, S>) {
    this.slots = slots;
    this.table = table;
  }

  /** The number of present items. */
  get length(): number {
    return this.#indexed().visible.live;
  }

  /** The ids of the present items in order. */
  ids(): string[] {
    return this.#indexed()
      .visible.toArray()
      .map(({ id }) => id);
  }

  /** The position must be in range. */
  idAt(position: number): string {
    return this.#indexed().visible.locate(position).run.id;
  }

  /** Whether the item is present. */
  has(id: string): boolean {
    return (this.#indexed().items.get(id)?.leaf ?? null) !== null;
  }

  /** Null unless the item is present. */
  positionOf(id: string): number | null {
    const { items, visible } = this.#indexed();
    return this.has(id) ? visible.positionOf(items.get(id)!) : null;
  }

  /** The winning slot of an item, also of a removed one. */
  slotOf(id: string): (Slot & { readonly dot: Dot }) | undefined {
    return this.#indexed().items.get(id);
  }

  /** Applies the insert of one slot. */
  place(insert: ListInsert<Slot[]>): void {
    const { length } = this.slots;
    this.slots.apply(insert);
    // The slot may have waited for an earlier one, or have released later ones.
    if (this.slots.length !== length + 1) this.#index = null;
    if (this.#index === null) return;
    const item = itemOf(insert.content[0]!, insert.dot);
    const previous = this.#index.items.get(item.id);
    if (previous !== undefined && !outranks(item, previous)) return;
    if (previous?.leaf) this.#index.visible.remove(previous);
    this.#index.items.set(item.id, item);
    this.refresh(item.id);
  }

  /** Must be called after the item's flag has changed. */
  refresh(id: string): void {
    const item = this.#index?.items.get(id);
    if (item === undefined) return;
    const { visible } = this.#index!;
    if (item.leaf !== null) visible.remove(item);
    if (this.#isRemoved(id)) return;
    visible.insertAfter(this.#itemBefore(this.slots.positionOf(item.dot)!), item);
  }

  /** The last present item before a slot. It usually has the preceding slot, which saves the search. */
  #itemBefore(position: number): Item | null {
    if (position === 0) return null;
    const { items, visible } = this.#index!;
    const near = items.get(this.slots.elementAt(position - 1)[0]!.id)!;
    if (near.leaf !== null && this.slots.positionOf(near.dot) === position - 1) return near;
    return visible.lastBefore((other) => this.slots.positionOf(other.dot)! < position);
  }

  /** Must be called after a merge into the slots or the table. */
  dropIndex(): void {
    this.#index = null;
  }

  #isRemoved(id: string): boolean {
    return this.table.get(id)!.presence.store.entries.some(({ value }) => !value);
  }

  #indexed(): Index {
    if (this.#index !== null) return this.#index;
    const actors = this.slots.actors();
    const all: Item[] = [];
    const items = new Map<string, Item>();
    for (const { actor, counter, content } of this.slots.runs()) {
      for (const [offset, slot] of content!.entries()) {
        const item = itemOf(slot, { actor: actors[actor]!, counter: counter + offset });
        all.push(item);
        if (!items.has(item.id) || outranks(item, items.get(item.id)!)) items.set(item.id, item);
      }
    }
    const visible = new RunTree<Item>();
    for (const item of all)
      if (items.get(item.id) === item && !this.#isRemoved(item.id)) visible.insertAfter(visible.last(), item);
    this.#index = { items, visible };
    return this.#index;
  }
}

function itemOf({ id, rank }: Slot, dot: Dot): Item {
  return { id, rank, dot, length: 1, isLive: true, leaf: null };
}

function outranks(a: Item, b: Item): boolean {
  return (a.rank - b.rank || compareText(a.dot.actor, b.dot.actor) || a.dot.counter - b.dot.counter) > 0;
}
