/**
 * Finds the bulks and quiet periods in a planned workload, at which fault conditions aim
 * (nemesis/draw/fitted/conditions.ts). All times assume that operations complete instantly.
 */
import type { Conditioning } from "../../nemesis/draw/fitted/conditions.ts";
import type { PlannedOperation } from "../scenario.ts";

/** A burst of concurrent operations counts as a bulk if it has more operations than this. */
const BULK_MIN = 100;

/** Returns the sorted times at which the workload invokes a bulk: a very large burst of concurrent operations. */
export function bulksUs(workload: readonly PlannedOperation[], startUs: number): number[] {
  const latest = new Map<number, { readonly atUs: number; readonly followers: number }>();
  const timesUs = workload.flatMap(({ process, afterUs, isConcurrent }) => {
    const { atUs, followers } = latest.get(process) ?? { atUs: startUs, followers: 0 };
    latest.set(process, isConcurrent ? { atUs, followers: followers + 1 } : { atUs: atUs + afterUs, followers: 0 });
    return isConcurrent && followers === BULK_MIN ? [atUs] : [];
  });
  return timesUs.sort((x, y) => x - y);
}

/** A pause of all processes that takes at least this share of the chaos phase is a quiet period. */
export const QUIET_SHARE = 0.5;

export function quietPeriodOf(
  workload: readonly PlannedOperation[],
  startUs: number,
  chaosUs: number,
): Conditioning["quiet"] {
  const latestUs = new Map<number, number>();
  const timesUs = workload.map(({ process, afterUs, isShared }) => {
    const schedule = isShared ? -1 : process;
    return latestUs.set(schedule, (latestUs.get(schedule) ?? 0) + afterUs).get(schedule)!;
  });
  timesUs.sort((x, y) => x - y);
  const last = timesUs.findIndex((us, i) => Math.min(chaosUs, timesUs[i + 1] ?? 0) - us >= QUIET_SHARE * chaosUs);
  if (last < 0) return undefined;
  return { fromUs: startUs + timesUs[last]!, untilUs: startUs + Math.min(chaosUs, timesUs[last + 1]!) };
}
