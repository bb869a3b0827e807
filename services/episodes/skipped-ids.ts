/** Tolerates an id that a kill makes a counter in a key-value store skip, as an SQL sequence may skip one. */
import { differenceOf } from "../../checkers/states/effect.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import type { Execution, Reference } from "./execution.ts";

const INCREMENT = /^(?:INCR \S+|INCRBY \S+ 1|HINCRBY \S+ \S+ 1)$/;

/**
 * True if the execution has the effect that the request has when one of its counters was first incremented once more.
 */
export async function isOfSkippedId(context: Context, execution: Execution): Promise<boolean> {
  const { executor } = context;
  const comparison = comparisonAfter("a fault", context);
  const effectOf = async (reference: Reference): Promise<ReturnType<typeof executor.effectOf>> =>
    executor.effectOf((await executor.reference(reference)).change, comparison.isIgnored);
  for (const { to, text } of executor.profile.requested.filter((each) => INCREMENT.test(each.text))) {
    const script: Reference["script"] = (session) =>
      executor.harness.repeat(to, text).then(() => executor.once.script(session));
    const skipping = { key: `${text}, and A`, label: "", script };
    // A plain counter changes only its own row. A counter that supplies ids also changes the rows that get the id.
    const { extra = [] } = differenceOf(await effectOf(skipping), await effectOf(executor.once)) ?? {};
    const isId = extra.filter(({ isAdded }) => isAdded).length > 1;
    if (isId && (await executor.mismatchOf(execution, [skipping], comparison)) === null) return true;
  }
  return false;
}
