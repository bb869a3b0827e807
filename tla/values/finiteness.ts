/**
 * Implements IsFiniteSet. `isEndless` is not enough: it means that a set cannot be enumerated, not that the set is
 * infinite.
 */
import { fail } from "../errors.ts";
import { isEndless, isLazySet, visit } from "./lazy.ts";
import { showValue } from "./print.ts";
import type { Value } from "./types.ts";
import type { Universe } from "./universe.ts";

/**
 * Returns whether a set is finite. As in TLC, it throws for a non-set, or if the set's form does not decide the
 * question.
 */
export function isFiniteSet(u: Universe, set: Value): boolean {
  if (typeof set === "object" && set.kind === "set") return true;
  if (!isLazySet(set)) return fail(`IsFiniteSet needs a set, found ${showValue(set)}`);
  if (!isEndless(set)) return true;
  const isPartFinite = (part: Value): boolean => isFiniteSet(u, part);
  const hasAtMost = (countMax: number, part: Value): boolean => {
    let count = 0;
    return isPartFinite(part) && !visit(u, part, () => ++count > countMax);
  };
  switch (set.kind) {
    case "powerset":
      return isPartFinite(set.base);
    case "cup":
      return isPartFinite(set.left) && isPartFinite(set.right);
    case "sequences":
      return hasAtMost(0, set.of);
    case "product":
    case "recordSet":
      return set.sets.some((part) => hasAtMost(0, part)) || set.sets.every(isPartFinite);
    case "fcnSet":
      return (
        hasAtMost(0, set.domain) || hasAtMost(1, set.range) || (isPartFinite(set.domain) && isPartFinite(set.range))
      );
    case "filter":
      if (isPartFinite(set.base)) return true;
      if (set.excluded !== undefined && isPartFinite(set.excluded)) return false;
      return fail(`IsFiniteSet cannot decide whether ${showValue(set)} is finite`);
    default:
      return false;
  }
}
