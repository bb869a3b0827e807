/** A store that gives a user interface immutable snapshots of a document, and the types of those snapshots. */
import type { Knob } from "../../kit/knob.ts";
import type { RecordFields, RecordType } from "../types/record.ts";
import type { CrdtDocument } from "./document.ts";
import type { Editors, MapEditor, MovableListEditor, TableEditor } from "./editors.ts";
import { internalsOf } from "./internals.ts";
import { demandFunction } from "./listeners.ts";
import type { Place } from "./place.ts";
import { addPatch, type Changes, nextSnapshot, noChanges, snapshotOf } from "./ui-snapshot.ts";

/**
 * Once more than this many patches are pending, they are applied to the snapshot even if no caller has asked for it.
 * This bounds their memory.
 */
export const PATCHES_MAX: Knob = { value: 10_000 };

/** An item in the snapshot of a movable list. */
export type ItemSnapshot<V> = {
  /** The item's id, for the list's editor and for React's `key`. */
  readonly id: string;
  /** The snapshot of the item's value. */
  readonly value: V;
};

/** The snapshot of a table or a map: an array of its entries, sorted by key. */
export type EntriesSnapshot<K, V> = readonly { readonly key: Frozen<K>; readonly value: V }[] & {
  /** Returns the snapshot of a key's value, or undefined if the key is absent. */
  get(key: Frozen<K>): V | undefined;
};

/**
 * The type of the snapshot of the CRDT type `T`, as in `SnapshotOf<typeof card>`. A movable list is an array of
 * `ItemSnapshot`, and a table or map is an `EntriesSnapshot`. Any other value is a read-only form of its `read()`.
 */
export type SnapshotOf<T> = OfEditor<Editors<{ value: T }>["value"]>;

// biome-ignore format: This is a table.
type OfEditor<E> =
  E extends MovableListEditor<infer I> ? readonly ItemSnapshot<OfEditor<I>>[] :
  E extends TableEditor<infer K, infer I> ? EntriesSnapshot<K, OfEditor<I>> :
  E extends MapEditor<infer K, infer I> ? EntriesSnapshot<K, Exclude<OfEditor<I>, undefined>> :
  E extends { read(): infer V } ? Frozen<V> :
  { readonly [K in keyof E]: OfEditor<E[K]> };
/** A deeply read-only form of `T`. Arrays have their own row, because only that form allows a recursive `T`. */
// biome-ignore format: This is a table.
type Frozen<T> =
  T extends Uint8Array | ((...all: never) => unknown) ? T :
  T extends readonly [unknown, ...unknown[]] ? { readonly [K in keyof T]: Frozen<T[K]> } :
  T extends readonly (infer V)[] ? readonly Frozen<V>[] :
  { readonly [K in keyof T]: Frozen<T[K]> };

/**
 * Keeps an immutable snapshot of a document, with the ids of all items. After a change, the new snapshot shares its
 * unchanged parts with the previous one, so a view can compare them with `===`. The functions `subscribe` and
 * `snapshot` need no `this`, so React can take them as `useSyncExternalStore(store.subscribe, store.snapshot)`.
 *
 * @example
 * ```ts
 * import { CrdtDocument, crdtRecord, fugueText, movableList, SnapshotStore } from "seedbed/crdt";
 *
 * const board = new CrdtDocument(crdtRecord({ title: fugueText, cards: movableList(fugueText) }));
 * const store = new SnapshotStore(board);
 * board.update(({ cards }) => cards.get(cards.push()).push("milk"));
 * const before = store.snapshot();
 * for (const { id, value } of before.cards) console.log(board.fields.cards.positionOf(id), value); // 0 milk
 *
 * board.fields.title.push("Shopping");
 * console.log(store.snapshot().cards === before.cards); // true
 * ```
 */
export class SnapshotStore<F extends RecordFields> {
  readonly #root: Place;
  #snapshot: unknown;
  /** The changes since `#snapshot`. They are applied on demand, so a burst of edits copies each array only once. */
  #changes: Changes = noChanges();
  #patchCount = 0;
  readonly #listeners: Set<{ readonly listener: () => void }> = new Set();
  readonly #stops: readonly (() => void)[];

  /**
   * Takes the first snapshot, and follows the document until `stop` is called. One store can serve any number of views.
   *
   * @throws {TypeError} If `document` is not a `CrdtDocument`, or is inside an update.
   */
  constructor(document: CrdtDocument<F>) {
    const internals = internalsOf(document);
    if (internals === undefined) throw new TypeError("A snapshot store needs a CrdtDocument.");
    if (internals.isUpdating()) throw new TypeError("A snapshot store cannot be created inside an update.");
    const { shape } = internals.committed;
    this.#root = internals.committed;
    this.#snapshot = snapshotOf(shape, internals.committed.get());
    this.#stops = [
      internals.follow((patches) => {
        for (const patch of patches) addPatch(shape, this.#changes, patch);
        this.#patchCount += patches.length;
        if (this.#patchCount > PATCHES_MAX.value) this.#refresh();
      }),
      document.observe(() => this.#notify()),
    ];
  }

  /**
   * Returns the current snapshot, which is the same object until the document's value changes. It never has the edits
   * of an unfinished update, and it is already current when a listener of the document is called.
   */
  readonly snapshot = (): SnapshotOf<RecordType<F>> => {
    this.#refresh();
    return this.#snapshot as SnapshotOf<RecordType<F>>;
  };

  /**
   * Calls the listener after each change of the snapshot, until the returned function is called. If the listener throws,
   * the other listeners still run, and the call that made the change throws an AggregateError.
   */
  readonly subscribe = (listener: () => void): (() => void) => {
    const subscription = { listener: demandFunction(listener) };
    this.#listeners.add(subscription);
    return () => void this.#listeners.delete(subscription);
  };

  /** Stops following the document. The last snapshot stays available. */
  stop(): void {
    this.#refresh();
    for (const stop of this.#stops) stop();
  }

  #refresh(): void {
    if (this.#patchCount === 0) return;
    this.#snapshot = nextSnapshot(this.#root.shape, this.#root.get(), this.#snapshot, this.#changes);
    this.#changes = noChanges();
    this.#patchCount = 0;
  }

  #notify(): void {
    const errors: unknown[] = [];
    for (const subscription of [...this.#listeners]) {
      try {
        if (this.#listeners.has(subscription)) subscription.listener();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw new AggregateError(errors, "A listener of a snapshot store threw.");
  }
}
