/** A counter in a key-value store that supplies ids may skip one, as a sequence of SQL does. */
import { differenceOf } from "../../checkers/states/effect.ts";
import { comparisonAfter } from "./comparison.ts";
import type { Context } from "./episode.ts";
import type { Execution, Reference } from "./execution.ts";

const INCREMENT = /^(?:INCR \S+|INCRBY \S+ 1|HINCRBY \S+ \S+ 1)$/;

/** Whether the execution has the effect of A after one of its counters has skipped an id. */
export async function isOfSkippedId(context: Context, execution: Execution): Promise<boolean> {
  const { bench } = context;
  const comparison = comparisonAfter("a fault", context);
  const effectOf = async (reference: Reference): Promise<ReturnType<typeof bench.effectOf>> =>
    bench.effectOf((await bench.reference(reference)).change, comparison.isIgnored);
  for (const { to, text } of bench.profile.requested.filter((each) => INCREMENT.test(each.text))) {
    const script: Reference["script"] = (session) => bench.lab.repeat(to, text).then(() => bench.once.script(session));
    const skipping = { key: `${text}, and A`, label: "", script };
    // A mere count changes only itself. An id also changes the rows that get it.
    const { extra = [] } = differenceOf(await effectOf(skipping), await effectOf(bench.once)) ?? {};
    const isId = extra.filter(({ isAdded }) => isAdded).length > 1;
    if (isId && (await bench.mismatchOf(execution, [skipping], comparison)) === null) return true;
  }
  return false;
}
