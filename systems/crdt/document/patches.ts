/**
 * Computes the patches for a change of a document's state. `watch` follows one operation, and visits only the parts
 * that it touches. `diff` compares the states before and after a merge, because a snapshot has no operations.
 */
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal } from "../causal/dot-store.ts";
import { holdersOf } from "../causal/live-index.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import { arrivedIn, deletedOnlyIn } from "../lists/origin-changes.ts";
import { rankOf } from "../types/member-order.ts";
import { entriesHolding, type MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { generationOf, type TableOp } from "../types/table.ts";
import { compareKeys, copyOut, type ValueKey } from "../value-codec.ts";
import type { AnyTable } from "./container.ts";
import { diffLists, watchList } from "./list-patches.ts";
import { diffOrders } from "./order-patches.ts";
import type { PatchWriter } from "./patch-list.ts";
import type { AnyMap, ListOp, ListState, MapShape, MovableShape, SetShape, Shape, TableShape } from "./shape.ts";
import { plainOf } from "./shape.ts";

type AnyMovable = MovableList<unknown>;
type AnySet = OrSetStore<unknown>;
/**
 * Describes a merge into a dot store. `seen` is the store's causal context before the merge, and `theirs` is the
 * incoming store, or undefined if there is none. Only the keys in `theirs` and the values with a live dot in `dots` can
 * change.
 */
type StoreMerge = { readonly seen: DotContext; readonly theirs: unknown; readonly dots: DotContext };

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
 * partial state `theirs` into `before`. It skips the parts that the merge cannot have changed.
 */
export function diff(shape: Shape, before: unknown, after: unknown, out: PatchWriter, theirs: unknown): void {
  if (shape.kind === "record") {
    for (const [field, inner] of shape.fields) {
      const part = (theirs as RecordState)[field];
      if (part !== undefined)
        diff(inner, (before as RecordState)[field], (after as RecordState)[field], out.at(field), part);
    }
  } else if (shape.kind === "causal") {
    const [old, merged, part] = [before, after, theirs] as [Causal<unknown>, Causal<unknown>, Causal<unknown>];
    diffStores(shape.inner, old.store, merged.store, out, { seen: old.seen, theirs: part.store, dots: part.seen });
  } else if (shape.kind === "list") diffLists(shape, before as ListState, after as ListState, out, theirs as ListState);
  else if (shape.kind === "table") diffTables(shape, before as AnyTable, after as AnyTable, out, theirs as AnyTable);
  else if (shape.kind === "movable")
    diffMovables(shape, before as AnyMovable, after as AnyMovable, out, theirs as AnyMovable);
  else if (shape.kind === "counter" || shape.kind === "register")
    diffValues(shape, shape.read(before), shape.read(after), out);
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

function diffTables(shape: TableShape, before: AnyTable, after: AnyTable, out: PatchWriter, theirs: AnyTable): void {
  const { type, inner } = shape;
  for (const [id, { key }] of theirs)
    if (type.get(before, key) !== undefined && type.get(after, key) === undefined) out.at(id).remove();
  for (const [id, { key, value: part }] of theirs) {
    const [old, value] = [type.get(before, key), type.get(after, key)];
    // The merge has ignored an incoming value that belongs to an erased generation of the key.
    if (value === undefined || generationOf(theirs.get(id)) < generationOf(before.get(id))) continue;
    const wasErased = generationOf(before.get(id)) !== generationOf(after.get(id));
    if (old === undefined || wasErased) out.at(id).set(plainOf(inner, value));
    else diff(inner, old, value, out.at(id), part);
  }
}

/** Like `diff`, for a dot store. */
function diffStores(shape: Shape, before: unknown, after: unknown, out: PatchWriter, merge: StoreMerge): void {
  if (shape.kind === "map") diffMaps(shape, before as AnyMap, after as AnyMap, out, merge);
  else if (shape.kind === "set") diffSets(shape, before as AnySet, after as AnySet, out, merge);
  else diff(shape, before, after, out, merge.theirs);
}

function diffMaps({ type, inner }: MapShape, before: AnyMap, after: AnyMap, out: PatchWriter, merge: StoreMerge): void {
  const theirs = merge.theirs as AnyMap | undefined;
  const holders = entriesHolding(type.store.nested!, before, merge.dots).map(([id]) => id);
  const ids = [...new Set([...namedIn(theirs), ...holders])].sort(compareKeys);
  const valueIn = ({ entries }: AnyMap, id: ValueKey): unknown =>
    entries.get(id)?.updates.isEmpty === false ? entries.get(id)!.value : undefined;
  const isReset = (id: ValueKey): boolean => theirs?.deferred.has(id) === true || before.deferred.has(id);
  for (const id of ids) if (valueIn(before, id) !== undefined && valueIn(after, id) === undefined) out.at(id).remove();
  for (const id of ids) {
    const [old, value] = [valueIn(before, id), valueIn(after, id)];
    if (value === undefined) continue;
    if (old === undefined) out.at(id).set(plainOf(inner, value));
    // Compare the old and the new value. If the key has a deferred remove (one that arrived before the updates that it
    // removes), any part of the value may have changed, so check all dots.
    else
      diffStores(inner, old, value, out.at(id), {
        ...merge,
        theirs: theirs?.entries.get(id)?.value,
        ...(isReset(id) && { dots: merge.seen }),
      });
  }
}

/** Returns the keys or members of an incoming store, including those for which it has only a deferred remove. */
function namedIn(store: AnyMap | AnySet | undefined): ValueKey[] {
  return store === undefined ? [] : [...store.entries.keys(), ...store.deferred.keys()];
}

function watchMovable(shape: MovableShape, list: AnyMovable, op: MovableOp<unknown>, out: PatchWriter): () => void {
  const { type, inner } = shape;
  const id = op.key;
  const from = list.positionOf(id);
  if (op.kind === "update" && from !== null)
    return watch(inner, list.table.get(id)!.value, op.op, out.atItem(from, id));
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
  const erased = before.slotsIn(deletedOnlyIn(theirs.slots, before.slots));
  const placed = after.slotsIn(arrivedIn(after.slots, (actor) => before.slots.countOf(actor)));
  diffOrders(shape, { before, after }, new Set([...named, ...[...erased, ...placed].map(({ id }) => id)]), out);
  for (const id of named) {
    if (!before.has(id) || !after.has(id)) continue;
    const own = out.atItem(after.positionOf(id)!, id);
    diff(inner, type.get(before, id), type.get(after, id), own, theirs.table.get(id)!.value);
  }
}

function watchSet({ codec }: SetShape, { entries }: AnySet, op: OrSetOp<unknown>, out: PatchWriter): () => void {
  const isAdd = op.kind === "add";
  const named = new Set((isAdd ? [op.value] : op.values).map((value) => codec.keyOf(value)));
  const ids = [...named].filter((id) => entries.has(id) !== isAdd).sort(compareKeys);
  return () => {
    for (const id of ids.filter((each) => entries.has(each) === isAdd))
      out.splice(rankOf(entries, id), isAdd ? 0 : 1, isAdd ? [copyOut(codec, entries.get(id)!.value)] : []);
  };
}

function diffSets({ codec }: SetShape, before: AnySet, after: AnySet, out: PatchWriter, merge: StoreMerge): void {
  const changed = new Set<ValueKey>();
  const named = namedIn(merge.theirs as AnySet | undefined);
  for (const ids of [named, holdersOf(before.entries, undefined, merge.dots).keys()])
    for (const id of ids) if (before.entries.has(id) !== after.entries.has(id)) changed.add(id);
  let growth = 0;
  for (const id of [...changed].sort(compareKeys)) {
    const entry = after.entries.get(id);
    const position = rankOf(before.entries, id) + growth;
    if (entry === undefined) out.splice(position, 1, []);
    else out.splice(position, 0, [copyOut(codec, entry.value)]);
    growth += entry === undefined ? -1 : 1;
  }
}
