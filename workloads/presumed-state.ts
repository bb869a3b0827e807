/**
 * If a program exports `state()`, Seedbed may compare it across replicas even though the test did not ask for that. The
 * export may have another purpose, so such a failure gets a note on how to turn the comparison off.
 */
import type { Extension } from "../run/extension.ts";
import type { RunOutcome } from "../run/result.ts";
import type { Run } from "../run/run.ts";
import { NOTE } from "../run/verdict/denials.ts";

/**
 * The name of the property that compares the `state()` of replicas. In a composition, it may get a part's name as a
 * prefix.
 */
export const STATES_PROPERTY = "states-converge";

export function presumedState(): Extension {
  return { outcome: (run, take) => withPresumedExports(run, take()) };
}

/**
 * If the failure may come from a `state()` that the test has not declared, prepends a note to its reason. The note is
 * not part of the evidence, so the kind of failure is unchanged.
 */
function withPresumedExports({ control }: Run, outcome: RunOutcome): RunOutcome {
  const { result } = outcome;
  const deciding = result.properties.find(({ verdict }) => verdict === "invalid");
  if (!deciding?.name.endsWith(STATES_PROPERTY)) return outcome;
  if (!control.hosts.some(({ offers }) => offers.some(({ isStatePresumed }) => isStatePresumed))) return outcome;
  const reason = `${NOTE}set hasState: false if the exported state() need not be equal on all replicas.\n${deciding.reason}`;
  const properties = result.properties.map((each) => (each === deciding ? { ...each, reason } : each));
  return { ...outcome, result: { ...result, properties } };
}
