/** Where in a history a check begins to fail. */
import type { HistoryEvent } from "../checkers/history.ts";
import type { Evidence, Verdict } from "../checkers/verdict.ts";
import { installGuards } from "../runtime/guards.ts";
import { guarded } from "./asked.ts";
import { chaosEndUs, contextOf } from "./resolve.ts";
import type { RunOutcome } from "./result.ts";
import type { Scenario } from "./scenario.ts";
import type { Settings } from "./settings.ts";
import { troubleOf } from "./trouble.ts";
import { underGuards } from "./under-guards.ts";

const STEPS_MAX = 5_000_000;

export type FirstWrong = {
  /** The index of the entry with which the history became wrong: up to the one before, it holds. */
  readonly entry: number;
  /** What the check says of the history up to there. */
  readonly evidence: Evidence;
};

/**
 * Asks the check that failed first about the beginnings of the history. Null when no check of the history failed, or
 * when it threw at a part of one.
 */
export function firstWrong(
  scenario: Scenario,
  { result, history }: Pick<RunOutcome, "result" | "history">,
): FirstWrong | null {
  const removeGuards = installGuards();
  try {
    const sound = guarded(underGuards(scenario, result.seed));
    const failed = result.properties.find(({ verdict }) => verdict === "invalid");
    const check = sound.checks.find(({ name }) => name === failed?.name);
    if (check === undefined) return null;
    const context = contextOf(result.input.settings as Settings, scenario);
    const judge = (length: number): Verdict =>
      check.check({ ...context, history: history.slice(0, length), stepsMax: STEPS_MAX });
    const found = bisect(history, judge);
    const isEarly = history.some(
      ({ index, timeUs }) => index === found?.entry && timeUs <= chaosEndUs(context.settings),
    );
    const needsFinal = scenario.checks?.find(({ name }) => name === check.name)?.needsFinal === true;
    // Such a check takes the last reads of a beginning for the final ones, and may blame a read that was allowed.
    return needsFinal && isEarly ? endOfProof(history, judge(history.length)) : found;
  } catch (error) {
    if (troubleOf(error) === null) throw error;
    return null;
  } finally {
    removeGuards();
  }
}

function endOfProof(history: readonly HistoryEvent[], verdict: Verdict): FirstWrong | null {
  if (verdict.kind !== "invalid") return null;
  const { evidence } = verdict;
  const last = history.findLast(
    ({ type, process, timeUs }) =>
      type !== "invoke" && evidence.proof.some((each) => each.process === process && each.returnUs === timeUs),
  );
  return last === undefined ? null : { entry: last.index, evidence };
}

function bisect(history: readonly HistoryEvent[], judge: (length: number) => Verdict): FirstWrong | null {
  let right = 0;
  let wrong = history.length;
  let verdict = judge(wrong);
  while (wrong - right > 1) {
    const middle = (right + wrong) >> 1;
    const found = judge(middle);
    if (found.kind !== "invalid") right = middle;
    else {
      wrong = middle;
      verdict = found;
    }
  }
  return verdict.kind === "invalid" ? { entry: history[wrong - 1]!.index, evidence: verdict.evidence } : null;
}
