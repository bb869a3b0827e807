/**
 * Counts the elements of a finite set and finds one by its position, without enumerating the set where its form allows
 * that. Positions count from 0 in the order of `visit`.
 */
import { cardinality, enumerate, visitCombinations } from "./lazy.ts";
import type { IndexedSet, LazySet, SetGenerator, Value } from "./types.ts";
import type { Universe } from "./universe.ts";

/**
 * Returns a set's size, and access to its elements by index. Throws for an infinite set, for a non-set, or if a part
 * that must be enumerated is too large.
 */
export function indexSet(u: Universe, set: Value): IndexedSet {
  if (typeof set === "object") {
    switch (set.kind) {
      case "interval":
        return {
          count: set.high < set.low ? 0n : BigInt(set.high) - BigInt(set.low) + 1n,
          at: (index) => Number(BigInt(set.low) + index),
        };
      case "powerset":
        return indexSubsets(u, enumerate(u, set.base).elements);
      case "product":
        return indexChoices(
          set.sets.map((part) => indexSet(u, part)),
          (values) => u.normalTuple(values),
        );
      case "recordSet":
        return indexChoices(
          set.sets.map((part) => indexSet(u, part)),
          (values) => u.fcn(set.names, values),
        );
      case "fcnSet": {
        const domain = enumerate(u, set.domain);
        const parts =
          domain.elements.length === 0
            ? []
            : new Array<IndexedSet>(domain.elements.length).fill(indexSet(u, set.range));
        return indexChoices(parts, (values) => u.fcn(domain, values));
      }
      case "filter":
        if (set.generator?.index !== undefined) return set.generator.index();
        break;
      default:
    }
  }
  const { elements } = enumerate(u, set);
  return { count: BigInt(elements.length), at: (index) => elements[Number(index)]! };
}

/** Indexes the Cartesian product of `parts`. The last part varies fastest. */
function indexChoices(parts: readonly IndexedSet[], build: (values: readonly Value[]) => Value): IndexedSet {
  return {
    count: parts.reduce((product, { count }) => product * count, 1n),
    at: (index) => {
      const values: Value[] = [];
      let rest = index;
      for (const { count, at } of parts.toReversed()) {
        values.push(at(rest % count));
        rest /= count;
      }
      return build(values.reverse());
    },
  };
}

function indexSubsets(u: Universe, elements: readonly Value[]): IndexedSet {
  const n = elements.length;
  return {
    count: 1n << BigInt(n),
    at: (index) => {
      let rest = index;
      let size = 0;
      for (let ways = 1n; rest >= ways; size++) {
        rest -= ways;
        ways = (ways * BigInt(n - size)) / BigInt(size + 1);
      }
      return u.sortedSet(combinationAt(elements, size, rest));
    },
  };
}

function binomial(n: number, k: number): bigint {
  if (k < 0 || k > n) return 0n;
  let result = 1n;
  for (let i = 0; i < Math.min(k, n - k); i++) result = (result * BigInt(n - i)) / BigInt(i + 1);
  return result;
}

/** Returns the combination of `size` elements that has this index in the order of `visitCombinations`. */
function combinationAt(elements: readonly Value[], size: number, index: bigint): Value[] {
  const chosen: Value[] = [];
  let rest = index;
  let ways = binomial(elements.length, size);
  for (let at = 0; chosen.length < size; at++) {
    const waysWithElement = (ways * BigInt(size - chosen.length)) / BigInt(elements.length - at);
    if (rest < waysWithElement) {
      chosen.push(elements[at]!);
      ways = waysWithElement;
    } else {
      rest -= waysWithElement;
      ways -= waysWithElement;
    }
  }
  return chosen;
}

/** Returns the lazy set of the subsets of `base` that have `size` elements. Enumerating it builds no other subset. */
export function subsetsOfSize(u: Universe, base: Value, size: number): LazySet {
  const generator: SetGenerator = {
    visit: (stop) => {
      const { elements } = enumerate(u, base);
      if (size < 0 || size > elements.length) return false;
      return visitCombinations(elements, size, (chosen) => stop(u.sortedSet(chosen)));
    },
    index: () => {
      const { elements } = enumerate(u, base);
      return {
        count: binomial(elements.length, size),
        at: (index) => u.sortedSet(combinationAt(elements, size, index)),
      };
    },
  };
  const test = (subset: Value): boolean => cardinality(u, subset) === size;
  return { kind: "filter", base: { kind: "powerset", base, normal: undefined }, test, generator, normal: undefined };
}
