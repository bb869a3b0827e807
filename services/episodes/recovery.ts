/** How long to wait after a kill before the data is compared. */
import type { Collection } from "../../checkers/states/state.ts";
import { type Lab, stateOf } from "./lab.ts";

const EXTRA_WAITS = 8;

/**
 * A queue can take several of its timeouts to repeat the job of a killed worker. While more jobs are unfinished than in
 * the `usual` state, this waits for up to one more recovery time.
 */
export async function untilRecovered(
  lab: Lab,
  { atKill, usual }: { readonly atKill: readonly Collection[]; readonly usual: readonly Collection[] },
): Promise<void> {
  await lab.sleep(lab.recoveryUs);
  if (jobsIn(atKill) === 0) return;
  for (let i = 0; i < EXTRA_WAITS; i++) {
    const now = await lab.peek();
    if (now === null || jobsIn(stateOf(now)) <= jobsIn(usual)) return;
    await lab.sleep(Math.ceil(lab.recoveryUs / EXTRA_WAITS));
  }
}

function jobsIn(state: readonly Collection[]): number {
  return state.flatMap(({ isJobs, rows }) => (isJobs === true ? rows : [])).length;
}
