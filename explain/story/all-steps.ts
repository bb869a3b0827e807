/** Every step of a run up to its violation, for `explain --all`. */
import type { StoryLine } from "../reruns/explain.ts";
import type { Recording } from "../reruns/recording.ts";
import { inWords } from "../trace/chain.ts";
import type { Habit } from "./habits.ts";
import { stepsOf } from "./steps.ts";
import { stepText, type Wording } from "./words.ts";

const WHOLE: Wording = { lengthMax: 300, isWhole: true, worthOf: () => 1, isNamed: () => false };

/** Reports that have sentences are listed by those, after the rest of their step. */
export function allSteps(
  { outcome, reports }: Recording,
  habits: ReadonlyMap<string, Habit>,
  end: number | null,
): readonly StoryLine[] {
  const line = ({ event, timeUs }: { event: number; timeUs: number }, text: string, mark = ""): StoryLine => ({
    part: "step",
    text,
    step: { event, timeUs, mark },
  });
  const plain = reports.filter(({ sentences }) => sentences.length === 0);
  const lines = [
    ...stepsOf({ outcome, reports: plain }, habits, end ?? undefined).steps.map((step) =>
      line(step, `${step.host}${stepText(step, WHOLE)}`),
    ),
    ...reports
      .filter(({ at }) => end === null || at <= end)
      .flatMap((report) => report.sentences.map(({ text }) => line(report, `${report.host} ${text}`))),
  ].sort((x, y) => x.step!.event - y.step!.event);
  return end === null ? lines : [...lines, line(outcome.trace[end]!, inWords(outcome.trace[end]!), "violation")];
}
