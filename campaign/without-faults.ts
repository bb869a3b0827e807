/** Repeats a run without its faults, to see whether they caused its errors or its failure. */
import type { RunOutcome } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { NOTE } from "../run/verdict/denials.ts";
import { withoutFaults } from "../run/without-faults.ts";
import type { Execute } from "./undecided.ts";
import { CALLS_SUCCEED } from "../run/workload-names.ts";

/**
 * Returns true if a scenario can meaningfully run with an empty plan. It cannot if it has its own plan or upgrades, on
 * which it may depend, or a script, whose faults would remain.
 */
export function canRunWithoutFaults({ plan, faults, script }: Scenario): boolean {
  return plan === undefined && script === undefined && !faults.kinds.includes("upgrade");
}

/**
 * Repeats a run without its faults if a call threw after a fault, because a fault excuses all later errors, even
 * unrelated ones. If the calls still throw, that run replaces the seed's result. Otherwise the rerun ends once it has
 * passed the last such error, because the campaign's own runs without faults cover the rest.
 */
export async function followErrors(scenario: Scenario, outcome: RunOutcome, execute: Execute): Promise<RunOutcome> {
  if (!outcome.hasDoubtfulErrors || outcome.result.verdict === "failed" || !canRunWithoutFaults(scenario))
    return outcome;
  const options = { soleProperty: CALLS_SUCCEED, seeksErrorsUntil: outcome.lastDoubt };
  const faultFree = await execute(withoutFaults(outcome.result.input), options);
  const failed = faultFree.result.properties.find(({ verdict }) => verdict === "invalid");
  if (failed === undefined || faultFree.isErrorFree) return outcome;
  const reason = `${failed.reason}\n${NOTE}this is the seed's run without its faults, after which a call had thrown.`;
  const properties = faultFree.result.properties.map((each) => (each === failed ? { ...each, reason } : each));
  return { ...faultFree, result: { ...faultFree.result, properties } };
}
