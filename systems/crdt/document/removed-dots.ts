/**
 * Finds the dots that an operation or a merge may remove from a list, a set or a map (removals.ts). The results for
 * sets and maps also have the new dots, because a peer must learn of a dot that is added and removed before it catches
 * up.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Actor } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal } from "../causal/dot-store.ts";
import { contextOf, keepIndexed } from "../causal/live-index.ts";
import type { IdentifierList } from "../lists/identifier-list.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import { firstSlotOf, type MovableList } from "../lists/movable-state.ts";
import type { OriginList } from "../lists/origin-list.ts";
import { type DotRange, rangesOf } from "../lists/origin-run.ts";
import type { MvStore } from "../types/mv-store.ts";
import type { MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { isErasure } from "../types/table.ts";
import { entryEditedBy } from "./container.ts";
import { forEachDotOf, type Visit } from "./footprint.ts";
import { unionOf } from "./removals.ts";
import type { AnyMap, ListOp, Shape } from "./shape.ts";

type Keyed = OrSetStore<unknown> | AnyMap;

/** If an incoming set or map has at most this many dots, all are recorded, without a search for those already gone. */
const FEW_INCOMING = 4;
/** Up to this many dots, a set or map is scanned for its removed dots whenever a peer needs all of them. */
export const SCANNED_DOTS_MAX: Knob = { value: 256 };

/**
 * Returns the dots that a value keeps track of, among which a partial state names the removed ones. Returns null for a
 * value in which removals leave no growing trace, such as a register.
 */
export function trackedDotsOf(shape: Shape, state: unknown): DotContext | null {
  if (shape.kind === "movable") return (state as MovableList<unknown>).slots.deleted;
  if (shape.kind === "causal") return isKeyed(shape.inner) ? (state as Causal<unknown>).seen : null;
  if (shape.kind !== "list" || shape.family === "opaque") return null;
  return shape.family === "origin" ? (state as OriginList<unknown>).deleted : (state as IdentifierList<unknown>).seen;
}

/**
 * Returns the dots that `op` may remove from the innermost list, set or map that it edits, or null if there are none.
 * `before` is the state before the operation's update, and undefined if the value is new.
 */
export function removedBy(shape: Shape, before: unknown, op: unknown): readonly DotRange[] | null {
  if (shape.kind === "record") {
    const { field, op: inner } = op as RecordOp;
    return removedBy(shape.fields.get(field)!, (before as RecordState | undefined)?.[field], inner);
  }
  if (shape.kind === "list")
    return shape.family !== "opaque" && (op as ListOp).kind === "delete" ? (op as { ranges: DotRange[] }).ranges : null;
  if (shape.kind === "table" || shape.kind === "movable") {
    const edit = op as MovableOp<unknown>;
    if (edit.kind === "update")
      return removedBy(shape.inner, before === undefined ? before : entryEditedBy(shape, before, edit)?.value, edit.op);
    // The tombstone of an item's first slot is enough, because a receiver then deletes the item's other slots itself.
    return shape.kind === "movable" && isErasure(edit) ? [{ ...firstSlotOf(edit.key), length: 1 }] : null;
  }
  if (shape.kind !== "causal" || !isKeyed(shape.inner)) return null;
  const ranges: DotRange[] = [];
  // A key and its value often have the same dot, so skip a repetition.
  const visit: Visit = (actor, counter) => {
    const last = ranges.at(-1);
    if (last?.counter !== counter || last.actor !== actor) ranges.push({ actor, counter, length: 1 });
  };
  const store = (before as Causal<Keyed> | undefined)?.store;
  forEachDotOf(shape.inner, store, op, visit);
  if (ranges.length === 0) return null;
  forEachReplaced(shape.inner, store, op, ranges[0]!.actor, visit);
  return ranges;
}

/** Visits the actor's dots in the clocks of the keys and the member that `op` edits, because a new dot replaces them. */
function forEachReplaced(shape: Shape, store: Keyed | undefined, op: unknown, actor: Actor, visit: Visit): void {
  const edit = op as MapOp<unknown, unknown> | OrSetOp<unknown>;
  if (!isKeyed(shape) || edit.kind === "remove") return;
  const entry = store?.entries.get(shape.codec.keyOf("key" in edit ? edit.key : edit.value));
  if (entry === undefined) return;
  const counter = ("adds" in entry ? entry.adds : entry.updates).get(actor);
  if (counter > 0) visit(actor, counter);
  if (shape.kind === "map" && edit.kind === "update")
    forEachReplaced(shape.inner, entry.value as Keyed, edit.op, actor, visit);
}

/** Returns the dots that merging `theirs` may remove from `before`, whose `trackedDotsOf` must not be null. */
export function removedByMerge(shape: Shape, before: unknown, theirs: unknown): DotRange[] {
  const [known, incoming] = [trackedDotsOf(shape, before)!, trackedDotsOf(shape, theirs)!];
  if (shape.kind === "causal") {
    const [store, part] = [(before as Causal<Keyed>).store, (theirs as Causal<Keyed>).store];
    const ranges = incoming.hasMoreThan(FEW_INCOMING)
      ? [incoming.without(known), liveDotsIn(shape.inner, store, incoming)].flatMap(rangesOf)
      : rangesOf(incoming);
    forEachShared(shape.inner, store, part, (actor, counter) => ranges.push({ actor, counter, length: 1 }));
    return ranges.length > FEW_INCOMING ? rangesOf(unionOf([ranges])) : ranges;
  }
  const dots = incoming.without(known);
  if (shape.kind === "list" && shape.family === "identifier") {
    for (const range of rangesOf(incoming))
      for (const { actor, counter, length } of (before as IdentifierList<unknown>).spansOf(range))
        dots.addRange(actor, counter, counter + length - 1);
  }
  return rangesOf(dots);
}

/** Visits the clocks of the keys and members of `store` that `theirs` has too, because a later dot may replace one. */
function forEachShared(shape: Shape, store: Keyed, theirs: Keyed, visit: Visit): void {
  if (!isKeyed(shape)) return;
  for (const [id, { value }] of theirs.entries) {
    const entry = store.entries.get(id);
    if (entry === undefined) continue;
    ("adds" in entry ? entry.adds : entry.updates).forEach(visit);
    if (shape.kind === "map") forEachShared(shape.inner, entry.value as Keyed, value as Keyed, visit);
  }
}

/** Returns the live dots of a dot store, at any depth. With `among`, it returns only those that are in that context. */
export function liveDotsIn(shape: Shape, store: unknown, among?: DotContext): DotContext {
  return contextOf((add) => {
    const visit: Visit =
      among === undefined ? add : (actor, counter) => among.has(actor, counter) && add(actor, counter);
    if (isKeyed(shape)) shape.type.store.forEachLive(store as never, visit, among);
    else for (const { dot } of (store as MvStore<unknown>).entries) visit(dot.actor, dot.counter);
  });
}

/** Returns all dots that a set or a map with very many dots has removed, and null for any other value. */
export function removedFromLarge(shape: Shape, state: unknown): DotRange[] | null {
  if (shape.kind !== "causal" || !trackedDotsOf(shape, state)?.hasMoreThan(SCANNED_DOTS_MAX.value)) return null;
  const { seen, store } = state as Causal<unknown>;
  return rangesOf(seen.without(liveDotsIn(shape.inner, store)));
}

/** Indexes the dots of a large set or map as it grows or loads, so that its first catch-up need not. */
export function indexDots(shape: Shape, state: unknown): void {
  if (shape.kind === "causal") indexDots(shape.inner, (state as Causal<unknown>).store);
  else if (isKeyed(shape)) keepIndexed((state as Keyed).entries, shape.type.store.nested);
}

function isKeyed(shape: Shape): shape is Extract<Shape, { kind: "set" | "map" }> {
  return shape.kind === "set" || shape.kind === "map";
}
