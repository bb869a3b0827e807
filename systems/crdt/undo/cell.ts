/**
 * A cell is a part of a document whose writes overwrite each other: a register, a set's member, the presence of a key
 * or item, or an item's position. Undo handles all cells in the same way, and uses the ids of a cell's live writes to
 * tell its own writes from those of others.
 */
import { Clock, type Dot } from "../causal/clock.ts";
import { tableOf } from "../document/container.ts";
import type { Place } from "../document/place.ts";
import type { MovableShape, RegisterShape, SetShape, TableShape } from "../document/shape.ts";
import { placeAfter } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { LwwOp, LwwRegister } from "../types/lww-register.ts";
import { effectiveEntries, type MvEntry, type MvOp, type MvStore } from "../types/mv-store.ts";
import type { OrSetStore } from "../types/or-set.ts";
import type { TableOp } from "../types/table.ts";

/**
 * Identifies a cell. For a register, `place` is the register itself. Otherwise it is the container, and `key` selects
 * the member, key or item.
 */
export type CellTarget = {
  readonly aspect: "register" | "member" | "presence" | "slot";
  readonly place: Place;
  readonly key?: unknown;
};

/** A snapshot of a cell (a register, set member, presence flag or item position), with functions to change it. */
export type Cell = {
  /** The ids of the cell's live writes. If there are none, it is [""]. */
  readonly writes: readonly string[];
  /** The ids of the live fallback writes (writes made by an undo) whose value equals the cell's current value. */
  readonly fallbacks: readonly string[];
  /** The live writes of a multi-value register, a flag or a presence flag. Other cells have none. */
  readonly entries: readonly MvEntry<unknown>[];
  readonly value: unknown;
  /** Returns the ids of the writes with which undos have restored one of `writes`, unless another write beats them. */
  copiesOf(writes: ReadonlySet<string>): readonly string[];
  isEqual(a: unknown, b: unknown): boolean;
  /** Returns the value that the cell would have without the given writes. At least one other write must remain. */
  valueWithout(writes: ReadonlySet<string>): unknown;
  /** Sets the cell to `value`. Returns true if that changes it, ignoring whether an enclosing container is hidden. */
  write(value: unknown, fallback: Fallback): boolean;
  /**
   * Replaces this user's live write, and the fallback writes in `copies`, by `value`. It keeps the concurrent writes of
   * others. Returns false if no operation is needed. This method is absent if the cell holds only one write at a time.
   */
  replaceOwn?(value: unknown, fallback: Fallback, copies?: readonly string[]): boolean;
};

/**
 * Undefined for an ordinary write. A string makes a fallback write, which loses to concurrent ordinary writes if the
 * cell's type supports that. The string is a result of `fallbackOf`, so that the authors of the restored writes can
 * recognize them, and still undo them.
 */
export type Fallback = string | undefined;
/** Makes a multi-value write. It supersedes the writes in `clock`, or all of them if `clock` is omitted. */
type MvWrite = (value: unknown, fallback: Fallback, clock?: Clock) => void;

/**
 * Stands among the originals of a presence flag's fallback write if the creation of the key or item has been undone. It
 * is then visible only for the sake of other users' edits in it.
 */
export const KEPT = "kept";
const ONLY_KEPT: ReadonlySet<string> = new Set([KEPT]);
/** Maximum number of restored writes that a fallback write names. */
const ORIGINALS_MAX = 9;
const NONE: readonly never[] = [];
const noCopies = (): readonly string[] => NONE;

/** Returns the ids of those of a cell's `writes` that have `value`. A fallback write stands for what it has restored. */
export function originalsOf({ entries, isEqual }: Cell, value: unknown, writes: readonly string[]): string[] {
  const originals: string[] = [];
  for (const { dot, fallback, value: written } of entries)
    if (isEqual(written, value) && writes.includes(nameOf(dot)))
      originals.push(...(fallback?.split(" ") ?? [nameOf(dot)]));
  return originals;
}

/** True if a write of a presence flag deletes its key or item, instead of undoing a creation or a restore. */
export function isDelete({ value, fallback }: MvEntry<unknown>): boolean {
  return value === false && fallback === undefined;
}

/** Returns the identity of a fallback write that restores the writes with these ids. */
export function fallbackOf(originals: readonly string[]): string {
  if (originals.length < 2) return originals[0] ?? "";
  return [...new Set(originals.filter((name) => name !== ""))].slice(0, ORIGINALS_MAX).join(" ");
}

export function cellOf({ aspect, place, key }: CellTarget): Cell {
  if (aspect === "register") return (place.shape as RegisterShape).readAll === null ? lwwCell(place) : mvCell(place);
  if (aspect === "member") return memberCell(place, key);
  return aspect === "presence" ? presenceCell(place, key as string) : slotCell(place, key as string);
}

export function nameOf({ actor, counter }: Dot): string {
  return `${counter}@${actor}`;
}

/** Returns a clock that covers everything that this user has written in the causal type around `place`. */
export function ownClockOf(place: Place): Clock {
  return Clock.of([{ actor: place.actor, counter: place.seen().max(place.actor) }]);
}

function lwwCell(place: Place): Cell {
  const { read, write, isEqual } = place.shape as RegisterShape;
  const { current } = place.get<LwwRegister<unknown>>();
  const value = read({ current });
  return {
    writes: [current === null ? "" : nameOf({ actor: current.actor, counter: current.timeUs })],
    fallbacks: NONE,
    entries: NONE,
    copiesOf: noCopies,
    value,
    isEqual,
    valueWithout: () => value,
    write: (next) => {
      if (isEqual(value, next)) return false;
      if (next !== undefined) place.emit(write(place, next), true);
      else place.emit({ ...(write(place, value) as LwwOp<unknown>), value: undefined, isUnset: true }, true);
      return true;
    },
  };
}

function mvCell(place: Place): Cell {
  const shape = place.shape as RegisterShape;
  const store = snapshotOf(place.get<MvStore<unknown>>().entries);
  // In a map, a register or flag without any write is an absent key, so its value is undefined.
  const isInMap = place.parent!.shape.kind === "map";
  const value = isInMap && store.entries.length === 0 ? undefined : shape.read(store);
  const write: MvWrite = (next, fallback, clock) =>
    place.emit(amended(shape.write(place, next) as MvOp<unknown>, fallback, clock));
  return {
    writes: namesOf(store.entries.map(({ dot }) => dot)),
    fallbacks: fallbacksOf(store, (other) => shape.isEqual(other, value)),
    entries: store.entries,
    copiesOf: (writes) => copiesOf(store, writes),
    value,
    isEqual: shape.isEqual,
    valueWithout: (writes) => shape.read(without(store, writes)),
    write: (next, fallback) => {
      if (shape.isEqual(value, next)) return false;
      if (next !== undefined) write(next, fallback);
      else if (isInMap) place.removeFromMap();
      else write(undefined, "");
      return true;
    },
    replaceOwn: (next, fallback, copies) => {
      if (next === undefined && isInMap) place.removeFromMap(ownClockOf(place));
      else write(next, next === undefined ? "" : fallback, ownWriteOf(store, place, copies));
      return true;
    },
  };
}

function memberCell(place: Place, member: unknown): Cell {
  const { type, codec } = place.shape as SetShape;
  const entry = place.get<OrSetStore<unknown>>().entries.get(codec.keyOf(member));
  const value = entry !== undefined;
  return {
    writes: namesOf(entry?.adds.entries ?? []),
    fallbacks: NONE,
    entries: NONE,
    copiesOf: noCopies,
    value,
    isEqual: Object.is,
    valueWithout: () => true,
    write: (next) => {
      if (next === value) return false;
      place.emit(next ? type.add(place.seen(), place.actor, member) : type.remove(place.get(), member));
      return true;
    },
    replaceOwn: (next) => {
      if (!next) place.emit({ kind: "remove", clock: ownClockOf(place), values: [member] });
      return !next;
    },
  };
}

function presenceCell(place: Place, key: string): Cell {
  const { type } = place.shape as TableShape | MovableShape;
  const store = snapshotOf(tableOf(place.get()).get(place.nameOf(key))?.presence.store.entries ?? []);
  const value = type.get(place.get<never>(), key) !== undefined;
  const write: MvWrite = (next, fallback, clock) => {
    const show = "add" in type ? type.add : type.restore;
    const edit = (next ? show : type.remove)(place.get<never>(), place.actor, key) as TableOp<unknown, unknown>;
    place.emit(Object.assign(edit, { op: amended(edit.op as MvOp<unknown>, fallback, clock) }), true);
  };
  return {
    writes: namesOf(store.entries.map(({ dot }) => dot)),
    fallbacks: fallbacksOf(store, (other) => other === value),
    entries: store.entries,
    copiesOf: (writes) => copiesOf(store, writes),
    value,
    isEqual: Object.is,
    valueWithout: (writes) => effectiveEntries(without(store, writes)).every((entry) => entry.value),
    write: (next, fallback) => {
      if (next !== value) write(next, fallback);
      return next !== value;
    },
    replaceOwn: (next, fallback, copies) => {
      write(next, fallback, ownWriteOf(store, place, copies));
      return true;
    },
  };
}

function slotCell(place: Place, id: string): Cell {
  // Look the state up on each use, because applying an operation can replace it by a copy.
  const list = (): MovableList<unknown> => place.get();
  const { dot } = list().slotOf(id)!;
  return {
    writes: [nameOf(dot)],
    fallbacks: NONE,
    entries: NONE,
    copiesOf: noCopies,
    value: dot,
    isEqual: Object.is,
    valueWithout: () => dot,
    write: (slot) => {
      const position = list().positionOf(id);
      place.emit(placeAfter(list(), place.actor, id, slot as Dot));
      return list().positionOf(id) !== position;
    },
  };
}

function amended(op: MvOp<unknown>, fallback: Fallback, supersedes: Clock = op.supersedes): MvOp<unknown> {
  const { dot, value } = op;
  return fallback === undefined ? { dot, supersedes, value } : { dot, supersedes, value, fallback };
}

function ownWriteOf({ entries }: MvStore<unknown>, { actor }: Place, copies: readonly string[] = []): Clock {
  return Clock.of(entries.flatMap(({ dot }) => (dot.actor === actor || copies.includes(nameOf(dot)) ? [dot] : [])));
}

/** True if a key or an item is visible only for the sake of the edits in it. */
export function isKept(container: Place, key: unknown): boolean {
  const store = tableOf(container.get()).get(container.nameOf(key))?.presence.store;
  return store !== undefined && copiesOf(store, ONLY_KEPT).length > 0;
}

function copiesOf({ entries }: MvStore<unknown>, writes: ReadonlySet<string>): string[] {
  if (entries.every(({ fallback }) => !fallback)) return [];
  if (entries.some(({ dot, fallback }) => fallback === undefined && !writes.has(nameOf(dot)))) return [];
  const isCopy = ({ fallback }: MvEntry<unknown>): boolean =>
    Boolean(fallback) && fallback!.split(" ").some((name) => writes.has(name));
  return entries.filter(isCopy).map(({ dot }) => nameOf(dot));
}

function fallbacksOf({ entries }: MvStore<unknown>, holds: (value: unknown) => boolean): string[] {
  return entries.filter(({ value, fallback }) => fallback !== undefined && holds(value)).map(({ dot }) => nameOf(dot));
}

function namesOf(dots: readonly Dot[]): string[] {
  return dots.length === 0 ? [""] : dots.map(nameOf);
}

/** Returns a store with a copy of the entries, because later operations change the array in place. */
function snapshotOf<T>(entries: readonly MvEntry<T>[]): MvStore<T> {
  return { entries: entries.slice(), deferred: new Clock() };
}

function without<T>({ entries }: MvStore<T>, writes: ReadonlySet<string>): MvStore<T> {
  return snapshotOf(entries.filter(({ dot }) => !writes.has(nameOf(dot))));
}
