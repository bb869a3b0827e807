/** The order in which runs are tried on one mutant. */
import { type Baseline, runsBeyond } from "./baseline.ts";
import type { TrialContext } from "./context.ts";

/**
 * Yields the indexes of the runs to try on a mutant. First come the baseline's runs that reach the mutant, taking the
 * scenarios in turn. New seeds of those scenarios follow, in proportion to how often their runs reach it. The remaining
 * baseline runs of those scenarios come last: they can still differ if the mutated code runs once per process, as when
 * it fills a cache.
 */
export function* scheduleOf(
  context: Pick<TrialContext, "runs">,
  baseline: Baseline,
  mutant: number,
): Generator<number> {
  const known = new Map<string, number[]>();
  for (const { scenario, index } of baseline.reaching(mutant)) {
    if (!known.has(scenario)) known.set(scenario, []);
    known.get(scenario)!.push(index!);
  }
  const lists = [...known.values()];
  for (let turn = 0; lists.some(({ length }) => turn < length); turn++)
    for (const list of lists) if (turn < list.length) yield list[turn]!;

  let sources = [...known].map(([scenario, { length }]) => {
    const stride = baseline.runsOf(scenario) / length;
    return { fresh: runsBeyond(context, baseline, scenario), stride, due: stride };
  });
  while (sources.length > 0) {
    const source = sources.reduce((first, each) => (each.due < first.due ? each : first));
    source.due += source.stride;
    const next = source.fresh.next();
    if (next.done === true) sources = sources.filter((each) => each !== source);
    else yield next.value;
  }

  const tried = new Set(lists.flat());
  for (const [index, { scenario }] of baseline.runs) if (known.has(scenario) && !tried.has(index)) yield index;
}
