/**
 * Checks the calls that the participants of a ready workload make (docs/simulation/workload-checks.md). The workload
 * writes each call to the run's `CallLog`. This extension waits for the calls that must return, and derives verdicts
 * from the log.
 */
import { awaitConditions, endOperations, POLL_US } from "../../run/deadlines.ts";
import type { Extension } from "../../run/extension.ts";
import type { Goal } from "../../run/goals/goal.ts";
import { halfOpenNotes } from "../../run/verdict/connections.ts";
import { withCallRows } from "./tested-rows.ts";
import { blamedIn, callsReturn, callsSucceed, describeCalls, refusalsInBlamedCalls } from "./accounting.ts";
import { CallLog, callLogOf } from "./call-log.ts";
import { declinedNotes, declinedWrites } from "./declined-writes.ts";
import { type DecidedError, decideErrors, lastDoubtOf, unexcusedErrors } from "./excuses.ts";
import { writeAndReadAgain } from "./last-writes.ts";
import { isStillLosing, watchForSends } from "./lost-calls.ts";
import { collectRemarks } from "./remarks.ts";
import type { CallProgress } from "../../run/run-options.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { ScenarioExtension } from "../../run/scenario-extension.ts";

/** Maximum wait for TCP retransmissions after healing. TCP backs off for at most 120 s between two retransmissions. */
const RETRANSMISSION_US_MAX = 130_000_000;

export const callChecks: ScenarioExtension = {
  start(control) {
    callLogOf(control)?.activity.watch();
    return {};
  },
  hooks: { declinedWrites, calls: loggedCalls },
};

/** The advice is omitted if the participants abandon silent connections anyway, or a failure already names one. */
export const SILENT: Goal = {
  what: "silent TCP connections (hasSilentConnections: true)",
  importance: "minor",
  applies: ({ network }) => network.connectionsOpened > 0,
  reachedBy: ({ control }, { verdicts }) => {
    const calls = callLogOf(control);
    const isNamed = verdicts.some(({ verdict }) => verdict.kind !== "valid") && halfOpenNotes(control).length > 0;
    return isNamed || (calls !== undefined && abandonsConnections(calls));
  },
};

/** The hooks have no effect while the log is empty, as it is if a copy of the scenario has replaced its `client`. */
function loggedCalls(): Extension {
  let calls: CallLog;
  let errors: readonly DecidedError[] = [];
  let isErrorFree = false;
  return {
    setUp(run) {
      calls = new CallLog(run);
    },
    clientBoots: (host) => calls.attach(host),
    phases: {
      async chaos(run, chaos) {
        const { seeksErrorsUntil } = run.options;
        isErrorFree = seeksErrorsUntil !== undefined && (await reachesWithoutErrors(calls, seeksErrorsUntil));
        if (isErrorFree) run.isStopped = true;
        else if (run.shouldContinue) await chaos();
      },
      async silence(run, silence) {
        await awaitOpenCalls(calls);
        if (run.shouldContinue) await silence();
        if (run.shouldContinue) await awaitRest(calls);
      },
      async finalReads(run, finalReads) {
        await finalReads();
        const startUs = run.control.nowUs;
        await watchForSends(calls);
        if (run.shouldContinue) await awaitConditions(run, [callsReturn(calls, "last")], { startUs });
        if (run.shouldContinue) await writeAndReadAgain(calls);
        // `writes-answer` needs only one attempt of each write to return, so the other attempts may still be open.
        if (run.shouldContinue) await awaitConditions(run, [callsReturn(calls, "last")]);
      },
    },
    mayWait: ({ f }) => mayWait(calls, f),
    describeOpenCalls: () => (calls.hasRunningCallers ? describeCalls(calls.open()) : null),
    findings(run) {
      errors = decideErrors(calls);
      const unexcused = unexcusedErrors(errors);
      return {
        verdicts: callsSucceed(calls, unexcused),
        notes: declinedNotes(run),
        refusalsInBlamed: refusalsInBlamedCalls(calls, unexcused),
      };
    },
    remarks: (_run, failed) => collectRemarks(calls, failed),
    outcome(run, take) {
      const outcome = take();
      if (!calls.hasCallers) return outcome;
      const result = { ...outcome.result, tested: withCallRows(calls, outcome, unexcusedErrors(errors)) };
      const blamed = run.control.world.isTracing && { blamed: blamedIn(calls, outcome) };
      const lastDoubt = lastDoubtOf(calls, errors);
      const doubts = lastDoubt && { hasDoubtfulErrors: true as const, lastDoubt };
      return { ...outcome, result, ...blamed, ...doubts, ...(isErrorFree && { isErrorFree }) };
    },
  };
}

/**
 * Advances the chaos phase to the given time, and on until the given number of calls have ended. Both are needed,
 * because a fault may make calls slower or faster. Returns true if the run gets there, and no error lacks an excuse.
 */
async function reachesWithoutErrors(calls: CallLog, { timeUs, calls: count }: CallProgress): Promise<boolean> {
  const { run } = calls;
  const haveEnded = (): boolean => calls.all.length >= count && calls.all.slice(0, count).every(({ end }) => end);
  for (let untilUs = timeUs; untilUs < chaosEndUs(run.input.settings); untilUs += POLL_US) {
    if (!(await run.runUntil(untilUs))) return false;
    if (haveEnded()) return unexcusedErrors(decideErrors(calls)).length === 0;
  }
  return false;
}

/**
 * After healing, waits for the open calls to end. No new call is made meanwhile,
 * because it could wake a stuck call and so hide the bug.
 */
async function awaitOpenCalls(calls: CallLog): Promise<void> {
  if (!calls.hasRunningCallers) return;
  const { run } = calls;
  const { control } = run;
  await endOperations(run);
  // This watch is short, because it postpones the system's other deadlines. A longer one follows the final reads.
  await watchForSends(calls, Math.max(0, ...calls.boots.map(({ rules }) => rules.timeoutUs)));
  // The system is not responsible for TCP's back-off, so the deadline starts only after retransmissions have ended.
  const endUs = control.nowUs + RETRANSMISSION_US_MAX;
  const condition = callsReturn(calls, "healed");
  while (
    run.shouldContinue &&
    condition.pending() !== null &&
    control.network.isRetransmitting &&
    control.nowUs < endUs
  )
    await run.runUntil(control.nowUs + POLL_US);
  await awaitConditions(run, [condition], { isSilent: true });
}

/**
 * Waits until the participants' `atRest()` functions report no problem, before the next operation begins. Does nothing
 * if a call is still open.
 */
async function awaitRest(calls: CallLog): Promise<void> {
  if (calls.atRest.length === 0 || calls.open().length > 0) return;
  // Waive the conditions if a connection may be dead, because a participant may need new traffic to notice that.
  const conditions = calls.atRest.map((each) => ({
    ...each,
    pending: () => (isStillLosing(calls.run.control) ? null : each.pending()),
  }));
  await awaitConditions(calls.run, conditions, { isSilent: true });
}

/** True if the test lists the function `f` in `mayWait`. In a composition, `f` begins with the part's name and "/". */
function mayWait({ boots }: CallLog, f: string): boolean {
  const name = f.split("/").at(-1)!;
  return boots.some(({ rules }) => rules.mayWait.includes(name));
}

/**
 * True if all traffic was HTTP and some call timed out. An HTTP client that gives up closes its connection, so a
 * half-open connection would test nothing that a lost reply does not.
 */
function abandonsConnections({ run: { traffic }, all }: CallLog): boolean {
  const isOnlyHttp = traffic.messages.size === 0 && [...traffic.requests.keys()].every((it) => it.startsWith("http"));
  return isOnlyHttp && traffic.requests.size > 0 && all.some(({ hasTimedOut }) => hasTimedOut);
}
