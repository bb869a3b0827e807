/** Every step of a run up to its violation, for `explain --all`. */
import type { Recording } from "../reruns/recording.ts";
import { inWords } from "../trace/chain.ts";
import type { Habit } from "./habits.ts";
import type { Origin, TracedLine } from "./sources.ts";
import { type Step, stepsOf } from "./steps.ts";
import { storedIn } from "./stored-lines.ts";
import { cut, stepText, type Wording } from "./words.ts";

const WHOLE: Wording = { lengthMax: 300, isWhole: true, worthOf: () => 1, isNamed: () => false };

/** Reports that have sentences are listed by those, after the rest of their step. */
export function allSteps(
  recording: Recording,
  habits: ReadonlyMap<string, Habit>,
  end: number | null,
): readonly TracedLine[] {
  const line = ({ event, timeUs }: Pick<Step, "event" | "timeUs">, text: string, origin: Origin): TracedLine => ({
    part: "step",
    text,
    step: { event, timeUs, mark: origin.isLast === true ? "violation" : "" },
    origin,
  });
  const { outcome, reports } = recording;
  const stored = storedIn(recording).filter(({ at }) => end === null || at <= end);
  const plain = reports.filter(({ sentences }) => sentences.length === 0);
  const lines = [
    ...stored.map((each) =>
      line(each, cut(`${each.host} ${each.parts.join(" ")}`, WHOLE.lengthMax), each.origin ?? {}),
    ),
    ...stepsOf({ outcome, reports: plain }, habits, end ?? undefined).steps.map((step) => {
      const { text, origin } = stepText(step, WHOLE);
      return line(step, step.host + text, origin);
    }),
    ...reports
      .filter(({ at }) => end === null || at <= end)
      .flatMap((worded) => worded.sentences.map(({ text }) => line(worded, `${worded.host} ${text}`, { worded }))),
  ].sort((x, y) => x.step!.event - y.step!.event);
  return end === null ? lines : [...lines, line(outcome.trace[end]!, inWords(outcome.trace[end]!), { isLast: true })];
}
