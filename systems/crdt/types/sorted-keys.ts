/**
 * Lists the keys of a table, map or set in sorted order. Every read and save needs them, so the order of a large
 * collection is cached.
 */
import { compareKeys, type ValueKey } from "../value-codec.ts";

/** A collection of up to this many keys is sorted on each use, instead of being cached. */
const UNCACHED_MAX = 64;
const SURROGATE = /[\ud800-\udfff]/;
/** The cache: each collection's keys at the last call of `sortedKeys`, both in insertion order and in sorted order. */
const ORDERS = new WeakMap<object, { readonly inserted: readonly ValueKey[]; readonly sorted: readonly ValueKey[] }>();

/**
 * Returns the keys in the order of `compareKeys`. If keys were only added since the last call, it appends them to the
 * cached order, which is fast to sort again.
 */
export function sortedKeys(entries: ReadonlyMap<ValueKey, unknown>): readonly ValueKey[] {
  const inserted = [...entries.keys()];
  if (inserted.length <= UNCACHED_MAX) return inserted.sort(compareKeys);
  const cached = ORDERS.get(entries);
  const known = cached?.inserted.every((id, i) => id === inserted[i]) ? cached.sorted : [];
  if (known.length === inserted.length) return known;
  const sorted = known.concat(inserted.slice(known.length));
  // Prefer JavaScript's default sort, which is several times faster. It gives the same order as `compareKeys` for
  // strings without UTF-16 surrogates.
  if (sorted.every((id) => typeof id === "string" && !SURROGATE.test(id))) sorted.sort();
  else sorted.sort(compareKeys);
  ORDERS.set(entries, { inserted, sorted });
  return sorted;
}
