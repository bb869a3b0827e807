/**
 * Keeps the members of a set in sorted order. A document's patches identify a member by its position, so the order of a
 * large set is cached on first use. Later additions and removals go into two short lists, because inserting into the
 * long sorted array would shift its elements.
 */
import type { Knob } from "../../kit/knob.ts";
import { compareKeys, type ValueKey } from "../value-codec.ts";
import { sortedKeys } from "./sorted-keys.ts";

type Members = ReadonlyMap<ValueKey, unknown>;
/**
 * The cached order of a set: its members when it was last sorted, and the members that were added and removed since.
 * All three lists are sorted.
 */
type Order = {
  readonly sorted: readonly ValueKey[];
  readonly added: ValueKey[];
  readonly removed: ValueKey[];
  /** The members that were added or removed, and are not in `added` or `removed` yet. */
  readonly changed: Set<ValueKey>;
};

/** A set of up to this many members is sorted on each use, instead of being cached. */
export const UNCACHED_MAX: Knob = { value: 16 };
/** The cached order is discarded, and sorted again on its next use, once about this fraction of the members changed. */
const CHANGED_SHARE_MAX = 0.125;
const ORDERS = new WeakMap<Members, Order>();

/** Notes a change of the member `id` in the set's cached order. Call it whenever a member is added or removed. */
export function noteMember(members: Members, id: ValueKey): void {
  const order = ORDERS.get(members);
  if (order === undefined) return;
  const count = order.changed.add(id).size + order.added.length + order.removed.length;
  if (count > UNCACHED_MAX.value + CHANGED_SHARE_MAX * members.size) ORDERS.delete(members);
}

/** Caches the order of a large set now, instead of on its first use. `sorted` must have all of its members. */
export function noteOrder(members: Members, sorted: readonly ValueKey[]): void {
  if (sorted.length > UNCACHED_MAX.value) ORDERS.set(members, { sorted, added: [], removed: [], changed: new Set() });
}

/** Returns the number of members that sort before `id`, which need not be a member. */
export function rankOf(members: Members, id: ValueKey): number {
  if (members.size <= UNCACHED_MAX.value) return countBelow(sortedKeys(members), id);
  const { sorted, added, removed } = orderOf(members);
  return countBelow(sorted, id) + countBelow(added, id) - countBelow(removed, id);
}

function orderOf(members: Members): Order {
  if (!ORDERS.has(members)) noteOrder(members, sortedKeys(members));
  const order = ORDERS.get(members)!;
  const { sorted, changed } = order;
  for (const id of changed) {
    const wasMember = sorted[countBelow(sorted, id)] === id;
    const list = wasMember ? order.removed : order.added;
    const at = countBelow(list, id);
    const belongs = wasMember !== members.has(id);
    if (belongs && list[at] !== id) list.splice(at, 0, id);
    else if (!belongs && list[at] === id) list.splice(at, 1);
  }
  if (changed.size > 0) changed.clear();
  return order;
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
