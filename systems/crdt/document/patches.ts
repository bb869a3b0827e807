/**
 * Turns changes of a state into patches. `watch` follows one operation, and visits only what that touches. `diff`
 * compares whole states, because a snapshot comes without operations.
 */
import type { Causal } from "../causal/dot-store.ts";
import type { MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { compareKeys, copyOut, type ValueKey } from "../value-codec.ts";
import { diffLists, watchList } from "./list-patches.ts";
import type { PatchWriter } from "./patch-list.ts";
import type { AnyMap, ListOp, ListState, MapShape, SetShape, Shape } from "./shape.ts";
import { plainOf } from "./shape.ts";

type AnySet = OrSetStore<unknown>;

/** Call it before the operation is applied to the state, and its result afterwards. */
export function watch(shape: Shape, state: unknown, op: unknown, out: PatchWriter): () => void {
  switch (shape.kind) {
    case "record": {
      const { field, op: inner } = op as RecordOp;
      return watch(shape.fields.get(field)!, (state as RecordState)[field], inner, out.at(field));
    }
    case "causal":
      return watch(shape.inner, (state as Causal<unknown>).store, op, out);
    case "list":
      return watchList(shape, state as ListState, op as ListOp, out);
    case "map":
      return watchMap(shape, state as AnyMap, op as MapOp<unknown, unknown>, out);
    case "set":
      return watchSet(shape, state as AnySet, op as OrSetOp<unknown>, out);
    default: {
      const before = shape.read(state);
      return () => diffValues(shape, before, shape.read(state), out);
    }
  }
}

/** `after` must be the result of a merge into `before`. */
export function diff(shape: Shape, before: unknown, after: unknown, out: PatchWriter): void {
  if (shape.kind === "record") {
    for (const [field, inner] of shape.fields)
      diff(inner, (before as RecordState)[field], (after as RecordState)[field], out.at(field));
  } else if (shape.kind === "causal")
    diff(shape.inner, (before as Causal<unknown>).store, (after as Causal<unknown>).store, out);
  else if (shape.kind === "list") diffLists(shape, before as ListState, after as ListState, out);
  else if (shape.kind === "map") diffKeys(shape, before, after, out);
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
  // A remove affects only present keys, and may leave a concurrent part of the value. The others affect absent keys.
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

function diffKeys({ type, codec, inner }: MapShape, before: unknown, after: unknown, out: PatchWriter): void {
  for (const key of type.keys(before as never))
    if (type.get(after as never, key) === undefined) out.at(codec.keyOf(key)).remove();
  for (const key of type.keys(after as never)) {
    const old = type.get(before as never, key);
    const value = type.get(after as never, key);
    if (old === undefined) out.at(codec.keyOf(key)).set(plainOf(inner, value));
    else diff(inner, old, value, out.at(codec.keyOf(key)));
  }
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
