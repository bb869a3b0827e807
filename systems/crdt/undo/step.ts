/**
 * One step of an undo history. For each part of the document that its updates touched, it records how to revert that
 * part. It keeps only the net effect, so an undo never restores a value from the middle of the step.
 */
import { Clock } from "../causal/clock.ts";
import { DotContext } from "../causal/dot-context.ts";
import { tableOf } from "../document/container.ts";
import { generationAt } from "../document/erasure.ts";
import { visibleSpans } from "../document/list-patches.ts";
import type { Place } from "../document/place.ts";
import type { AnyMap, Content, CounterShape, ListOp, ListShape, ListState } from "../document/shape.ts";
import { type MovableShape, plainOf, type TableShape } from "../document/shape.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { DotRange } from "../lists/origin-run.ts";
import type { MvEntry, MvOp, MvStore } from "../types/mv-store.ts";
import type { MapOp } from "../types/or-map.ts";
import type { OrSetOp } from "../types/or-set.ts";
import type { RecordOp } from "../types/record.ts";
import { CANCELS, counter } from "../types/registers.ts";
import { isErasure } from "../types/table.ts";
import { type Cell, type CellTarget, cellOf, isDelete, KEPT, nameOf, originalsOf } from "./cell.ts";

export type ListEntry = {
  readonly aspect: "list";
  readonly place: Place;
  readonly inserted: DotContext;
  /** The inserted elements that the step has deleted again. */
  readonly retracted: DotContext;
  /** The elements from before the step that it deleted. Their content is saved here, because tombstones keep none. */
  readonly deleted: (DotRange & { readonly content: Content })[];
};
export type CellEntry = CellTarget & {
  /**
   * The ids of the earlier writes that this undo step's edits replaced. `value`, below, is the value that those writes
   * gave the cell.
   */
  readonly replaced: readonly string[];
  readonly value: unknown;
  /** The ordinary writes that `value` goes back to. */
  readonly originals: readonly string[];
  /** The ids of the earlier writes that the step's first write has left in place. */
  readonly kept: readonly string[];
  /**
   * Set if only the `kept` writes made the key or item present, so that `value` is false. A restore supersedes them, and
   * an undo must then show the key or item in their place, with these originals.
   */
  readonly holders: readonly string[] | undefined;
  /** True if this user had an ordinary write that kept the key or item present: its creation, restore or claim. */
  readonly wasHeld: boolean;
  /** The value that this step's writes give the cell. */
  readonly written: unknown;
  /** The ids of the writes that this step left in the cell, and of later writes with which an undo restored them. */
  readonly own: Set<string>;
  /** True if this entry is for the presence of a key or item that was absent before the step. */
  readonly isCreation: boolean;
  /** True if the step created the key or item from nothing, instead of restoring a deleted one that had a value. */
  readonly isNew: boolean;
  /** The step's earlier write of the cell, if a peer has overwritten it. It can be undone if that peer restores it. */
  readonly earlier: CellEntry | undefined;
};
export type CounterEntry = {
  readonly aspect: "counter";
  readonly place: Place;
  /** The amount that an undo adds to the counter, before it subtracts the `parts` that are still live. */
  amount: number;
  /**
   * The step's individual additions to a `counter`, each with the ids of its writes. An undo skips an addition that a
   * peer has already removed with the counter's key.
   */
  parts: { readonly amount: number; readonly own: Set<string>; readonly fallback: string | undefined }[];
  /** The counter's earlier additions that this step removed by deleting the counter's key from its map. */
  readonly removed: MvEntry<number>[];
  /** True if this user had a live addition in the `counter` before the step. */
  readonly hadShare: boolean;
};
/**
 * Records whether a map's key was present before the undo step. `place` is the place of that key's value. With
 * `isShared`, only other users' updates had kept it present, and `wasPresent` is false.
 */
export type KeyEntry = {
  readonly aspect: "key";
  readonly place: Place;
  readonly wasPresent: boolean;
  readonly isShared?: true;
  /** True if the step has removed other users' updates of the key, so that its undo keeps the key present for them. */
  readonly removesShared?: boolean;
};
export type Entry = ListEntry | CellEntry | CounterEntry | KeyEntry;

/**
 * An undo step: one entry for each part of the document that it changed. The map's keys come from `partOf`, so they are
 * the same in all steps.
 */
export class Step extends Map<string, Entry> {
  /** The number of the last renaming of dots (renamed-dots.ts) that this step already takes into account. */
  renamedThrough = 0;
  /**
   * For the edited keys and items whose creation had been undone before the step, whether they were visible and empty
   * all the same. Undoing the step leaves those visible.
   */
  wasEmpty: Map<string, boolean> | null = null;
}

const NOTHING = (): void => {};

/**
 * Records an operation in an undo step. Call this before applying the operation at `place`, and call the returned
 * function afterwards.
 */
export function record(step: Step, place: Place, op: unknown): () => void {
  switch (place.shape.kind) {
    case "record":
      return record(step, place.at((op as RecordOp).field), (op as RecordOp).op);
    case "table":
    case "movable":
      return recordItem(step, place, op as MovableOp<unknown>);
    case "map":
      return recordKey(step, place, op as MapOp<unknown, unknown>);
    case "set": {
      const edit = op as OrSetOp<unknown>;
      const members = edit.kind === "add" ? [edit.value] : edit.values;
      return all(members.map((key) => recordCell(step, { aspect: "member", place, key })));
    }
    case "list":
      recordList(step, place, op as ListOp);
      return NOTHING;
    case "counter":
      return recordCounter(step, place, op as MvOp<number>);
    default:
      return recordCell(step, { aspect: "register", place });
  }
}

/** True if the step created the table key or list item at this place, or one that encloses it. */
export function isCreatedBy(step: Step, { parent, key }: Place): boolean {
  if (parent === null) return false;
  const entry = step.get(partOf({ aspect: "presence", place: parent, key }));
  return (entry?.aspect === "presence" && entry.isCreation) || isCreatedBy(step, parent);
}

/** True if a table's key or a movable list's item, whether visible or deleted, still has its type's initial value. */
export function isEmptyItem(container: Place, key: unknown): boolean {
  const { type, inner } = container.shape as TableShape | MovableShape;
  const entry = tableOf(container.get()).get(container.nameOf(key));
  const textOf = (state: unknown): string => JSON.stringify(plainOf(inner, state));
  return entry === undefined || textOf(entry.value) === textOf(type.inner.create());
}

/**
 * Returns the step's additions that are still live in the `counter`. An addition that a peer has removed and restored
 * gets the identity under which it was restored, as its `fallback`.
 */
export function liveParts({ parts }: CounterEntry, place: Place): CounterEntry["parts"] {
  if (parts.length === 0) return [];
  const { entries } = place.get<MvStore<number>>();
  const live = new Set(entries.map(({ dot }) => nameOf(dot)));
  let restored: Map<string, number> | undefined;
  return parts.flatMap((part) => {
    if ([...part.own].some((name) => live.has(name))) return part;
    restored ??= netAdditions(entries.filter(({ fallback }) => fallback !== undefined));
    const fallback = part.fallback ?? [...part.own][0]!;
    return restored.has(fallback) ? { ...part, fallback } : [];
  });
}

/** Returns the amount of each addition by its identity, without the additions that other entries cancel. */
export function netAdditions(entries: readonly MvEntry<number>[]): Map<string, number> {
  const groups = new Map<string, MvEntry<number>[]>();
  for (const entry of entries) {
    let identity = entry.fallback ?? nameOf(entry.dot);
    while (identity.startsWith(CANCELS)) identity = identity.slice(CANCELS.length);
    groups.set(identity, [...(groups.get(identity) ?? []), entry]);
  }
  const net = new Map<string, number>();
  for (const [identity, group] of groups) {
    const amount = counter.valueOf({ entries: group, deferred: new Clock() });
    if (amount !== 0) net.set(identity, amount);
  }
  return net;
}

/** Returns this user's live additions to a counter in a map, and none for any other counter. */
export function ownAdditions(place: Place): MvEntry<number>[] {
  if (place.parent!.shape.kind !== "map") return [];
  return place.get<MvStore<number>>().entries.filter(({ dot }) => dot.actor === place.actor);
}

function recordItem(step: Step, place: Place, { kind, key, op }: MovableOp<unknown>): () => void {
  if (isErasure({ kind, op })) return NOTHING;
  recordEmptiness(step, place, key);
  if (kind === "update") return record(step, place.at(key), op);
  const isMove = kind === "place" && place.get<MovableList<unknown>>().slotOf(key) !== undefined;
  return recordCell(step, { aspect: isMove ? "slot" : "presence", place, key });
}

function recordEmptiness(step: Step, place: Place, key: unknown): void {
  const entries = tableOf(place.get()).get(place.nameOf(key))?.presence.store.entries;
  if (!entries?.some((it) => undoesCreation(it) || it.fallback?.includes(KEPT))) return;
  const part = partOf({ aspect: "presence", place, key });
  step.wasEmpty ??= new Map();
  if (!step.wasEmpty.has(part)) step.wasEmpty.set(part, !place.at(key).isHidden() && isEmptyItem(place, key));
}

function undoesCreation({ value, fallback }: MvEntry<unknown>): boolean {
  return !value && fallback !== undefined;
}

function recordKey(step: Step, place: Place, op: MapOp<unknown, unknown>): () => void {
  if (op.kind === "remove")
    return op.erasure ? NOTHING : all(op.keys.map((key) => recordRemoval(step, place.at(key), op.clock)));
  const value = place.at(op.key);
  const updates = place.get<AnyMap>().entries.get(place.nameOf(op.key))?.updates;
  if (updates === undefined || updates.isEmpty) recordPresence(step, value, false);
  else if (updates.get(place.actor) === 0 && (value.shape.kind === "map" || value.shape.kind === "set"))
    entryOf(step, { aspect: "key", place: value, wasPresent: false, isShared: true });
  return op.kind === "update" ? record(step, value, op.op) : NOTHING;
}

/**
 * Records the removal of a map's key. A map drops a removed value instead of hiding it, so the step saves every part
 * of that value. The removal affects only the writes that `clock` covers.
 */
function recordRemoval(step: Step, place: Place, clock: Clock): () => void {
  const { shape, parent } = place;
  const { updates } = parent!.get<AnyMap>().entries.get(parent!.nameOf(place.key))!;
  if (!updates.some((actor, counter) => clock.has(actor, counter))) return NOTHING;
  recordPresence(step, place, true);
  if (updates.some((actor, counter) => actor !== place.actor && clock.has(actor, counter))) {
    const part = partOf({ aspect: "key", place });
    const entry = step.get(part) as KeyEntry | undefined;
    if (entry?.wasPresent) step.set(part, { ...entry, removesShared: true });
  }
  if (shape.kind === "map")
    return all(shape.type.keys(place.get<AnyMap>()).map((key) => recordRemoval(step, place.at(key), clock)));
  if (shape.kind === "set")
    return all(shape.type.values(place.get()).map((key) => recordCell(step, { aspect: "member", place, key })));
  if (shape.kind !== "counter") return recordCell(step, { aspect: "register", place });
  const entry = counterEntry(step, place);
  const entries = place.get<MvStore<number>>().entries.filter(({ dot }) => clock.has(dot.actor, dot.counter));
  entry.amount += liveParts(entry, place).reduce((rest, { amount }) => rest - amount, shape.read({ entries }));
  const added = new Set(entry.parts.map(({ own: [original], fallback }) => fallback ?? original));
  entry.parts = [];
  for (const each of entries) if (!added.has(each.fallback ?? nameOf(each.dot))) entry.removed.push(each);
  return NOTHING;
}

/**
 * Records whether a map's key was present before the step. A register needs no such entry, because its cell's value is
 * undefined while the key is absent.
 */
function recordPresence(step: Step, place: Place, wasPresent: boolean): void {
  if (place.shape.kind === "register") return;
  const entry: KeyEntry = { aspect: "key", place, wasPresent };
  if (entryOf(step, entry).isShared) step.set(partOf(entry), entry);
}

function recordCell(step: Step, target: CellTarget): () => void {
  const before = cellOf(target);
  const { writes } = before;
  const part = partOf(target);
  const earlier = step.get(part) as CellEntry | undefined;
  const isCreation = earlier?.isCreation ?? (target.aspect === "presence" && before.value === false);
  const isNew = earlier?.isNew ?? (isCreation && isEmptyItem(target.place, target.key));
  return () => {
    const after = cellOf(target);
    const kept = after.writes.filter((name) => name !== "" && writes.includes(name));
    const added = kept.length === 0 ? after.writes : after.writes.filter((name) => !kept.includes(name));
    const replaced = kept.length === 0 ? writes : writes.filter((name) => !kept.includes(name));
    if (added.length === 0 && replaced.length === 0) return;
    const value = kept.length > 0 && replaced.length > 0 ? before.valueWithout(new Set(kept)) : before.value;
    const written = kept.length > 0 && added.length > 0 ? after.valueWithout(new Set(kept)) : after.value;
    // An undo that only removes a write adds no new one. Record the remaining writes and "" (no write) instead, so that
    // it can be redone while the cell still has those writes, or has none.
    const own = new Set(added.length > 0 ? added : [...kept, ""]);
    const { aspect, place, key } = target;
    // A restore supersedes the undo of the item's creation, so remember that undo.
    const isKept = aspect === "presence" && before.entries.some(undoesCreation);
    if (earlier !== undefined && isContinued(earlier, before, replaced)) {
      // Keep the ids of the step's earlier writes, because a peer's undo can restore one of them.
      const all = earlier.own.has("") ? own : earlier.own;
      for (const name of own) all.add(name);
      const superseded = earlier.kept.filter((name) => replaced.includes(name));
      const base = superseded.length > 0 ? inPlaceOfHolders(earlier) : earlier;
      const originals = isKept && base.value === true ? [KEPT, ...base.originals] : base.originals;
      step.set(part, { ...base, own: all, written, originals, replaced: [...base.replaced, ...superseded] });
      return;
    }
    const wasHeld =
      aspect === "presence" &&
      before.entries.some((it) => it.dot.actor === place.actor && it.value === true && it.fallback === undefined);
    // An item's restore can later supersede the writes that this one has left in place, so name those too.
    const isShown = aspect === "presence" && before.value === true;
    const originals = originalsOf(before, value, isShown ? writes : replaced);
    if (isShown && isKept) originals.unshift(KEPT);
    const holders = isShown && value === false ? [KEPT, ...originalsOf(before, true, kept)] : undefined;
    step.set(part, {
      aspect,
      place,
      key,
      value,
      originals,
      kept,
      holders,
      wasHeld,
      replaced,
      written,
      own,
      isCreation,
      isNew,
      earlier,
    });
  };
}

/** Returns the entry as it must be reverted once the writes that it has left in place are superseded. */
export function inPlaceOfHolders(entry: CellEntry): CellEntry {
  return entry.holders === undefined ? entry : { ...entry, value: true, originals: entry.holders, holders: undefined };
}

/**
 * True if a write that has replaced the writes `replaced` continues the step's `earlier` entry. If a peer has written
 * the cell in between, the write starts a new entry, so that an undo goes back only to the peer's value. In a
 * presence flag only a peer's delete counts, because the other writes of peers stay in place next to this user's.
 */
function isContinued({ aspect, own, kept }: CellEntry, before: Cell, replaced: readonly string[]): boolean {
  if (!replaced.some((name) => own.has(name))) return false;
  if (aspect !== "presence") return replaced.every((name) => own.has(name) || kept.includes(name));
  const others = before.entries.filter(({ dot }) => !own.has(nameOf(dot)));
  return !others.some(isDelete);
}

function recordCounter(step: Step, place: Place, op: MvOp<number>): () => void {
  const entry = counterEntry(step, place);
  if ("dot" in op) {
    entry.parts.push({ amount: op.value, own: new Set([nameOf(op.dot)]), fallback: op.fallback });
    return NOTHING;
  }
  const { read } = place.shape as CounterShape;
  const before = read(place.get());
  return () => {
    entry.amount += before - read(place.get());
  };
}

function recordList(step: Step, place: Place, op: ListOp): void {
  const { inserted, retracted, deleted } = entryOf<ListEntry>(step, {
    aspect: "list",
    place,
    inserted: new DotContext(),
    retracted: new DotContext(),
    deleted: [],
  });
  if ((place.shape as ListShape).family !== "origin") return;
  if (op.kind === "insert") {
    inserted.addRange(op.dot.actor, op.dot.counter, op.dot.counter + op.content.length - 1);
    return;
  }
  const spans = visibleSpans(place.get<ListState>(), op.ranges, op.ranges.length > 1);
  for (const { actor, counter, length, content } of spans) {
    // Save only elements that this step did not insert itself. Each pair of bounds encloses, exclusively, a range of
    // such elements.
    const bounds = [counter - 1, ...inserted.within(actor, counter, counter + length - 1), counter + length];
    for (let i = 0; i < bounds.length; i += 2) {
      const first = bounds[i]! + 1;
      const older = content!.slice(first - counter, bounds[i + 1]! - counter);
      if (older.length > 0) deleted.push({ actor, counter: first, length: older.length, content: older });
      if (i > 0) retracted.addRange(actor, bounds[i - 1]!, bounds[i]!);
    }
  }
}

function counterEntry(step: Step, place: Place): CounterEntry {
  const known = step.get(partOf({ aspect: "counter", place })) as CounterEntry | undefined;
  if (known !== undefined) return known;
  const hadShare = ownAdditions(place).length > 0;
  return entryOf<CounterEntry>(step, { aspect: "counter", place, amount: 0, parts: [], removed: [], hadShare });
}

/**
 * Returns the step's entry for the same part of the document as `first`. If there is none, adds `first` and returns it.
 */
function entryOf<E extends Entry>(step: Step, first: E): E {
  const part = partOf(first);
  if (!step.has(part)) step.set(part, first);
  return step.get(part) as E;
}

/**
 * Returns the key under which an undo step stores a part of the document. The key encodes the kind of entry (`aspect`),
 * the part's path, and the erasure counts along that path, so an erasure gives the part a new key.
 */
export function partOf({ aspect, place, key }: Pick<CellTarget, "place" | "key"> & Pick<Entry, "aspect">): string {
  if (key === undefined) return aspect + pathOf(place);
  return aspect + pathOf(place) + segmentOf(place, key);
}

function pathOf({ parent, key }: Place): string {
  if (parent === null) return "";
  return parent.shape.kind === "causal" ? pathOf(parent) : pathOf(parent) + segmentOf(parent, key);
}

/** Encodes one segment of a path. A string is prefixed with its length, so that different paths never collide. */
function segmentOf(parent: Place, key: unknown): string {
  const generation = generationAt(parent, key);
  const name = parent.nameOf(key);
  return typeof name === "string" ? `/${generation},${name.length}:${name}` : `/${generation},${name}`;
}

function all(calls: readonly (() => void)[]): () => void {
  return () => {
    for (const call of calls) call();
  };
}
