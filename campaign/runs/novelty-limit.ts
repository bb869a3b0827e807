/** Implements `--until`, which ends a campaign once its runs reach little new behaviour. */
import type { Aggregate } from "../summary/aggregate.ts";

/**
 * Returns a predicate that is true once the campaign should stop. Call it after each run, with the number of runs so
 * far. It first estimates novelty at `firstLook` runs, and then at growing intervals, because estimates get slower over
 * time.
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
