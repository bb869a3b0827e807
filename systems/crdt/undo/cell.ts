/**
 * A cell is a part of a document whose writes overwrite each other: a register, a set's member, the presence of a key
 * or item, or an item's position. Undo handles all cells in the same way, and uses the ids of a cell's live writes to
 * tell its own writes from those of others.
 */
import type { Dot } from "../causal/clock.ts";
import { tableOf } from "../document/container.ts";
import type { Place } from "../document/place.ts";
import type { MovableShape, RegisterShape, SetShape, TableShape } from "../document/shape.ts";
import { placeAfter } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { LwwRegister } from "../types/lww-register.ts";
import type { MvEntry, MvStore } from "../types/mv-store.ts";
import type { OrSetStore } from "../types/or-set.ts";

/**
 * Identifies a cell. For a register, `place` is the register itself. Otherwise it is the container, and `key` selects
 * the member, key or item.
 */
export type CellTarget = {
  readonly aspect: "register" | "member" | "presence" | "slot";
  readonly place: Place;
  readonly key?: unknown;
};

/** A snapshot of a cell (a register, set member, presence flag or item position), with a function to overwrite it. */
export type Cell = {
  /** The ids of the cell's live writes. If there are none, it is [""]. */
  readonly writes: readonly string[];
  readonly value: unknown;
  /** Returns the value that the cell would have without the given writes. At least one other write must remain. */
  valueWithout(writes: ReadonlySet<string>): unknown;
  /**
   * Sets the cell to `value`. Returns true if that changes its visible value, ignoring whether an enclosing container
   * is hidden. Returns null if no operation can write that value.
   */
  write(value: unknown): boolean | null;
};

export function cellOf({ aspect, place, key }: CellTarget): Cell {
  if (aspect === "register") return registerCell(place);
  if (aspect === "member") return memberCell(place, key);
  return aspect === "presence" ? presenceCell(place, key as string) : slotCell(place, key as string);
}

export function nameOf({ actor, counter }: Dot): string {
  return `${counter}@${actor}`;
}

function registerCell(place: Place): Cell {
  const shape = place.shape as RegisterShape;
  const state = place.get<MvStore<unknown> & LwwRegister<unknown>>();
  const dots = shape.readAll === null ? lwwDots(state) : state.entries.map(({ dot }) => dot);
  // In a map, a register or flag without any write is an absent key, so its value is undefined.
  const isInMap = place.parent!.shape.kind === "map";
  const value = isInMap && dots.length === 0 ? undefined : shape.read(state);
  return {
    writes: namesOf(dots),
    value,
    valueWithout: (writes) => shape.read({ ...state, entries: without(state.entries, writes) }),
    write: (next) => {
      if (shape.isEqual(value, next)) return false;
      if (next !== undefined) place.emit(shape.write(place, next));
      else if (isInMap) place.removeFromMap();
      else return null;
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
    value,
    valueWithout: () => true,
    write: (next) => {
      if (next === value) return false;
      place.emit(next ? type.add(place.seen(), place.actor, member) : type.remove(place.get(), member));
      return true;
    },
  };
}

function presenceCell(place: Place, key: string): Cell {
  const { type } = place.shape as TableShape | MovableShape;
  const entries = tableOf(place.get()).get(place.nameOf(key))?.presence.store.entries ?? [];
  const value = type.get(place.get<never>(), key) !== undefined;
  return {
    writes: namesOf(entries.map(({ dot }) => dot)),
    value,
    valueWithout: (writes) => without(entries, writes).every((entry) => entry.value),
    write: (next) => {
      if (next === value) return false;
      const show = "add" in type ? type.add : type.restore;
      place.emit((next ? show : type.remove)(place.get<never>(), place.actor, key));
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
    value: dot,
    valueWithout: () => dot,
    write: (slot) => {
      const position = list().positionOf(id);
      place.emit(placeAfter(list(), place.actor, id, slot as Dot));
      return list().positionOf(id) !== position;
    },
  };
}

function lwwDots({ current }: LwwRegister<unknown>): Dot[] {
  return current === null ? [] : [{ actor: current.actor, counter: current.timeUs }];
}

function namesOf(dots: readonly Dot[]): string[] {
  return dots.length === 0 ? [""] : dots.map(nameOf);
}

function without<T>(entries: readonly MvEntry<T>[], writes: ReadonlySet<string>): MvEntry<T>[] {
  return entries.filter(({ dot }) => !writes.has(nameOf(dot)));
}
