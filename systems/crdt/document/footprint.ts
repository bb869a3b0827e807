/**
 * Computes the footprint of a local update: the dots that it adds to and removes from sets, maps and registers. An
 * update that deletes a member or a key is sent as a partial state, so that it does not reveal what it deleted. The
 * footprint keeps that state as small as the update. It also saves the search for the collection's live dots.
 */
import { type Actor, Clock } from "../causal/clock.ts";
import { DotContext } from "../causal/dot-context.ts";
import type { Causal } from "../causal/dot-store.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import type { MvOp, MvStore } from "../types/mv-store.ts";
import type { MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import type { ValueKey } from "../value-codec.ts";
import { entryEditedBy } from "./container.ts";
import type { Marks } from "./marks.ts";
import type { AnyMap, Shape } from "./shape.ts";

export type Visit = (actor: Actor, counter: number) => void;
/** Maps the state of each set, map or register after an update to the dots that the update has added or removed. */
export type Footprint = Map<unknown, DotContext>;

/** Returns the footprint of the operations that have turned the state `before` into `after`. */
export function footprintOf(
  shape: Shape,
  before: RecordState,
  after: RecordState,
  ops: readonly RecordOp[],
): Footprint {
  const footprint: Footprint = new Map();
  for (const op of ops) addOperation(footprint, shape, before, after, op);
  return footprint;
}

/**
 * Returns the delta of a set, map or register that has exactly the dots of one update. `marks` must be the change index
 * (marks.ts) of that update alone, and may be modified.
 */
export function cutToFootprint(footprint: Footprint, inner: Shape, state: unknown, marks: Marks): Causal<unknown> {
  const seen = footprint.get(state) ?? new DotContext();
  return { seen, store: restrict(inner, (state as Causal<unknown>).store, marks, seen) };
}

/**
 * Adds the dots of `op` to `footprint`. `before` and `after` are the value that `op` edits, before and after the
 * update. `before` is undefined if the update has created or erased the enclosing key or item.
 */
function addOperation(footprint: Footprint, shape: Shape, before: unknown, after: unknown, op: unknown): void {
  if (shape.kind === "record") {
    const { field, op: inner } = op as RecordOp;
    const old = (before as RecordState | undefined)?.[field];
    addOperation(footprint, shape.fields.get(field)!, old, (after as RecordState)[field], inner);
  } else if (shape.kind === "table" || shape.kind === "movable") {
    const edit = op as MovableOp<unknown>;
    const entry = edit.kind === "update" ? entryEditedBy(shape, after, edit) : undefined;
    const old = before === undefined ? undefined : entryEditedBy(shape, before, edit);
    if (entry !== undefined) addOperation(footprint, shape.inner, old?.value, entry.value, edit.op);
  } else if (shape.kind === "causal") {
    if (!footprint.has(after)) footprint.set(after, new DotContext());
    const dots = footprint.get(after)!;
    const store = (before as Causal<unknown> | undefined)?.store;
    forEachDotOf(shape.inner, store, op, (actor, counter) => dots.add(actor, counter));
  }
}

/** Visits the operation's own dot first, and then the dots that it removes from the earlier `store`. */
export function forEachDotOf(shape: Shape, store: unknown, op: unknown, visit: Visit): void {
  const edit = op as MapOp<unknown, unknown> | OrSetOp<unknown> | MvOp<unknown>;
  const addIfIn = (clock: Clock) => (actor: string, counter: number) =>
    void (clock.has(actor, counter) && visit(actor, counter));
  if ("dot" in edit) visit(edit.dot.actor, edit.dot.counter);
  if ("erasure" in edit) visit(edit.erasure!.actor, edit.erasure!.counter);
  if (!("kind" in edit)) {
    const add = addIfIn(edit.supersedes);
    if (!edit.supersedes.isEmpty)
      for (const { dot } of (store as MvStore<unknown> | undefined)?.entries ?? []) add(dot.actor, dot.counter);
  } else if (shape.kind === "set" && "values" in edit) {
    const entries = (store as OrSetStore<unknown> | undefined)?.entries;
    for (const member of edit.values) entries?.get(shape.codec.keyOf(member))?.adds.forEach(addIfIn(edit.clock));
  } else if (shape.kind === "map") {
    const entryOf = (key: unknown) => (store as AnyMap | undefined)?.entries.get(shape.codec.keyOf(key));
    if (edit.kind === "update") forEachDotOf(shape.inner, entryOf(edit.key)?.value, edit.op, visit);
    if (!("keys" in edit)) return;
    for (const { updates, value } of edit.keys.flatMap((key) => entryOf(key) ?? [])) {
      updates.forEach(addIfIn(edit.clock));
      shape.type.store.nested!.forEachLive(value, addIfIn(edit.clock));
    }
  }
}

/** Returns the part of a dot store whose dots are in `dots`. It visits only the keys in the change index `marks`. */
function restrict(shape: Shape, store: unknown, marks: Marks, dots: DotContext): unknown {
  if (shape.kind !== "set" && shape.kind !== "map") {
    const { entries } = store as MvStore<unknown>;
    return { entries: entries.filter(({ dot }) => dots.has(dot.actor, dot.counter)), deferred: new Clock() };
  }
  const part = new Map<ValueKey, unknown>();
  for (const [id, child] of marks.children ?? []) {
    const entry = (store as OrSetStore<unknown> | AnyMap).entries.get(id);
    if (entry === undefined) continue;
    const live = ("adds" in entry ? entry.adds : entry.updates).copy();
    live.retain((actor, counter) => dots.has(actor, counter));
    if (shape.kind === "set") {
      if (!live.isEmpty) part.set(id, { ...entry, adds: live });
      continue;
    }
    const value = restrict(shape.inner, entry.value, child, dots);
    // Raise the key's `updates` clock, which must cover every live dot in its value. Such a dot can be older than this
    // update, because the dot of a removed member may still be live in a nested key.
    shape.type.store.nested!.forEachLive(value, (actor, counter) => live.raise(actor, counter));
    if (!live.isEmpty) part.set(id, { ...entry, updates: live, value });
    // The key is left out of the delta, and its node in `marks` with it. Record its updates on the map's node instead.
    else marks.addChanges(child.addUpdatesTo(new Clock()));
  }
  return { entries: part, deferred: new Map() };
}
