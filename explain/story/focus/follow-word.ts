/** Chooses the word that `explain` suggests for `show --follow`. */
import type { Recording } from "../../reruns/recording.ts";
import { callsIn } from "../lines/calls.ts";
import { hasName } from "../lines/line.ts";
import { focusOf } from "./focus.ts";
import { failedIn, wrongRecord } from "./violation.ts";

/**
 * Returns a word with which the user can search the trace: the value that the violation is about, or else its
 * operation, or else an id in its heading. Returns undefined if no line of the run's `story` has such a word.
 */
export function followWord({ outcome, blamed }: Recording, story: readonly string[]): string | undefined {
  const { trace } = outcome;
  const { evidence } = failedIn(outcome);
  const end = wrongRecord(outcome, null);
  const { values, keys, expected, written } = focusOf(evidence, trace, end);
  const calls = callsIn(outcome);
  const call =
    calls.find(({ to }) => to === end) ??
    calls.findLast(({ host, from, to }) => {
      const event = blamed?.host === host ? blamed.start.event : -1;
      return trace[from]!.event <= event && (to === from || event <= trace[to]!.event);
    });
  const inHeading = values.filter((value) => /\d/.test(value) && hasName(evidence.lines[0] ?? "", value));
  // A wrong read often returns a value that some operation wrote. Following that value shows the write behind the read.
  const returned = JSON.stringify(trace[end ?? -1]?.data?.["result"] ?? trace[end ?? -1]?.data?.["value"] ?? null);
  const words = [
    ...(evidence.named?.values ?? []),
    ...expected.filter((value) => written.has(value)),
    ...inHeading.filter((value) => written.has(value) && hasName(returned, value)),
    ...(call === undefined ? [] : [call.name]),
    ...inHeading.filter((value) => !keys.includes(value)),
    ...inHeading,
  ];
  // The violation's own line repeats the heading, so following a word that only this line has would show nothing new.
  return words.find((word) => story.some((line) => hasName(line, word) && !line.includes(" violates ")));
}
