/**
 * Extracts a partial state (a delta) from a document's state, given an index of what certain updates changed
 * (marks.ts). A peer that lacks only those updates gets the same result from merging the delta as from merging the
 * whole state. The delta shares objects with the state, so encode it at once.
 */
import { type Actor, Clock, type Dot } from "../causal/clock.ts";
import { DotContext } from "../causal/dot-context.ts";
import type { Causal } from "../causal/dot-store.ts";
import { type Entry, holdersOf } from "../causal/live-index.ts";
import { IdentifierList } from "../lists/identifier-list.ts";
import { MovableList } from "../lists/movable-state.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { DotRange } from "../lists/origin-run.ts";
import type { MvStore } from "../types/mv-store.ts";
import type { OrSetStore } from "../types/or-set.ts";
import type { RecordState } from "../types/record.ts";
import type { ValueKey } from "../value-codec.ts";
import { type AnyTable, tableOf } from "./container.ts";
import { isErasureActor } from "./erasure.ts";
import { cutToFootprint, type Footprint } from "./footprint.ts";
import { Marks } from "./marks.ts";
import { liveDotsIn } from "./removed-dots.ts";
import type { AnyMap, MovableShape, Shape, TableShape } from "./shape.ts";

const NO_MARKS = new Marks();

/**
 * Returns a delta with the parts of `state` that the change index `marks` lists as changed. Registers and plain
 * counters are included whole. If `marks` covers a single update, pass its `footprint` for a smaller delta.
 */
export function cut(shape: Shape, state: unknown, marks: Marks, footprint?: Footprint): unknown {
  switch (shape.kind) {
    case "record": {
      const part = { ...shape.blank };
      for (const [field, inner] of shape.fields) {
        const child = marks.children?.get(field);
        part[field] = child && cut(inner, (state as RecordState)[field], child, footprint);
      }
      return part;
    }
    case "table":
      return cutTable(shape, tableOf(state), marks, [], footprint);
    case "movable": {
      const slots = cutOrigins((state as MovableList<unknown>).slots, marks);
      const ids = [...slots.runs(), ...slots.pending()].flatMap(({ content }) => content?.map(({ id }) => id) ?? []);
      return new MovableList(
        slots,
        cutTable(shape, tableOf(state), marks, ids, footprint) as MovableList<unknown>["table"],
      );
    }
    case "list":
      if (shape.family === "origin") return cutOrigins(state as OriginList<unknown>, marks);
      return shape.family === "identifier" ? cutIdentifiers(state as IdentifierList<unknown>, marks) : state;
    case "causal": {
      if (footprint !== undefined) return cutToFootprint(footprint, shape.inner, state, marks);
      const { seen, store } = state as Causal<unknown>;
      const part = cutStore(shape.inner, store, marks, new Clock());
      // The delta's causal context has the removed dots, and only those live dots that the delta contains.
      const named = marks.removals?.among(seen) ?? seen;
      let dots = named.without(liveDotsIn(shape.inner, store, named));
      dots.merge(liveDotsIn(shape.inner, part));
      if (marks.spans === null) {
        const erasures = new DotContext();
        dots.forEachRange((actor, _low, high) => isErasureActor(actor) && erasures.addRange(actor, 1, high));
        if (!erasures.isEmpty) dots = dots.without(erasures);
      }
      return { seen: dots, store: part };
    }
    default:
      return state;
  }
}

/**
 * Returns a table with only the entries that the change index `marks` lists as changed, and those with the given `ids`.
 */
function cutTable(
  shape: TableShape | MovableShape,
  table: AnyTable,
  marks: Marks,
  ids: readonly ValueKey[],
  footprint?: Footprint,
): AnyTable {
  const part: AnyTable = new Map();
  for (const id of new Set([...(marks.children?.keys() ?? []), ...ids])) {
    const entry = table.get(id);
    if (entry === undefined) continue;
    const child = marks.children?.get(id);
    const value = child === undefined ? shape.type.inner.create() : entry.value;
    part.set(id, { ...entry, value: cut(shape.inner, value, child ?? NO_MARKS, footprint) });
  }
  return part;
}

/**
 * Returns a delta of a Fugue or RGA list, with the inserts and deletes in the change index `marks`. If the index does not
 * know which elements its deletes have removed, the delta has all deleted dots.
 */
function cutOrigins<C>(list: OriginList<C>, marks: Marks): OriginList<C> {
  const deletes = !marks.changed.isEmpty && (marks.removals?.among(list.deleted) ?? true);
  return list.since((actor) => marks.firstCounter(actor), deletes);
}

function cutIdentifiers(list: IdentifierList<unknown>, marks: Marks): IdentifierList<unknown> {
  const part = new IdentifierList(list.kind);
  const actors = list.actors();
  const firsts = actors.map((actor) => marks.firstCounter(actor));
  const omitted: DotRange[] = [];
  for (const actor of actors) part.actorNumber(actor);
  for (const run of list.runs()) {
    const { counter, digit, length } = run;
    const known = Math.min(length, Math.max(0, firsts[run.actor]! - counter));
    if (known > 0) omitted.push({ actor: actors[run.actor]!, counter, length: known });
    if (known === length) continue;
    const content = list.kind.slice(run.content, known, length);
    part.load({ ...run, counter: counter + known, digit: digit + known, length: length - known, content });
  }
  const gaps = new DotContext();
  omitted.sort((a, b) => a.counter - b.counter);
  for (const { actor, counter, length } of omitted) gaps.addRange(actor, counter, counter + length - 1);
  const seen = marks.changed.isEmpty ? new DotContext() : (marks.removals?.among(list.seen) ?? list.seen.copy());
  list.seen.forEachRange((actor, low, high) => {
    const first = Math.max(low, marks.firstCounter(actor));
    if (first <= high) seen.addRange(actor, first, high);
  });
  part.seen.merge(seen.without(gaps));
  return part;
}

/**
 * Returns the part of a dot store that the change index `marks` lists as changed. Values with a dot in `kept`, the
 * clock of the enclosing map key, are always included. Those dots are in the delta's causal context, so a merge would
 * treat a missing value as removed.
 */
function cutStore(shape: Shape, store: unknown, marks: Marks, kept: Clock): unknown {
  const isKept = (actor: Actor, counter: number): boolean => kept.get(actor) === counter;
  if (shape.kind === "counter") {
    const { entries, deferred } = store as MvStore<number>;
    const isSent = ({ actor, counter }: Dot): boolean => counter >= marks.firstCounter(actor) || isKept(actor, counter);
    return { entries: entries.filter(({ dot }) => isSent(dot)), deferred };
  }
  if (shape.kind !== "set" && shape.kind !== "map") return store;
  const { entries, deferred } = store as OrSetStore<unknown> | AnyMap;
  const part = new Map<ValueKey, unknown>();
  const keptDots = new DotContext();
  for (const { actor, counter } of kept.entries) keptDots.add(actor, counter);
  const holders = holdersOf<Entry>(entries, shape.type.store.nested, keptDots);
  for (const id of new Set([...(marks.children?.keys() ?? []), ...holders.keys()])) {
    const entry = entries.get(id);
    if (entry === undefined) continue;
    const dots = "adds" in entry ? entry.adds : entry.updates;
    const child = marks.children?.get(id);
    if (child === undefined && !dots.some(isKept)) continue;
    if (shape.kind === "set") part.set(id, entry);
    else part.set(id, { ...entry, value: cutStore(shape.inner, entry.value, child ?? NO_MARKS, dots) });
  }
  return { entries: part, deferred };
}
