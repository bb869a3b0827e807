/**
 * After healing, every write may throw an expected error, as `put` does at a full queue. That tests no liveness, and
 * proves no bug. The run fails only if the same calls never end in such a state without the faults.
 */
import { noteProgress } from "../../runtime/processes/progress.ts";
import { behavioursOf } from "../../sim/behaviours.ts";
import type { Run } from "../run.ts";
import type { Simulate } from "../stuck/usual-loops.ts";
import { withoutFaults } from "../without-faults.ts";
import type { Boot } from "./call-log.ts";

/** The first has the run's own schedule. */
const RERUNS = 3;

/** At the deadline of `liveness`: the writes that threw expected errors, if every stuck participant has only those. */
export function declinedWrites({ calls, context, workload }: Run, sinceUs: number): string[] {
  if (!behavioursOf(context.settings).triesOtherWrites) return [];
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

export function declinedNotes({ options, liveness }: Run): string[] {
  if (options.blamesDeclinedWrites !== true || liveness?.kind !== "invalid") return [];
  return [
    `the error is expected, but the state does not explain it: in ${RERUNS} reruns without faults, a write succeeded.`,
  ];
}

export function confirmingDeclinedWrites(simulate: Simulate): Simulate {
  return async (scenario, input, options) => {
    const first = await simulate(scenario, input, options);
    const { calls, outcome } = first;
    if (!calls?.declined.length || (calls.isCalm && calls.calmUntilUs === Infinity)) return first;
    const calm = withoutFaults(outcome.result.input);
    const unchecked = { hasMonitors: false, goesOnAfterMonitors: true, isValidating: false };
    for (let i = 0; i < RERUNS; i++) {
      noteProgress();
      const reseeds = i === 0 ? calm.reseeds : [{ atEvent: 1, seed: `${calm.seed}~calm-${i}` }];
      const { verdicts } = (await simulate({ ...scenario, checks: [] }, { ...calm, reseeds }, unchecked)).outcome;
      if (!verdicts.some(({ name, verdict }) => name === "liveness" && verdict.kind === "valid")) return first;
    }
    noteProgress();
    return simulate(scenario, input, { ...options, blamesDeclinedWrites: true });
  };
}
