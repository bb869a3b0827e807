/**
 * Keeps the members of a set in sorted order. A document's patches identify a member by its position, so the order of a
 * large set is cached on first use, and is then updated for the members that were added or removed.
 */
import { compareKeys, type ValueKey } from "../value-codec.ts";
import { sortedKeys } from "./sorted-keys.ts";

type Members = ReadonlyMap<ValueKey, unknown>;

/** A set of up to this many members is sorted on each use, instead of being cached. */
const UNCACHED_MAX = 16;
/** Each changed member shifts the array, so after this many changes the order is sorted again instead. */
const CHANGED_MAX = 1_000;
const ORDERS = new WeakMap<Members, { readonly sorted: ValueKey[]; readonly changed: Set<ValueKey> }>();

/** Must be called whenever a member is added to a set or removed from it. */
export function noteMember(members: Members, id: ValueKey): void {
  const order = ORDERS.get(members);
  if (order !== undefined && order.changed.add(id).size > CHANGED_MAX) ORDERS.delete(members);
}

/** Returns the number of members that sort before `id`, which need not be a member. */
export function rankOf(members: Members, id: ValueKey): number {
  return countBelow(orderOf(members), id);
}

function orderOf(members: Members): readonly ValueKey[] {
  const order = ORDERS.get(members);
  if (order === undefined) {
    const sorted = [...sortedKeys(members)];
    if (sorted.length > UNCACHED_MAX) ORDERS.set(members, { sorted, changed: new Set() });
    return sorted;
  }
  const { sorted, changed } = order;
  for (const id of changed) {
    const at = countBelow(sorted, id);
    if (sorted[at] === id && !members.has(id)) sorted.splice(at, 1);
    else if (sorted[at] !== id && members.has(id)) sorted.splice(at, 0, id);
  }
  if (changed.size > 0) changed.clear();
  return sorted;
}

function countBelow(sorted: readonly ValueKey[], id: ValueKey): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareKeys(sorted[middle]!, id) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
