/** A failure may come from an export that was never meant for Seedbed. It then begins with the field that says so. */
import { actionCalls } from "../../nemesis/kinds/action.ts";
import type { RunOutcome } from "../result.ts";
import type { Run } from "../run.ts";
import { NOTE } from "../verdict/denials.ts";
import { provenAtUs } from "../verdict/violation-time.ts";

/** The property that compares the `state()` of replicas. A composition may put a part's name before it. */
export const STATES_PROPERTY = "states-converge";

/** The note is not in the evidence, so it changes no kind. Shrinking removes it together with needless actions. */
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
