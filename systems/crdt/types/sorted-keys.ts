/**
 * Lists the keys of a table, map or set in sorted order. Every read and save needs them, so the order of a large
 * collection is cached.
 */
import type { Knob } from "../../kit/knob.ts";
import { compareKeys, type ValueKey } from "../value-codec.ts";

/** A collection of up to this many keys is sorted on each use, instead of being cached. */
export const UNCACHED_MAX: Knob = { value: 64 };
const SURROGATE = /[\ud800-\udfff]/;
/** A collection's keys in insertion order, and their indexes in the order of `compareKeys`. */
type Order = { readonly inserted: readonly ValueKey[]; readonly indexes: number[] };
/** The cache: each collection's order at its last use. */
const ORDERS = new WeakMap<object, Order>();

/** Returns the keys in the order of `compareKeys`. */
export function sortedKeys(entries: ReadonlyMap<ValueKey, unknown>): readonly ValueKey[] {
  if (entries.size <= UNCACHED_MAX.value) return [...entries.keys()].sort(compareKeys);
  const { inserted, indexes } = orderOf(entries);
  return indexes.map((i) => inserted[i]!);
}

/** Returns the values that `source` has for the sorted keys of `entries`, with undefined for a key that it lacks. */
export function sortedValues<V>(
  source: ReadonlyMap<ValueKey, V>,
  entries: ReadonlyMap<ValueKey, unknown> = source,
): V[] {
  if (entries.size <= UNCACHED_MAX.value) return sortedKeys(entries).map((id) => source.get(id)!);
  const { inserted, indexes } = orderOf(entries);
  // A lookup in a large map misses the CPU's cache, so take a value by its index if the key has the same one.
  const [keys, values] = [source === entries ? inserted : [...source.keys()], [...source.values()]];
  return indexes.map((i) => (Object.is(keys[i], inserted[i]) ? values[i]! : source.get(inserted[i]!)!));
}

/** If keys were only added since the last call, it appends them to the cached order, which is fast to sort again. */
function orderOf(entries: ReadonlyMap<ValueKey, unknown>): Order {
  const inserted = [...entries.keys()];
  const cached = ORDERS.get(entries);
  const indexes = cached?.inserted.every((id, i) => Object.is(id, inserted[i])) ? cached.indexes : [];
  if (indexes.length === inserted.length) return cached!;
  while (indexes.length < inserted.length) indexes.push(indexes.length);
  // Prefer `<`, which is several times faster. It gives the order of `compareKeys` for strings without surrogates.
  if (inserted.every((id) => typeof id === "string" && !SURROGATE.test(id)))
    indexes.sort((a, b) => (inserted[a]! < inserted[b]! ? -1 : 1));
  else indexes.sort((a, b) => compareKeys(inserted[a]!, inserted[b]!));
  ORDERS.set(entries, { inserted, indexes });
  return { inserted, indexes };
}
