/**
 * An index from the live dots of a set or a map, at any depth, to their keys. It avoids a scan of all entries when a
 * replica validates a redelivered update, merges a removal, or finds the removed dots for a peer. It is not saved.
 *
 * The index learns of new dots, but not of removed ones, so callers must check the entries that it finds. In return, a
 * change inside a large value costs no walk over that value.
 */
import type { Knob } from "../../kit/knob.ts";
import type { ValueKey } from "../value-codec.ts";
import type { Violation } from "../violation.ts";
import type { Actor, Clock } from "./clock.ts";
import { DotContext } from "./dot-context.ts";
import { DotOwners } from "./dot-store.ts";

/** An entry of a set or of a map. */
export type Entry = { readonly adds: Clock } | { readonly updates: Clock; readonly value: unknown };
type Entries = ReadonlyMap<ValueKey, Entry>;
type Visit = (actor: Actor, counter: number) => void;
/** The CRDT type of a map's values, through which their live dots are visited. Undefined for a set. */
type Nested = { forEachLive(store: never, visit: Visit): void } | undefined;

type Index = {
  readonly nested: Nested;
  readonly owners: DotOwners<ValueKey>;
  /** The index is built again when it has more dots than this, which drops the removed ones. */
  readonly sizeMax: number;
};

/** A collection with at most this many entries is scanned. */
export const SCANNED_MAX: Knob = { value: 16 };
const INDEXES = new WeakMap<Entries, Index>();

/** Tells the collection's index, if it has one, of a new dot. Call it before the dot is added to the entry `id`. */
export function noteDot(entries: Entries, id: ValueKey, actor: Actor, counter: number): void {
  openIndex(entries)?.owners.set(actor, counter, id);
}

/** Like `noteDot`, for the dots that a merge of the entry `theirs` can add to a collection whose context is `seen`. */
export function noteMerge(entries: Entries, id: ValueKey, theirs: Entry, seen: DotContext): void {
  const index = openIndex(entries);
  if (index === undefined) return;
  forEachDot(
    theirs,
    index.nested,
    (actor, counter) => seen.has(actor, counter) || index.owners.set(actor, counter, id),
  );
}

/** Builds the index of a large collection now, instead of on its first use. */
export function keepIndexed(entries: Entries, nested: Nested): void {
  if (entries.size > SCANNED_MAX.value) indexOf(entries, nested);
}

/** Lets `copy` use the index of `original`. Both must have the same live dots, and a later dot must have one key. */
export function shareIndex(original: Entries, copy: Entries): void {
  const index = INDEXES.get(original);
  if (index !== undefined) INDEXES.set(copy, index);
}

/**
 * Returns a superset of the entries that have a live dot in `dots`, at any depth. It is `entries` itself if a scan is
 * cheaper than a lookup of each dot.
 */
export function holdersOf<E extends Entry>(
  entries: ReadonlyMap<ValueKey, E>,
  nested: Nested,
  dots: DotContext,
): ReadonlyMap<ValueKey, E> {
  if (entries.size <= SCANNED_MAX.value || dots.hasMoreThan(entries.size / 2)) return entries;
  const { owners } = indexOf(entries, nested);
  const holders = new Map<ValueKey, E>();
  dots.forEachRange((actor, low, high) => {
    for (let counter = low; counter <= high; counter++) {
      const id = owners.get(actor, counter);
      const entry = id === undefined ? id : entries.get(id);
      if (entry !== undefined) holders.set(id!, entry);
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
  if (entries.size <= SCANNED_MAX.value) {
    const owners = new DotOwners<ValueKey>();
    for (const [key, entry] of entries) owners.add(clockOf(entry), key);
    return owners.conflict(dots, id);
  }
  const liveOf = (key: ValueKey): Clock | undefined => (entries.has(key) ? clockOf(entries.get(key)!) : undefined);
  return indexOf(entries, nested).owners.conflict(dots, id, liveOf);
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
  return INDEXES.get(entries) ?? build(entries, nested);
}

/** Returns the collection's index, if it has one, with room for more dots. */
function openIndex(entries: Entries): Index | undefined {
  const index = INDEXES.get(entries);
  return index === undefined || index.owners.size <= index.sizeMax ? index : build(entries, index.nested);
}

function build(entries: Entries, nested: Nested): Index {
  const owners = new DotOwners<ValueKey>();
  for (const [id, entry] of entries) forEachDot(entry, nested, (actor, counter) => owners.set(actor, counter, id));
  const index = { nested, owners, sizeMax: 2 * owners.size + SCANNED_MAX.value };
  INDEXES.set(entries, index);
  return index;
}

function forEachDot(entry: Entry, nested: Nested, visit: Visit): void {
  clockOf(entry).forEach(visit);
  if ("adds" in entry) return;
  nested!.forEachLive(entry.value as never, (actor, counter) => {
    if (entry.updates.get(actor) !== counter) visit(actor, counter);
  });
}

function clockOf(entry: Entry): Clock {
  return "adds" in entry ? entry.adds : entry.updates;
}
