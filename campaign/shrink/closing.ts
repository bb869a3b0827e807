/**
 * Shrinks the closing calls of a run: the calls that follow its chaos phase, to check liveness, to catch up and to read
 * the final state. They are not among the input's operations, so they are first moved into a longer chaos phase, where
 * the other passes can remove them.
 */
import { isAfterReads } from "../../nemesis/execute/endings.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { WholeInput } from "../../run/resolve.ts";
import type { Scenario } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { InputSize } from "../failures/repro.ts";
import { type Pass, trying } from "./attempts.ts";
import { calledIn, type Failing, failedUs, proofOf, sizeOf, withFaults, withSettings, workloadOf } from "./failing.ts";

function closingCallsIn({ input, details }: Failing): HistoryEvent[] {
  const endUs = chaosEndUs(input.settings);
  return details.history.filter(
    ({ type, timeUs, arrival }) => type === "invoke" && timeUs > endUs && arrival !== "forwarded",
  );
}

/** Returns how many of the calls that prove the violation were made after the chaos phase, such as the final reads. */
export function closingCallsInProof({ input, details }: Failing): number {
  return proofOf(details).filter(({ callUs }) => callUs > chaosEndUs(input.settings)).length;
}

/**
 * Returns the size of a run's input. Closing calls are the calls that follow the chaos phase. If the violation may
 * involve them, the size also counts the closing calls that were made before the violation.
 */
export function sizeWithClosingCalls(failing: Failing): InputSize {
  // The violation of a monitor or an invariant names no calls, so any call before it may be involved.
  const isOfMonitor = proofOf(failing.details).length === 0;
  const untilUs = isOfMonitor || closingCallsInProof(failing) > 0 ? failedUs(failing) : 0;
  const closingCalls = closingCallsIn(failing).filter(({ timeUs }) => timeUs <= untilUs).length;
  return { ...sizeOf(failing.input), ...(closingCalls > 0 && { closingCalls }) };
}

/**
 * Returns a shrinking pass that, if `isNeeded`, turns the calls after the chaos phase into ordinary operations of the
 * input. It then runs `afterwards`, which can remove them. The pass applies only to the history checks of ready
 * workloads, whose calls are valid at any time. The final operations of another scenario may rely on a quiet system.
 */
export function adoptingClosingCalls(
  { floors, checks }: Scenario,
  isNeeded: (failing: Failing) => boolean,
  afterwards: Pass,
): Pass {
  const isOfCheck = ({ details }: Failing): boolean =>
    details.verdicts.every(({ name, verdict }) => verdict.kind !== "invalid" || checks.some((it) => it.name === name));
  const adopt = trying("closing calls", (failing) => {
    const applies = floors?.writes !== undefined && failing.input.hasClosingCalls !== false && isOfCheck(failing);
    // Do not move the closing calls into the chaos phase if the plan has a cold start, which waits for the final reads.
    if (failing.input.plan.faults.some(isAfterReads)) return [];
    if (!applies || closingCallsInProof(failing) === 0 || !isNeeded(failing)) return [];
    const all = closingCallsIn(failing);
    const needed = all.filter(({ timeUs }) => timeUs <= failedUs(failing));
    // Further reads can change the kind of failure. So also try to move only the calls up to the violation, and only
    // their writes, for a check that still makes its own final reads.
    return [all, needed, needed.filter(({ f }) => floors.writes!.includes(f))].map((calls) => adopted(failing, calls));
  });
  return (failing, then) => adopt(failing, (left) => (left === failing ? then(left) : afterwards(left, then)));
}

/** Returns the input with every call and fault at its recorded time, and a chaos phase that includes `calls`. */
function adopted(failing: Failing, calls: readonly HistoryEvent[]): WholeInput {
  const { input } = failing;
  const endUs = chaosEndUs(input.settings);
  const called = calledIn(failing);
  const closing = calls.map(({ process, timeUs, f, key, value }) => ({
    process: process % Number(input.settings["clients"]),
    afterUs: 0,
    atUs: timeUs,
    f,
    ...(key !== undefined && { key }),
    value,
  }));
  // The end of the chaos phase used to end all faults. That phase is now longer, so give each fault the old end
  // explicitly.
  const faults = input.plan.faults.flatMap((fault) =>
    fault.struck ? { ...fault, forUs: Math.min(fault.forUs, Math.max(1, endUs - fault.struck.timeUs)) } : [],
  );
  const chaosUs = Number(input.settings["chaosUs"]) + (calls.at(-1)?.timeUs ?? endUs) + 1 - endUs;
  const workload = [...workloadOf(called, called), ...closing];
  return { ...withSettings(withFaults(input, faults), { chaosUs }), workload, hasClosingCalls: false };
}
