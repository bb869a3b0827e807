/**
 * Builds the immutable snapshot of a document's value, and derives the next snapshot from the patches since then. A
 * new snapshot copies only the records and arrays on the paths of those patches, and shares everything else.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Causal } from "../causal/dot-store.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { RecordState } from "../types/record.ts";
import { compareKeys, copyOut, type ValueKey } from "../value-codec.ts";
import { tableOf } from "./container.ts";
import { copyPlain, type MovePatch, type Patch, type SplicePatch } from "./patch-list.ts";
import { type AnyMap, type MapShape, type MovableShape, plainOf, type Shape, type TableShape } from "./shape.ts";

type Item = { readonly id: string; readonly value: unknown };
type Entry = { readonly key: unknown; readonly value: unknown };
type Splice = Omit<SplicePatch, "path" | "ids">;
type Move = Pick<MovePatch, "from" | "to">;
type KeyedShape = MapShape | TableShape;

/** The patches of one value and of the values inside it. */
export type Changes = {
  /** True if a patch has set or removed the whole value. */
  isReplaced: boolean;
  /** The splices and moves of this list or text itself, as opposed to those of nested values, in order. */
  readonly own: (Splice | Move)[];
  /** The changes of the inner values, by field, key or item id. */
  readonly inner: Map<ValueKey, Changes>;
};

/**
 * Maximum number of splices that are applied to the snapshot of a text or list. Each splice shifts the
 * remaining elements, so beyond this number the snapshot is rebuilt from the state.
 */
export const SPLICES_MAX: Knob = { value: 64 };

/** Returns the snapshot of a state. */
export function snapshotOf(shape: Shape, state: unknown): unknown {
  switch (shape.kind) {
    case "causal":
      return snapshotOf(shape.inner, (state as Causal<unknown>).store);
    case "record": {
      const record = { ...shape.blank };
      for (const [field, inner] of shape.fields) record[field] = snapshotOf(inner, (state as RecordState)[field]);
      return Object.freeze(record);
    }
    case "movable": {
      const list = state as MovableList<unknown>;
      const itemOf = (id: string): Item => ({ id, value: snapshotOf(shape.inner, shape.type.get(list, id)) });
      return Object.freeze(list.ids().map((id) => Object.freeze(itemOf(id))));
    }
    case "map":
    case "table": {
      const { type, inner } = shape;
      const entryOf = (key: unknown): Entry =>
        Object.freeze({ key: freezeDeeply(key), value: snapshotOf(inner, type.get(state as never, key)) });
      return freezeEntries(shape, type.keys(state as never).map(entryOf));
    }
    default:
      return freezeDeeply(plainOf(shape, state));
  }
}

export function noChanges(): Changes {
  return { isReplaced: false, own: [], inner: new Map() };
}

/**
 * Adds a patch to the tree of pending changes `root`, which keys list items by their ids. The patch's content is
 * copied, because observers get the same patch and may modify it.
 */
export function addPatch(rootShape: Shape, root: Changes, patch: Patch): void {
  const { path, ids } = patch;
  let [shape, changes, idCount] = [rootShape, root, 0];
  for (const step of path) {
    if (shape.kind === "causal") shape = shape.inner;
    const name = shape.kind === "movable" ? ids![idCount++]! : step;
    shape = shape.kind === "record" ? shape.fields.get(step as string)! : (shape as KeyedShape | MovableShape).inner;
    if (!changes.inner.has(name)) changes.inner.set(name, noChanges());
    changes = changes.inner.get(name)!;
  }
  if ("from" in patch) changes.own.push({ from: patch.from, to: patch.to });
  else if ("position" in patch) {
    const { position, deleteCount, insert, insertedIds } = patch;
    // For items of a movable list, keep only the ids. Their snapshots are built from the document's state later.
    const content = insertedIds ? { insert: [], insertedIds: [...insertedIds] } : { insert: copyPlain(insert) };
    changes.own.push({ position, deleteCount, ...content });
  } else changes.isReplaced = true;
}

/** Returns the snapshot of `state`, given the snapshot `before` and all changes that led from there to `state`. */
export function nextSnapshot(shape: Shape, state: unknown, before: unknown, changes: Changes): unknown {
  if (changes.isReplaced) return snapshotOf(shape, state);
  switch (shape.kind) {
    case "causal":
      return nextSnapshot(shape.inner, (state as Causal<unknown>).store, before, changes);
    case "record": {
      const record = { ...(before as RecordState) };
      for (const [field, inner] of changes.inner as Map<string, Changes>)
        record[field] = nextSnapshot(shape.fields.get(field)!, (state as RecordState)[field], record[field], inner);
      return Object.freeze(record);
    }
    case "movable":
      return updateItems(shape, state as MovableList<unknown>, before as readonly Item[], changes);
    case "map":
    case "table":
      return updateEntries(shape, state, before as readonly Entry[], changes);
    default: {
      const splices = changes.own as Splice[];
      if (splices.length > SPLICES_MAX.value) return snapshotOf(shape, state);
      if (typeof before === "string") return updateText(before, splices);
      return updateArray(before as readonly unknown[], splices);
    }
  }
}

/**
 * Returns the text after the splices. It keeps the text as a list of pieces until the end, because slicing a
 * concatenated string would copy the whole text for each splice.
 */
function updateText(before: string, splices: readonly Splice[]): string {
  let pieces = [before];
  for (const { position, deleteCount, insert } of splices)
    pieces = [...cut(pieces, 0, position), insert as string, ...cut(pieces, position + deleteCount, Infinity)];
  return pieces.reduce((text, piece) => text + piece);
}

/** Returns the pieces of the text between two positions. */
function cut(pieces: readonly string[], start: number, end: number): string[] {
  const found: string[] = [];
  let offset = 0;
  for (const piece of pieces) {
    if (offset < end && offset + piece.length > start)
      found.push(piece.slice(Math.max(0, start - offset), end - offset));
    offset += piece.length;
  }
  return found;
}

function updateArray(before: readonly unknown[], splices: readonly Splice[]): readonly unknown[] {
  // A spread copies a frozen array twenty times as fast as `slice` does.
  const values = [...before];
  for (const patch of splices) splice(values, patch, freezeDeeply(patch.insert as unknown[]));
  return Object.freeze(values);
}

function updateItems(
  { type, inner }: MovableShape,
  list: MovableList<unknown>,
  before: readonly Item[],
  changes: Changes,
): readonly Item[] {
  const items = reorder(list, before, changes.own);
  // A patch does not have the ids of items nested in the items that it inserts, so build the inserted items from the
  // state.
  const inserted = new Set(changes.own.flatMap((patch) => ("position" in patch ? patch.insertedIds! : [])));
  for (const id of new Set([...inserted, ...(changes.inner.keys() as Iterable<string>)])) {
    const position = list.positionOf(id);
    if (position === null) continue;
    const state = type.get(list, id);
    const value = inserted.has(id)
      ? snapshotOf(inner, state)
      : nextSnapshot(inner, state, (items[position] as Item).value, changes.inner.get(id)!);
    items[position] = Object.freeze({ id, value });
  }
  return Object.freeze(items as Item[]);
}

/** Returns the old items in the list's new order. The position of a new item holds a placeholder. */
function reorder(list: MovableList<unknown>, before: readonly Item[], patches: Changes["own"]): unknown[] {
  if (patches.length > SPLICES_MAX.value) {
    const byId = new Map(before.map((item) => [item.id, item]));
    return list.ids().map((id) => byId.get(id));
  }
  const items: unknown[] = [...before];
  for (const patch of patches) {
    if ("from" in patch) items.splice(patch.to, 0, ...items.splice(patch.from, 1));
    else splice(items, patch, patch.insertedIds!);
  }
  return items;
}

function updateEntries(shape: KeyedShape, state: unknown, before: readonly Entry[], changes: Changes): unknown {
  const { type, codec, inner } = shape;
  const stored = shape.kind === "map" ? (state as AnyMap).entries : tableOf(state);
  const entries = [...before];
  for (const [name, ofKey] of changes.inner) {
    const [position, old] = search(shape, entries, name);
    const key = stored.get(name)?.key;
    const value = stored.has(name) ? type.get(state as never, key) : undefined;
    if (value === undefined) entries.splice(position, old === undefined ? 0 : 1);
    else if (old !== undefined)
      entries[position] = Object.freeze({ key: old.key, value: nextSnapshot(inner, value, old.value, ofKey) });
    else {
      const entry = { key: freezeDeeply(copyOut(codec, key)), value: snapshotOf(inner, value) };
      entries.splice(position, 0, Object.freeze(entry));
    }
  }
  return freezeEntries(shape, entries);
}

/** Adds the method `get` to sorted entries, and freezes them. The method is not enumerable, so they stay plain data. */
function freezeEntries(shape: KeyedShape, entries: Entry[]): readonly Entry[] {
  const get = (key: unknown): unknown => search(shape, entries, shape.codec.keyOf(key))[1]?.value;
  return Object.freeze(Object.defineProperty(entries, "get", { value: get }));
}

/** Returns the position at which a key belongs in sorted entries, and its entry if it is present. */
function search({ codec }: KeyedShape, entries: readonly Entry[], name: ValueKey): [number, Entry | undefined] {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = compareKeys(codec.keyOf(entries[middle]!.key), name);
    if (order === 0) return [middle, entries[middle]];
    if (order < 0) low = middle + 1;
    else high = middle;
  }
  return [low, undefined];
}

/** Like `Array.prototype.splice`, but `insert` may have more values than a call can have arguments. */
function splice(array: unknown[], { position, deleteCount }: Splice, insert: readonly unknown[]): void {
  const argumentsMax = 10_000;
  array.splice(position, deleteCount);
  for (let at = 0; at < insert.length; at += argumentsMax)
    array.splice(position + at, 0, ...insert.slice(at, at + argumentsMax));
}

/** Freezes the arrays and plain objects in a value. Byte arrays and instances of other classes stay as they are. */
function freezeDeeply<T>(value: T): T {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  for (const inner of Object.values(value)) freezeDeeply(inner);
  return Object.freeze(value);
}
