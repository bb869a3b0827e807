/**
 * Which faults a failure needs. One is needed when clearly fewer futures fail without it, and also when a dummy strikes
 * in its place: taking a fault away moves what happens later, and a failure may vanish by that alone.
 */
import type { Plan } from "../../nemesis/index.ts";
import type { Share } from "./futures.ts";
import { planWithout } from "../../nemesis/execute/scripted.ts";

export type FaultPart = {
  /** Its index in the plan. */
  readonly index: number;
  readonly kind: string;
  /** The failing share with every fault present. */
  readonly with: Share;
  /** The share without this fault, or without its group if several were removed together. */
  readonly without: Share;
  /** The share with a harmless fault in its place; null if removing it changed nothing, 0 of 0 if it was not asked. */
  readonly withDummy: Share | null;
  /** Clearly fewer schedules fail without it, and also with the harmless replacement. */
  readonly isNeeded: boolean;
  /** Whether the same run, with its own timing, fails without this fault. Absent if that was not tried. */
  readonly failsWithout?: boolean;
};

/** A group of faults of which the failure needs at least one, but no particular one. */
export type Redundancy = {
  /** Indexes in the plan. */
  readonly faults: readonly number[];
  readonly without: Share;
  /** For each fault: the failing share when it is the only one of the group. */
  readonly alone: readonly Share[];
};

export type FaultAnswers = {
  readonly faults: readonly FaultPart[];
  /** Only where no fault is needed by itself. */
  readonly redundant: Redundancy | null;
};

/** How many futures fail under this plan. */
type Ask = (plan: Plan, hasDummy?: boolean) => Promise<Share>;

/** `all`: the share with every fault. */
export async function neededFaults(plan: Plan, all: Share, ask: Ask): Promise<FaultAnswers> {
  const parts: FaultPart[] = [];
  const without = (group: readonly number[]): Promise<Share> =>
    ask(planWithout(plan, (_, index) => group.includes(index)));
  const part = (index: number, share: Share, withDummy: Share | null): FaultPart => {
    const isNeeded = withDummy !== null && isClearlyLess(withDummy.of === 0 ? share : withDummy, all);
    return { index, kind: plan.faults[index]!.kind, with: all, without: share, withDummy, isNeeded };
  };
  /** The smallest groups that matter only as a whole. */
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
      parts.push(part(index!, share, await ask({ ...plan, faults: dummies }, true)));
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

  /** Leaves out of the group what can stay away from it. */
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

/** Too many fewer for chance. False for a share that was not measured. */
export function isClearlyLess(share: Share, than: Share): boolean {
  return share.of > 0 && share.failed * 2 < than.failed;
}
