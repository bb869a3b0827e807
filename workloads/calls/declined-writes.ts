/**
 * Handles a run in which, after healing, all writes throw expected errors, as `put` does at a full queue. That neither
 * tests liveness nor proves a bug. The run fails `liveness` only if every rerun without faults passes it.
 */
import { noteProgress } from "../../runtime/processes/progress.ts";
import { endOperations } from "../../run/deadlines.ts";
import type { Extension } from "../../run/extension.ts";
import { type Confirm, UNCHECKED } from "../../run/reruns.ts";
import type { RunOptions } from "../../run/run-options.ts";
import type { Run } from "../../run/run.ts";
import { withoutFaults } from "../../run/without-faults.ts";
import { type Boot, type CallLog, callLogOf } from "./call-log.ts";

/** The number of reruns without faults. The first keeps the run's own schedule, and the others use new seeds. */
const RERUNS = 3;

type DeclinedOptions = RunOptions & {
  /** True once reruns have shown that the faults cause the expected errors, so that `liveness` fails as usual. */
  readonly blamesDeclinedWrites?: boolean;
};

function isBlamed({ blamesDeclinedWrites }: DeclinedOptions): boolean {
  return blamesDeclinedWrites === true;
}

export function declinedWrites(): Extension {
  return {
    confirm,
    async missedDeadline(run, _missed, { limit, startUs }) {
      if (limit !== "livenessUsMax" || isBlamed(run.options)) return false;
      const calls = callLogOf(run.control)!; // the same record lists both hooks
      // The deadline starts before the silent phase, in which clients are idle, but the write attempts began after it.
      calls.declined = declinedSince(calls, startUs + run.silentUs);
      if (calls.declined.length === 0) return false;
      run.liveness = null;
      await endOperations(run);
      return true;
    },
  };
}

export function declinedNotes({ options, liveness }: Run): string[] {
  if (!isBlamed(options) || liveness?.kind !== "invalid") return [];
  return [
    `the error is expected, but the state does not explain it: in ${RERUNS} reruns without faults, a write succeeded.`,
  ];
}

/**
 * Returns the names of the writes that threw expected errors since `sinceUs`. Returns an empty list unless such errors
 * explain why every waiting participant missed the liveness deadline.
 */
function declinedSince(calls: CallLog, sinceUs: number): string[] {
  const { workload } = calls.run;
  const expected = new Set(calls.errors.flatMap(({ isExpected, call }) => (isExpected ? call : [])));
  const declinedBy = (boot: Boot): string[] => {
    const attempts = calls.all.filter((it) => it.boot === boot && it.startUs >= sinceUs && boot.writes.has(it.f));
    const latest = [...new Map(attempts.filter(({ end }) => end).map((call) => [call.f, call])).values()];
    const thrown = latest.filter((call) => !(call.hasTimedOut && boot.rules.mayWait.includes(call.f)));
    const hangs = calls.overdue().some((call) => attempts.includes(call));
    return !hangs && thrown.every((call) => expected.has(call)) ? thrown.map(({ f }) => f) : [];
  };
  const declined = calls.boots.map(declinedBy).filter(({ length }) => length > 0);
  return declined.length === workload.waiting().length ? [...new Set(declined.flat())].sort() : [];
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  const first = await simulate(scenario, input, options);
  const calls = first.run && callLogOf(first.run.control);
  if (!calls?.declined.length || (calls.isFaultFree && calls.firstOutageUs === Infinity)) return first;
  const calm = withoutFaults(first.outcome.result.input);
  for (let i = 0; i < RERUNS; i++) {
    noteProgress();
    const reseeds = i === 0 ? calm.reseeds : [{ atEvent: 1, seed: `${calm.seed}~calm-${i}` }];
    const { verdicts } = (await simulate({ ...scenario, checks: [] }, { ...calm, reseeds }, UNCHECKED)).outcome;
    if (!verdicts.some(({ name, verdict }) => name === "liveness" && verdict.kind === "valid")) return first;
  }
  noteProgress();
  return simulate<DeclinedOptions>(scenario, input, { ...options, blamesDeclinedWrites: true });
};
