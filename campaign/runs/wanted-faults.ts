/**
 * Chooses extra seeds (added-seeds.ts) for a group of scenarios in which some wanted fault kinds have had no effect. A
 * seed's plan is known before it runs, but only the run shows whether a fault has an effect. So the campaign adds one
 * seed with such faults at a time, until they have had an effect or no such seed is left.
 */
import { resolvePlan } from "../../run/resolve.ts";
import type { RunPlan } from "./run-plan.ts";

export type WantedFaults = {
  /** The scenarios of the group. An effect in any of them counts, and seeds are added to the first. */
  readonly scenarios: readonly string[];
  /** Groups of related fault kinds. At least one kind of each group should have an effect. */
  readonly families: readonly (readonly string[])[];
};

/**
 * Returns a copy of the campaign's plan with the method `promising`, which picks extra seeds that are likely to inject
 * the wanted faults. `plan.addable` must be set.
 */
export function withWantedFaults(plan: RunPlan, wanted: readonly WantedFaults[]): RunPlan {
  const planned = new Map<number, readonly string[]>();
  const kindsAt = (index: number): readonly string[] => {
    const { entry, input } = plan.at(index);
    if (!planned.has(index))
      planned.set(
        index,
        resolvePlan(entry.scenario, input).faults.map(({ kind }) => kind),
      );
    return planned.get(index)!;
  };
  const promising: RunPlan["promising"] = (hasEffect, isOpen) =>
    wanted.flatMap(({ scenarios, families }) => {
      const lacking = families.filter((kinds) => !scenarios.some((name) => kinds.some((it) => hasEffect(name, it))));
      if (lacking.length === 0) return [];
      // A seed scores 3 for each lacking family that its plan contains, plus 1 for each of up to 3 faults of that
      // family.
      const scoreOf = (index: number): number =>
        lacking
          .map((kinds) => kindsAt(index).filter((kind) => kinds.includes(kind)).length)
          .reduce((sum, count) => sum + (count === 0 ? 0 : 3 + Math.min(3, count)), 0);
      const candidates = plan.addable!(scenarios[0]!).filter((index) => isOpen(index) && scoreOf(index) > 0);
      return candidates.sort((a, b) => scoreOf(b) - scoreOf(a) || a - b).slice(0, 1);
    });
  return { ...plan, promising };
}
