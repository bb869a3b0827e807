/** Simplifies a failing crash, by keeping as much of the unsynced data as possible while recovery still fails. */
import { type Fates, KEPT, LOST } from "../../sim/disk/crash-states.ts";
import { type CrashChoice, CrashPoint } from "./points.ts";
import { type Finding, Search, type SearchOptions } from "./search.ts";

/**
 * Maximum number of recoveries to run while shrinking one crash, by kind of problem. A recovery that hangs or reaches a
 * limit is slow.
 */
const RECOVERIES_MAX = { error: 2_000, hang: 30, limit: 30 };
/** The budget of checks for finding a failing second crash again after the first crash has been simplified. */
const SECOND_CRASH_CHECKS = 150;

export async function shrink(options: SearchOptions, found: Finding): Promise<Finding> {
  const first = await shrinkCrash(options, found, 0);
  return first.crashes.length === 1 ? first : shrinkCrash(options, first, 1);
}

async function shrinkCrash(options: SearchOptions, found: Finding, index: number): Promise<Finding> {
  const crash = found.crashes[index]!;
  if (crash.fates === null) return found;
  const point = new CrashPoint(crash.recording, options.sectorBytes).moveTo(crash.position);
  let best = found;
  let fates = crash.fates;
  let recoveries = 0;
  const recover: SearchOptions["recover"] = (start) => {
    recoveries++;
    return options.recover(start);
  };
  const attempt = async (change: (fate: number, i: number) => number): Promise<void> => {
    if (recoveries >= RECOVERIES_MAX[found.problem.kind]) return;
    const candidate = point.states.possible(fates.map(change));
    if (!isSimpler(candidate, fates)) return;
    const crashes: CrashChoice[] = [...found.crashes.slice(0, index), { ...crash, fates: candidate }];
    const recovery = await recover(point.startAfter(candidate));
    let rest: Finding | null = recovery.problem && { crashes: [], problem: recovery.problem };
    if (rest === null && best.crashes.length > crashes.length)
      rest = await new Search({ ...options, recover }).visitRecovery(recovery, SECOND_CRASH_CHECKS);
    if (rest?.problem.kind !== found.problem.kind) return;
    best = { crashes: [...crashes, ...rest.crashes], problem: rest.problem };
    fates = candidate;
  };
  const indexesOf = (test: (fate: number) => boolean): number[] => fates.flatMap((fate, i) => (test(fate) ? [i] : []));
  for (let size = indexesOf((fate) => fate !== KEPT).length; size >= 1; size >>= 1) {
    const damaged = indexesOf((fate) => fate !== KEPT);
    for (let from = 0; from < damaged.length; from += size) {
      const chunk = new Set(damaged.slice(from, from + size));
      await attempt((fate, i) => (chunk.has(i) ? KEPT : fate));
    }
  }
  for (const torn of indexesOf((fate) => fate > LOST)) await attempt((fate, i) => (i === torn ? LOST : fate));
  return best;
}

/**
 * True if `candidate` damages less than `fates` at the first item where they differ. The comparison is lexicographic,
 * because keeping one item can expose later items to damage.
 */
function isSimpler(candidate: Fates, fates: Fates): boolean {
  const first = candidate.findIndex((fate, i) => fate !== fates[i]);
  return first >= 0 && candidate[first]! < fates[first]!;
}
