/**
 * Determines which faults a failure needs. A fault is needed if clearly fewer reruns fail both without it and with a
 * no-op in its place. The second test matters because removing a fault shifts later events, which alone can hide a
 * failure.
 */
import type { Plan } from "../../nemesis/index.ts";
import type { Share } from "./futures.ts";
import { planWithout } from "../../nemesis/execute/scripted.ts";

export type FaultPart = {
  /** The fault's index in the plan. */
  readonly index: number;
  readonly kind: string;
  /** The share of reruns that fail with every fault present. */
  readonly with: Share;
  /** The share of reruns that fail without this fault, or without its group if several were removed together. */
  readonly without: Share;
  /**
   * The share of reruns that fail with a no-op in this fault's place. Null if removing the fault changed nothing; 0 of
   * 0 if not measured.
   */
  readonly withDummy: Share | null;
  /** True if clearly fewer reruns fail without this fault, and also with a no-op in its place. */
  readonly isNeeded: boolean;
  /** Whether the same run, with its own timing, fails without this fault. Absent if that was not tried. */
  readonly failsWithout?: boolean;
};

/** A group of faults of which the failure needs at least one, but no particular one. */
export type Redundancy = {
  /** The indexes of the group's faults in the plan. */
  readonly faults: readonly number[];
  readonly without: Share;
  /** For each fault of the group, the share of reruns that fail when the group's other faults are removed. */
  readonly alone: readonly Share[];
};

export type FaultAnalysis = {
  readonly faults: readonly FaultPart[];
  /**
   * A group of faults that the failure needs only collectively. Null if there is none, or if some fault is needed by
   * itself.
   */
  readonly redundant: Redundancy | null;
};

/** Measures how many reruns fail under `plan`. `hasDummy` is true if a no-op replaces one of its faults. */
type Measure = (plan: Plan, hasDummy?: boolean) => Promise<Share>;

/** Finds the needed faults by bisecting the plan. `all` is the share of reruns that fail with every fault present. */
export async function neededFaults(plan: Plan, all: Share, measure: Measure): Promise<FaultAnalysis> {
  const parts: FaultPart[] = [];
  const without = (group: readonly number[]): Promise<Share> =>
    measure(planWithout(plan, (_, index) => group.includes(index)));
  const part = (index: number, share: Share, withDummy: Share | null): FaultPart => {
    const isNeeded = withDummy !== null && isClearlyLess(withDummy.of === 0 ? share : withDummy, all);
    return { index, kind: plan.faults[index]!.kind, with: all, without: share, withDummy, isNeeded };
  };
  /** The smallest groups of faults whose removal prevents the failure, although removing either half does not. */
  const together: (readonly number[])[] = [];
  let isWhole = true;
  const search = async (group: readonly number[]): Promise<boolean> => {
    if (group.length === 0) return false;
    const share = await without(group);
    if (share.of === 0) isWhole = false;
    if (!isClearlyLess(share, all)) {
      parts.push(...group.map((index) => part(index, share, null)));
      return false;
    }
    if (group.length === 1) {
      const [index] = group;
      const dummies = plan.faults.map((fault, i) => (i === index ? { ...fault, isDummy: true } : fault));
      parts.push(part(index!, share, await measure({ ...plan, faults: dummies }, true)));
      return true;
    }
    const middle = group.length >> 1;
    const first = await search(group.slice(0, middle));
    const second = await search(group.slice(middle));
    if (!first && !second) together.push(group);
    return true;
  };
  await search(plan.faults.flatMap(({ isDummy }, index) => (isDummy ? [] : index)));
  parts.push(...plan.faults.flatMap(({ isDummy }, index) => (isDummy ? part(index, all, null) : [])));
  parts.sort((x, y) => x.index - y.index);
  const isAnyNeeded = parts.some(({ isNeeded }) => isNeeded);
  const [group] = together;
  return {
    faults: parts,
    redundant: isAnyNeeded || !isWhole || group === undefined ? null : await redundancyIn(group),
  };

  /** Reduces a group of faults to a minimal subset whose removal still prevents the failure. */
  async function redundancyIn(whole: readonly number[]): Promise<Redundancy> {
    let faults = whole;
    let share = await without(faults);
    for (const index of whole) {
      const smaller = faults.filter((other) => other !== index);
      const left = await without(smaller);
      if (!isClearlyLess(left, all)) continue;
      faults = smaller;
      share = left;
    }
    const alone: Share[] = [];
    for (const index of faults) alone.push(await without(faults.filter((other) => other !== index)));
    return { faults, without: share, alone };
  }
}

/**
 * True if `share` has fewer than half the failures of `than`, which is unlikely to be chance. False if `share` was not
 * measured.
 */
export function isClearlyLess(share: Share, than: Share): boolean {
  return share.of > 0 && share.failed * 2 < than.failed;
}
