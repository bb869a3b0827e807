/**
 * Seedbed may use a program's exported `actions` or `state()` without being told to. A failure may then come from an
 * export that has another purpose, so its reason gets a note that names the option to set.
 */
import { actionCalls } from "../../nemesis/kinds/action.ts";
import type { RunOutcome } from "../result.ts";
import type { Run } from "../run.ts";
import { NOTE } from "../verdict/denials.ts";
import { provenAtUs } from "../verdict/violation-time.ts";

/**
 * The name of the property that compares the `state()` of replicas. In a composition, it may get a part's name as a
 * prefix.
 */
export const STATES_PROPERTY = "states-converge";

/**
 * If the failure may come from an export (`actions` or `state()`) that the test has not declared, prepends a note to
 * its reason. The note is not part of the evidence, so the kind of failure is unchanged. It disappears if shrinking
 * removes the actions.
 */
export function withPresumedExports({ control }: Run, outcome: RunOutcome): RunOutcome {
  const { result } = outcome;
  const deciding = result.properties.find(({ verdict }) => verdict === "invalid");
  if (deciding === undefined) return outcome;
  const violationUs = provenAtUs(outcome);
  const hasActed = actionCalls(control).some(({ isPresumed, startUs }) => isPresumed && startUs <= violationUs);
  const hasCompared =
    deciding.name.endsWith(STATES_PROPERTY) &&
    control.hosts.some(({ offers }) => offers.some(({ isStatePresumed }) => isStatePresumed));
  const notes = [
    ...(hasCompared ? ["set hasState: false if the exported state() need not be equal on all replicas"] : []),
    ...(hasActed
      ? ["Seedbed called exported actions: set hasActions to true if they are meant for it, or else to false"]
      : []),
  ];
  const reason = [...notes.map((note) => `${NOTE}${note}.`), deciding.reason].join("\n");
  const properties = result.properties.map((each) => (each === deciding ? { ...each, reason } : each));
  return { ...outcome, result: { ...result, properties } };
}
