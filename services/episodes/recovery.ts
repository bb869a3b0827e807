/** Decides how long to wait after a kill before the data is compared. */
import type { Collection } from "../../checkers/states/state.ts";
import type { Executor } from "./executor.ts";
import { stateOf } from "./harness.ts";

const EXTRA_WAITS = 8;

/**
 * Waits for the application to recover from a kill. A queue can take several of its timeouts to retry the job of a
 * killed worker, so this waits longer while more jobs are unfinished than in the `usual` state.
 */
export async function untilRecovered(
  { harness, recoveryUs }: Executor,
  { atKill, usual }: { readonly atKill: readonly Collection[]; readonly usual: readonly Collection[] },
): Promise<void> {
  await harness.sleep(recoveryUs);
  harness.recoveringUs += recoveryUs;
  if (jobsIn(atKill) === 0) return;
  const stepUs = Math.ceil(harness.recoveryUs / EXTRA_WAITS);
  for (let us = 0; us < harness.pace.limits.jobsUs; us += stepUs) {
    const now = await harness.peek();
    if (now === null || jobsIn(stateOf(now)) <= jobsIn(usual)) return;
    await harness.sleep(stepUs);
    harness.recoveringUs += stepUs;
  }
}

function jobsIn(state: readonly Collection[]): number {
  return state.flatMap(({ isJobs, isDelayed, rows }) => (isJobs && !isDelayed ? rows : [])).length;
}
