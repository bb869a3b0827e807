/** Finds the entry of a history at which a check begins to fail. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { type Evidence, type Verdict, violatingOperation } from "../../checkers/verdict.ts";
import { installGuards } from "../../runtime/guards/guards.ts";
import { insightOf } from "../clients/call-order.ts";
import { guarded } from "../definition/checked-scenario.ts";
import { chaosEndUs } from "../timeline.ts";
import { contextOf } from "../resolve.ts";
import type { RunOutcome } from "../result.ts";
import type { Scenario } from "../scenario.ts";
import type { Settings } from "../settings.ts";
import { runErrorOf } from "./run-error.ts";
import { underGuards } from "../definition/under-guards.ts";

const STEPS_MAX = 5_000_000;

export type FirstWrong = {
  /** The index of the history entry that completes the violation. The prefix before that entry does not have it. */
  readonly entry: number;
  /** The check's evidence for the prefix that ends with that entry, or else for the whole history. */
  readonly evidence: Evidence;
};

/**
 * Finds the entry that shows the run's first violation. If the evidence names no violating operation, this is the end
 * of the shortest prefix that fails. Returns null if no check of the history failed, or if the check threw for a prefix.
 */
export function firstWrong(
  scenario: Scenario,
  { result, history, verdicts }: Pick<RunOutcome, "result" | "history" | "verdicts">,
): FirstWrong | null {
  const removeGuards = installGuards();
  try {
    const checked = guarded(underGuards(scenario, result.seed));
    const failed = verdicts.find(({ verdict }) => verdict.kind === "invalid");
    const check = checked.checks.find(({ name }) => name === failed?.name);
    if (check === undefined || failed?.verdict.kind !== "invalid") return null;
    const context = contextOf(result.input.settings as Settings, scenario);
    const known = check.needsInsight && { insight: insightOf(checked, context, result.input.plan) };
    const checkPrefix = (length: number): Verdict =>
      check.check({ ...context, ...known, history: history.slice(0, length), stepsMax: STEPS_MAX });
    const whole = checkPrefix(history.length);
    if (whole.kind !== "invalid") return null;
    const { evidence } = failed.verdict;
    const operation = violatingOperation(evidence);
    if (operation !== undefined) {
      // The evidence of the prefix is more specific, such as that a value was missing which appeared later.
      const prefix = checkPrefix(history.findIndex(({ index }) => index === operation.return) + 1);
      const isSame = prefix.kind === "invalid" && violatingOperation(prefix.evidence)?.call === operation.call;
      return { entry: operation.return, evidence: isSame ? prefix.evidence : evidence };
    }
    const found = bisect(history, whole.evidence, checkPrefix);
    const isEarly = history.some(
      ({ index, timeUs }) => index === found.entry && timeUs <= chaosEndUs(context.settings),
    );
    const needsFinal = scenario.checks?.find(({ name }) => name === check.name)?.needsFinal === true;
    // A check with `needsFinal` treats the last reads of a prefix as the final reads, and may blame a valid read.
    return needsFinal && isEarly ? null : found;
  } catch (error) {
    if (runErrorOf(error) === null) throw error;
    return null;
  } finally {
    removeGuards();
  }
}

function bisect(
  history: readonly HistoryEvent[],
  whole: Evidence,
  checkPrefix: (length: number) => Verdict,
): FirstWrong {
  let right = 0;
  let wrong = history.length;
  let evidence = whole;
  while (wrong - right > 1) {
    const middle = (right + wrong) >> 1;
    const found = checkPrefix(middle);
    if (found.kind === "invalid" && isSameViolation(found.evidence, whole))
      [wrong, evidence] = [middle, found.evidence];
    else right = middle;
  }
  return { entry: history[wrong - 1]!.index, evidence };
}

/**
 * True if a prefix's evidence shows the same violation as the whole history's. A prefix may have another violation, or
 * fail only because the rest is missing.
 */
function isSameViolation(part: Evidence, whole: Evidence): boolean {
  if (whole.proof.length === 0) return part.lines[0] === whole.lines[0];
  return part.proof.some(({ call }) => whole.proof.some((each) => each.call === call));
}
