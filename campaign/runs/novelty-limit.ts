/** `--until`: ends a campaign once its runs show little that is new. */
import type { Aggregate } from "../summary/aggregate.ts";

/**
 * Returns a test to call after each run, with the number of runs so far. It looks ever more rarely, from `firstLook`
 * runs on, because an estimate takes longer the more was seen.
 */
export function noveltyLimit(
  aggregate: Aggregate,
  { newPerRunMin, firstLook }: { readonly newPerRunMin: number; readonly firstLook: number },
): (done: number) => boolean {
  let nextLook = firstLook;
  return (done) => {
    if (newPerRunMin === 0 || done < nextLook) return false;
    nextLook = Math.ceil(done * 1.02);
    return aggregate.newPerRun() < newPerRunMin;
  };
}
