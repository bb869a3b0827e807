/**
 * An index of the live dots of a set or a map. It avoids a scan of all entries when a replica validates a redelivered
 * update, merges a removal, or finds the removed dots for a peer. It is built on first use, and is not saved.
 */
import type { ValueKey } from "../value-codec.ts";
import type { Violation } from "../violation.ts";
import type { Actor, Clock, Dot } from "./clock.ts";
import { DotContext } from "./dot-context.ts";
import { DotOwners } from "./dot-store.ts";

/** An entry of a set or of a map. */
type Entry = { readonly adds: Clock } | { readonly updates: Clock; readonly value: unknown };
type Entries = ReadonlyMap<ValueKey, Entry>;
type Visit = (actor: Actor, counter: number) => void;
/** The CRDT type of a map's values, through which their live dots are visited. Undefined for a set. */
type Nested = { forEachLive(store: never, visit: Visit): void } | undefined;

type Index = {
  readonly nested: Nested;
  readonly live: DotContext;
  readonly owners: DotOwners<ValueKey>;
  /** The keys that may have changed since `live` and `owners` were updated, each with its dots before the change. */
  readonly changed: Map<ValueKey, Dot[]>;
};

/** The index is used only if a collection has more than this many entries for each changed entry. */
const ENTRIES_PER_CHANGE = 16;
const INDEXES = new WeakMap<Entries, Index>();

/** Notifies the index of a change. Call it before an entry is added or removed, and before any dot in it changes. */
export function beforeChange(entries: Entries, id: ValueKey): void {
  const index = INDEXES.get(entries);
  if (index === undefined || index.changed.has(id)) return;
  if (2 * index.changed.size > entries.size) INDEXES.delete(entries);
  else index.changed.set(id, dotsOf(entries.get(id), index.nested));
}

/** True if a change of `count` entries is so small that the index is faster than a scan of all entries. */
export function isWorthIndexing(entries: Entries, count: number): boolean {
  return entries.size > ENTRIES_PER_CHANGE * (count + 1);
}

/** Returns a collection's live dots, at any depth. The result is read-only, and valid until the collection changes. */
export function liveDotsOf(entries: Entries, nested: Nested): DotContext {
  return indexOf(entries, nested).live;
}

/** Returns the entries that have a live dot in `dots`, at any depth. */
export function holdersOf<E extends Entry>(
  entries: ReadonlyMap<ValueKey, E>,
  nested: Nested,
  dots: DotContext,
): Map<ValueKey, E> {
  const { live, owners } = indexOf(entries, nested);
  const holders = new Map<ValueKey, E>();
  dots.forEachRange((actor, low, high) => {
    const bounds = live.within(actor, low, high);
    for (let i = 0; i < bounds.length; i += 2)
      for (let counter = bounds[i]!; counter <= bounds[i + 1]!; counter++) {
        const id = owners.get(actor, counter)!;
        holders.set(id, entries.get(id)!);
      }
  });
  return holders;
}

/**
 * Returns a "double-spent-dot" violation if one of `dots`, which this replica has already seen, is the newest update of
 * a key other than `id`. Otherwise returns null.
 */
export function findConflict(entries: Entries, nested: Nested, id: ValueKey, dots: Clock): Violation | null {
  if (dots.isEmpty) return null;
  return indexOf(entries, nested).owners.conflict(dots, id, (key) => clockOf(entries.get(key)!));
}

/** Returns the dots that `forEach` visits, in any order, as a context. */
export function contextOf(forEach: (visit: Visit) => void): DotContext {
  const counters = new Map<Actor, number[]>();
  forEach((actor, counter) => void (counters.get(actor)?.push(counter) ?? counters.set(actor, [counter])));
  const context = new DotContext();
  for (const [actor, own] of counters) for (const counter of new Float64Array(own).sort()) context.add(actor, counter);
  return context;
}

function indexOf(entries: Entries, nested: Nested): Index {
  const index = INDEXES.get(entries) ?? build(entries, nested);
  const { live, owners, changed } = index;
  if (changed.size === 0) return index;
  for (const [id, before] of changed) {
    for (const { actor, counter } of before) owners.delete(actor, counter);
    forEachDot(entries.get(id), nested, (actor, counter) => {
      owners.set(actor, counter, id);
      if (!live.has(actor, counter)) live.add(actor, counter);
    });
    for (const { actor, counter } of before) if (owners.get(actor, counter) === undefined) live.delete(actor, counter);
  }
  changed.clear();
  return index;
}

function build(entries: Entries, nested: Nested): Index {
  const owners = new DotOwners<ValueKey>();
  const live = contextOf((visit) =>
    entries.forEach((entry, id) => {
      forEachDot(entry, nested, (actor, counter) => {
        owners.set(actor, counter, id);
        visit(actor, counter);
      });
    }),
  );
  const index = { nested, live, owners, changed: new Map() };
  INDEXES.set(entries, index);
  return index;
}

function dotsOf(entry: Entry | undefined, nested: Nested): Dot[] {
  const dots: Dot[] = [];
  forEachDot(entry, nested, (actor, counter) => dots.push({ actor, counter }));
  return dots;
}

function forEachDot(entry: Entry | undefined, nested: Nested, visit: Visit): void {
  if (entry === undefined) return;
  clockOf(entry).forEach(visit);
  if ("adds" in entry) return;
  nested!.forEachLive(entry.value as never, (actor, counter) => {
    if (entry.updates.get(actor) !== counter) visit(actor, counter);
  });
}

function clockOf(entry: Entry): Clock {
  return "adds" in entry ? entry.adds : entry.updates;
}
