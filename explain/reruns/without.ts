/**
 * Chooses the faults to suspect, and builds the input that repeats a run without them. The repetition has the same seed
 * and schedule, up to the first effect of the removed fault.
 */
import type { RunInput, RunOutcome } from "../../run/result.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import { isFate } from "../../sim/fates.ts";
import { recordsOf } from "../../sim/trace-records.ts";
import type { Failing } from "../../campaign/shrink/failing.ts";
import type { Explanation } from "./explain.ts";
import { isClearlyLess } from "./faults.ts";

/**
 * Faults that are removed together to test whether the failure needs them: indexes in the plan, or all message faults.
 */
export type Suspect = readonly number[] | "messages";

/**
 * Minimum number of failing reruns for a comparison. Below it, the shares with and without a fault differ only by
 * chance.
 */
const CONCLUSIVE_FAILURES_MIN = 3;

/**
 * True if enough reruns failed with all faults, and the reruns without a fault were made, so that the two shares can be
 * compared.
 */
export function isConclusive(all: Explanation["whole"], without: Explanation["whole"]): boolean {
  return all.failed >= CONCLUSIVE_FAILURES_MIN && without.of > 0;
}

/** Returns the plan indexes of the faults that were injected before the failure. */
export function injectedBeforeFailure(outcome: RunOutcome): readonly number[] {
  const wrongUs = violationUs(outcome) ?? Number.POSITIVE_INFINITY;
  return recordsOf(outcome.trace, "nemesis.strike").flatMap(({ timeUs, data }) =>
    timeUs <= wrongUs ? data.fault : [],
  );
}

/**
 * Returns the faults that the failure may depend on, most likely first. Faults that the reruns showed to be needed come
 * first, followed by the injected faults with inconclusive reruns, latest first.
 */
export function suspectsOf({ faults, redundant, messages }: Explanation, outcome: RunOutcome): readonly Suspect[] {
  const injected = injectedBeforeFailure(outcome);
  const needed = injected.filter((index) => faults[index]!.isNeeded);
  const open = injected.filter(
    (index) => !needed.includes(index) && !isConclusive(faults[index]!.with, faults[index]!.without),
  );
  const hasMessages =
    messages !== undefined &&
    (isClearlyLess(messages.without, messages.with) || !isConclusive(messages.with, messages.without));
  const group = redundant?.faults.filter((index) => injected.includes(index)) ?? [];
  return [
    ...(hasMessages ? ["messages" as const] : []),
    ...(group.length > 0 ? [group] : [...needed, ...open.reverse()].map((index) => [index])),
  ];
}

/**
 * Returns the failing input without `suspect`. A planned fault is replaced by a no-op, so that the removal itself
 * shifts no event.
 */
export function inputWithout({ input }: Failing, suspect: Suspect): RunInput {
  if (suspect === "messages") return { ...input, choices: input.choices.filter((choice) => !isFate(choice)) };
  const faults = input.plan.faults.map((fault, i) => (suspect.includes(i) ? { ...fault, isDummy: true } : fault));
  return { ...input, plan: { ...input.plan, faults } };
}
