/**
 * Checks `safe-to-retry`: a request that clients and proxies may repeat must have the same effect when it is sent
 * twice.
 */
import { isKeyed, isRedelivered, methodOf } from "../flows/flow.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import { evidenceOf, placesOf } from "./evidence.ts";

export async function repeat(context: Context): Promise<void> {
  const { executor } = context;
  const { step, route } = executor;
  if (!["PUT", "DELETE"].includes(methodOf(step)) && !isKeyed(step) && !isRedelivered(step)) return;
  // The second request is sent as if the first response had been lost, so without the cookies that it set.
  const execution = await executor.execute(executor.twice.script);
  context.onSchedule("safe-to-retry");
  const mismatch = await executor.mismatchOf(
    execution,
    [executor.once],
    comparisonAfter("a repeated request", context),
  );
  if (mismatch === null) return;
  context.onFinding({
    check: "safe-to-retry",
    cause: route,
    title: `a repeated ${route} changes ${placesOf(mismatch)} again`,
    remedy:
      isKeyed(step) || isRedelivered(step)
        ? `store the ${isRedelivered(step) ? "id of the event" : "idempotency key"} under a unique constraint, in the transaction that does the work.`
        : "set the value instead of changing it, or use POST with an idempotency key.",
    ...evidenceOf(execution, mismatch),
  });
}
