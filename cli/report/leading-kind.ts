/**
 * Decides which property commands describe first when a run violates several: the property of the run's stored kind of
 * failure.
 */
import { isKindOf } from "../../campaign/failures/kinds.ts";
import { isDeparture } from "../../checkers/verdict.ts";
import type { PropertyResult, RunOutcome } from "../../run/result.ts";

type CheckedRun = Pick<RunOutcome, "verdicts"> & {
  readonly result: { readonly properties: readonly PropertyResult[] };
};

/**
 * Reorders a run's properties so that the violated property of `kind` comes first. If there is none, a monitor's
 * violation comes first, as in campaign/failures/signature.ts.
 */
export function leadingWith<Run extends CheckedRun>(run: Run, kind?: string): Run {
  const { properties } = run.result;
  const broken = properties.filter(({ verdict }) => verdict === "invalid");
  const departures = run.verdicts.flatMap(({ name, verdict }) => (isDeparture(verdict) ? name : []));
  const leader =
    broken.find(({ name }) => kind !== undefined && isKindOf(kind, name)) ??
    broken.find(({ name, monitor }) => monitor && !departures.includes(name));
  if (leader === undefined || leader === broken[0]) return run;
  const first = <T extends { readonly name: string }>(all: readonly T[]): T[] =>
    all.toSorted((x, y) => Number(y.name === leader.name) - Number(x.name === leader.name));
  return { ...run, result: { ...run.result, properties: first(properties) }, verdicts: first(run.verdicts) };
}
