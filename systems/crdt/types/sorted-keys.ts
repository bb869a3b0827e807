/** Lists the keys of a table, map or set in order. Every read and save does that, so large collections cache the order. */
import { compareKeys, type ValueKey } from "../value-codec.ts";

/** A collection of up to this many keys is sorted on each use, instead of being cached. */
const UNCACHED_MAX = 64;
const SURROGATE = /[\ud800-\udfff]/;
/** For each collection, its keys at the last use: in the order of their insertion, and sorted. */
const ORDERS = new WeakMap<object, { readonly inserted: readonly ValueKey[]; readonly sorted: readonly ValueKey[] }>();

/** Returns the keys in the order of `compareKeys`. If keys were only added since the last call, it sorts only those. */
export function sortedKeys(entries: ReadonlyMap<ValueKey, unknown>): readonly ValueKey[] {
  const inserted = [...entries.keys()];
  if (inserted.length <= UNCACHED_MAX) return inserted.sort(compareKeys);
  const cached = ORDERS.get(entries);
  const known = cached?.inserted.every((id, i) => id === inserted[i]) ? cached.sorted : [];
  if (known.length === inserted.length) return known;
  const sorted = known.concat(inserted.slice(known.length));
  // The native order of strings is several times faster, and differs only for surrogates.
  if (sorted.every((id) => typeof id === "string" && !SURROGATE.test(id))) sorted.sort();
  else sorted.sort(compareKeys);
  ORDERS.set(entries, { inserted, sorted });
  return sorted;
}
