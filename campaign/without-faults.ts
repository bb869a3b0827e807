/** Runs the input of a run again without its faults, to see whether they are the cause of what it showed. */
import { CALLS_SUCCEED } from "../run/calls/accounting.ts";
import type { RunOutcome } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { NOTE } from "../run/verdict/denials.ts";
import { withoutFaults } from "../run/without-faults.ts";
import type { Execute } from "./undecided.ts";

/** A scenario may depend on its own plan or on its upgrades, and an empty plan does not remove the faults of a script. */
export function canRunWithoutFaults({ plan, faults, script }: Scenario): boolean {
  return plan === undefined && script === undefined && !faults.kinds.includes("upgrade");
}

/**
 * A fault excuses all later errors, also those that have nothing to do with it. If the same calls throw without faults,
 * that run takes the place of the seed, as in undecided.ts.
 */
export async function followErrors(scenario: Scenario, outcome: RunOutcome, execute: Execute): Promise<RunOutcome> {
  if (!outcome.hasDoubtfulErrors || outcome.result.verdict === "failed" || !canRunWithoutFaults(scenario))
    return outcome;
  const calm = await execute(withoutFaults(outcome.result.input), { soleProperty: CALLS_SUCCEED });
  const failed = calm.result.properties.find(({ verdict }) => verdict === "invalid");
  if (failed === undefined) return outcome;
  const reason = `${failed.reason}\n${NOTE}this is the seed's run without its faults, after which a call had thrown.`;
  const properties = calm.result.properties.map((each) => (each === failed ? { ...each, reason } : each));
  return { ...calm, result: { ...calm.result, properties } };
}
