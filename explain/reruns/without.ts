/** The same run without one fault: same seed and same schedule, up to the first effect of that fault. */
import type { RunInput, RunOutcome } from "../../run/result.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import { isFate } from "../../sim/fates.ts";
import { recordsOf } from "../../sim/trace-records.ts";
import type { Failing } from "../../campaign/shrink/failing.ts";
import type { Explanation } from "./explain.ts";
import { isClearlyLess } from "./faults.ts";

/** Faults that are taken away together: indexes in the plan, or all message faults. */
export type Suspect = readonly number[] | "messages";

/** With fewer failing reruns than this, the shares with and without a fault differ by chance. */
const TELLING_MIN = 3;

/** Whether the reruns could tell if the failure depends on what they left out. */
export function isTelling(all: Explanation["whole"], without: Explanation["whole"]): boolean {
  return all.failed >= TELLING_MIN && without.of > 0;
}

/** The faults that were injected before the failure, as indexes in the plan. */
export function struckBeforeFailure(outcome: RunOutcome): readonly number[] {
  const wrongUs = violationUs(outcome) ?? Number.POSITIVE_INFINITY;
  return recordsOf(outcome.trace, "nemesis.strike").flatMap(({ timeUs, data }) =>
    timeUs <= wrongUs ? data.fault : [],
  );
}

/**
 * What the failure may depend on, the likeliest first: what the reruns showed to be needed, and then, the latest first,
 * the injected faults about which they could not tell.
 */
export function suspectsOf({ faults, redundant, messages }: Explanation, outcome: RunOutcome): readonly Suspect[] {
  const struck = struckBeforeFailure(outcome);
  const needed = struck.filter((index) => faults[index]!.isNeeded);
  const open = struck.filter(
    (index) => !needed.includes(index) && !isTelling(faults[index]!.with, faults[index]!.without),
  );
  const hasMessages =
    messages !== undefined &&
    (isClearlyLess(messages.without, messages.with) || !isTelling(messages.with, messages.without));
  const group = redundant?.faults.filter((index) => struck.includes(index)) ?? [];
  return [
    ...(hasMessages ? ["messages" as const] : []),
    ...(group.length > 0 ? [group] : [...needed, ...open.reverse()].map((index) => [index])),
  ];
}

/** A dummy takes the place of a fault, so that no event moves by the removal alone. */
export function inputWithout({ input }: Failing, suspect: Suspect): RunInput {
  if (suspect === "messages") return { ...input, choices: input.choices.filter((choice) => !isFate(choice)) };
  const faults = input.plan.faults.map((fault, i) => (suspect.includes(i) ? { ...fault, isDummy: true } : fault));
  return { ...input, plan: { ...input.plan, faults } };
}
