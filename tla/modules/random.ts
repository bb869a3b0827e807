/**
 * Implements the Randomization module and RandomElement. They draw indices, so they can sample sets that are too large
 * to enumerate.
 */
import { fail } from "../errors.ts";
import { drawBelow, type Machine } from "../eval/machine.ts";
import { indexSet } from "../values/indexing.ts";
import { SET_SIZE_MAX, type Value } from "../values/types.ts";
import { asNumber, elementsOf, impure, type Native } from "./native.ts";

const WORD_BITS = 16;
const PROBABILITY_STEPS = 1_000_000;

function drawIndex(m: Machine, count: bigint): bigint {
  if (count <= SET_SIZE_MAX) return BigInt(drawBelow(m, Number(count)));
  // Draw 32 more bits than `count` has, which makes the modulo bias negligible.
  const bits = count.toString(16).length * 4 + 32;
  let drawn = 0n;
  for (let i = 0; i < bits; i += WORD_BITS) drawn = (drawn << BigInt(WORD_BITS)) | BigInt(drawBelow(m, 1 << WORD_BITS));
  return drawn % count;
}

export function randomElement(m: Machine, set: Value): Value {
  const { count, at } = indexSet(m.u, set);
  return count === 0n ? fail("RandomElement of the empty set") : at(drawIndex(m, count));
}

/** Returns a random subset with `size` elements, or the whole set if it has no more than that. */
function randomSubset(m: Machine, size: number, set: Value): Value {
  const { count, at } = indexSet(m.u, set);
  if (size > SET_SIZE_MAX && count > SET_SIZE_MAX) return fail(`RandomSubset takes at most ${SET_SIZE_MAX} elements`);
  const taken: bigint[] = [];
  while (taken.length < size && taken.length < count) {
    // Draw a position among the elements not yet taken. The binary search then counts the taken elements before that
    // position.
    const drawn = drawIndex(m, count - BigInt(taken.length));
    let low = 0;
    let high = taken.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (taken[middle]! - BigInt(middle) <= drawn) low = middle + 1;
      else high = middle;
    }
    taken.splice(low, 0, drawn + BigInt(low));
  }
  return m.u.sortedSet(taken.map(at));
}

function randomSubsets(m: Machine, count: number, meanSize: number, set: Value): Value {
  const items = elementsOf(m, set);
  if (meanSize > items.length)
    return fail(`RandomSetOfSubsets: subsets of a set of ${items.length} cannot have ${meanSize} elements on average`);
  if (count > 1n << BigInt(items.length))
    return fail(`RandomSetOfSubsets: a set of ${items.length} has fewer than ${count} subsets`);
  const threshold = (meanSize / items.length) * PROBABILITY_STEPS;
  const sets: Value[] = [];
  for (let i = 0; i < count; i++)
    sets.push(m.u.sortedSet(items.filter(() => drawBelow(m, PROBABILITY_STEPS) < threshold)));
  return m.u.set(sets);
}

function asCount(value: Value | undefined, operator: string): number {
  const count = asNumber(value, operator);
  return count >= 0 ? count : fail(`${operator} needs a number that is not negative, found ${count}`);
}

export const randomizationNatives: Readonly<Record<string, Native>> = {
  RandomSubset: impure(2, (m, args) => randomSubset(m, asCount(args[0], "RandomSubset"), args[1]!)),
  RandomSetOfSubsets: impure(3, (m, args) =>
    randomSubsets(m, asCount(args[0], "RandomSetOfSubsets"), asCount(args[1], "RandomSetOfSubsets"), args[2]!),
  ),
};
