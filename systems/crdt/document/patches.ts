/**
 * Computes the patches for a change of a document's state. `watch` follows one operation, and visits only the parts
 * that it touches. `diff` compares whole states, which is needed because a snapshot has no operations.
 */
import type { Causal } from "../causal/dot-store.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import { RunTree, type TreeNode } from "../lists/run-tree.ts";
import type { MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { generationOf, type TableOp } from "../types/table.ts";
import { compareKeys, copyOut, type ValueKey } from "../value-codec.ts";
import type { AnyTable } from "./container.ts";
import { diffLists, watchList } from "./list-patches.ts";
import type { PatchWriter } from "./patch-list.ts";
import type { AnyMap, ListOp, ListState, MapShape, MovableShape, SetShape, Shape, TableShape } from "./shape.ts";
import { plainOf } from "./shape.ts";

type AnyMovable = MovableList<unknown>;
type AnySet = OrSetStore<unknown>;
/** An item of a movable list as a run of one element, so that a `RunTree` can track its position. */
type Item = { length: number; isLive: boolean; leaf: TreeNode<Item> | null };

/**
 * Call this before applying `op` to `state`. Returns a function to call afterwards, which writes the operation's
 * patches to `out`.
 */
export function watch(shape: Shape, state: unknown, op: unknown, out: PatchWriter): () => void {
  switch (shape.kind) {
    case "record": {
      const { field, op: inner } = op as RecordOp;
      // A field that only other versions of the record have is not shown.
      if (!shape.fields.has(field)) return () => {};
      return watch(shape.fields.get(field)!, (state as RecordState)[field], inner, out.at(field));
    }
    case "causal":
      return watch(shape.inner, (state as Causal<unknown>).store, op, out);
    case "list":
      return watchList(shape, state as ListState, op as ListOp, out);
    case "map":
      return watchMap(shape, state as AnyMap, op as MapOp<unknown, unknown>, out);
    case "table":
      return watchTable(shape, state as AnyTable, op as TableOp<unknown, unknown>, out);
    case "movable":
      return watchMovable(shape, state as AnyMovable, op as MovableOp<unknown>, out);
    case "set":
      return watchSet(shape, state as AnySet, op as OrSetOp<unknown>, out);
    default: {
      const before = shape.read(state);
      return () => diffValues(shape, before, shape.read(state), out);
    }
  }
}

/**
 * Writes to `out` the patches that turn the state `before` into `after`, which is the result of merging the whole or
 * partial state `theirs` into `before`. It skips the fields, items and keys of tables that `theirs` lacks.
 */
export function diff(shape: Shape, before: unknown, after: unknown, out: PatchWriter, theirs?: unknown): void {
  if (shape.kind === "record") {
    for (const [field, inner] of shape.fields) {
      const part = (theirs as RecordState)[field];
      if (part !== undefined)
        diff(inner, (before as RecordState)[field], (after as RecordState)[field], out.at(field), part);
    }
  } else if (shape.kind === "causal")
    diff(shape.inner, (before as Causal<unknown>).store, (after as Causal<unknown>).store, out);
  else if (shape.kind === "list") diffLists(shape, before as ListState, after as ListState, out);
  else if (shape.kind === "map" || shape.kind === "table")
    diffKeys(shape, before, after, out, theirs as AnyTable | undefined);
  else if (shape.kind === "movable")
    diffMovables(shape, before as AnyMovable, after as AnyMovable, out, theirs as AnyMovable);
  else if (shape.kind === "set") diffSets(shape, before as AnySet, after as AnySet, out);
  else diffValues(shape, shape.read(before), shape.read(after), out);
}

function diffValues(shape: Shape, before: unknown, after: unknown, out: PatchWriter): void {
  if (shape.kind === "register" ? !shape.isEqual(before, after) : before !== after) out.set(after);
}

function watchMap(shape: MapShape, map: AnyMap, op: MapOp<unknown, unknown>, out: PatchWriter): () => void {
  const { type, codec, inner } = shape;
  const value = op.kind === "update" ? type.get(map, op.key) : undefined;
  if (op.kind === "update" && value !== undefined) return watch(inner, value, op.op, out.at(codec.keyOf(op.key)));
  // A remove affects only present keys, and may leave a concurrently written part of the value. Any other operation
  // that reaches this point affects only an absent key.
  const isAffected = (key: unknown): boolean => (type.get(map, key) !== undefined) === (op.kind === "remove");
  const keys = (op.kind === "remove" ? op.keys : [op.key]).filter(isAffected);
  return () => {
    for (const key of keys) {
      const after = type.get(map, key);
      if (after !== undefined) out.at(codec.keyOf(key)).set(plainOf(inner, after));
      else if (op.kind === "remove") out.at(codec.keyOf(key)).remove();
    }
  };
}

function watchTable(shape: TableShape, table: AnyTable, op: TableOp<unknown, unknown>, out: PatchWriter): () => void {
  const { type, codec, inner } = shape;
  const before = type.get(table, op.key);
  const own = out.at(codec.keyOf(op.key));
  const isOfErased = generationOf(op) < generationOf(table.get(codec.keyOf(op.key)));
  if (op.kind === "update" && before !== undefined && !isOfErased) return watch(inner, before, op.op, own);
  return () => {
    const after = type.get(table, op.key);
    if (before === undefined && after !== undefined) own.set(plainOf(inner, after));
    else if (before !== undefined && after === undefined) own.remove();
  };
}

/** `theirs` is undefined for a map, because a merge can remove keys that the merged state does not name. */
function diffKeys(
  shape: MapShape | TableShape,
  before: unknown,
  after: unknown,
  out: PatchWriter,
  theirs?: AnyTable,
): void {
  const { type, codec, inner } = shape;
  const named = theirs && [...theirs.values()].map(({ key }) => key);
  const keysIn = (state: unknown): unknown[] =>
    named?.filter((key) => type.get(state as never, key) !== undefined) ?? type.keys(state as never);
  for (const key of keysIn(before)) if (type.get(after as never, key) === undefined) out.at(codec.keyOf(key)).remove();
  for (const key of keysIn(after)) {
    const old = type.get(before as never, key);
    const value = type.get(after as never, key);
    const id = codec.keyOf(key);
    const generationIn = (table: unknown): number => generationOf((table as AnyTable).get(id));
    const wasErased = shape.kind === "table" && generationIn(before) !== generationIn(after);
    if (old === undefined || wasErased) out.at(id).set(plainOf(inner, value));
    else diff(inner, old, value, out.at(id), theirs?.get(id)?.value);
  }
}

function watchMovable(shape: MovableShape, list: AnyMovable, op: MovableOp<unknown>, out: PatchWriter): () => void {
  const { type, inner } = shape;
  const id = op.key;
  const from = list.positionOf(id);
  if (op.kind === "update" && from !== null) return watch(inner, type.get(list, id), op.op, out.atItem(from, id));
  return () => {
    const to = list.positionOf(id);
    if (from !== null && to !== null) out.move({ from, to });
    else if (from !== null) out.splice(from, 1, [], []);
    else if (to !== null) out.splice(to, 0, [plainOf(inner, type.get(list, id))], [id]);
  };
}

function diffMovables(
  shape: MovableShape,
  before: AnyMovable,
  after: AnyMovable,
  out: PatchWriter,
  theirs: AnyMovable,
): void {
  const { type, inner } = shape;
  const named = [...theirs.table.keys()] as string[];
  if (theirs.hasSlots || named.some((id) => before.has(id) !== after.has(id))) diffOrders(shape, before, after, out);
  for (const id of named) {
    if (!before.has(id) || !after.has(id)) continue;
    const own = out.atItem(after.positionOf(id)!, id);
    diff(inner, type.get(before, id), type.get(after, id), own, theirs.table.get(id)!.value);
  }
}

/** Writes the patches that remove, move and insert items. */
function diffOrders({ type, inner }: MovableShape, before: AnyMovable, after: AnyMovable, out: PatchWriter): void {
  const order = new RunTree<Item>();
  const items = new Map<string, Item>();
  for (const id of before.ids()) {
    if (!after.has(id)) out.splice(items.size, 1, [], []);
    else order.insertAfter(order.last(), items.set(id, { length: 1, isLive: true, leaf: null }).get(id)!);
  }
  // Items whose slot (position marker) is unchanged are already in the right relative order. Move each other item to
  // just after its new predecessor.
  const ids = after.ids();
  const kept = ids.filter((id) => before.has(id));
  for (const [i, id] of kept.entries()) {
    const old = before.slotOf(id)!.dot;
    const { actor, counter } = after.slotOf(id)!.dot;
    if (old.actor === actor && old.counter === counter) continue;
    const item = items.get(id)!;
    const from = order.positionOf(item);
    order.remove(item);
    order.insertAfter(i === 0 ? null : items.get(kept[i - 1]!)!, item);
    out.move({ from, to: order.positionOf(item) });
  }
  for (const [position, id] of ids.entries())
    if (!before.has(id)) out.splice(position, 0, [plainOf(inner, type.get(after, id))], [id]);
}

function watchSet({ codec }: SetShape, { entries }: AnySet, op: OrSetOp<unknown>, out: PatchWriter): () => void {
  const isAdd = op.kind === "add";
  const named = new Set((isAdd ? [op.value] : op.values).map((value) => codec.keyOf(value)));
  const ids = [...named].filter((id) => entries.has(id) !== isAdd).sort(compareKeys);
  return () => {
    for (const id of ids.filter((each) => entries.has(each) === isAdd)) {
      let position = 0;
      for (const other of entries.keys()) if (compareKeys(other, id) < 0) position += 1;
      out.splice(position, isAdd ? 0 : 1, isAdd ? [copyOut(codec, entries.get(id)!.value)] : []);
    }
  };
}

function diffSets({ codec }: SetShape, before: AnySet, after: AnySet, out: PatchWriter): void {
  const ids: ValueKey[] = [...new Set([...before.entries.keys(), ...after.entries.keys()])].sort(compareKeys);
  let position = 0;
  for (const id of ids) {
    const entry = after.entries.get(id);
    if (entry === undefined) out.splice(position, 1, []);
    else if (!before.entries.has(id)) out.splice(position, 0, [copyOut(codec, entry.value)]);
    if (entry !== undefined) position += 1;
  }
}
