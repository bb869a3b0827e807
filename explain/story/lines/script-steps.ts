/** Merges the steps of a test script into the hosts' steps in an explanation. */
import { failsLike, SCRIPT_PROPERTY, SCRIPT_RECORD } from "../../../run/script/records.ts";
import type { TraceRecord } from "../../../sim/trace.ts";
import { recordsOf } from "../../../sim/trace-records.ts";
import type { StoryLine } from "../../reruns/explain.ts";
import type { RunOutcome } from "../../../run/result.ts";
import type { Contrast } from "../story.ts";

const STEPS_MAX = 12;

export function withScriptSteps(
  story: readonly StoryLine[],
  trace: readonly TraceRecord[],
  hasAll = false,
): StoryLine[] {
  const lines = [...story];
  const wrong = story.findLast(({ step }) => step?.mark.includes("violation"))?.step?.event ?? Infinity;
  const own = recordsOf(trace, SCRIPT_RECORD).filter(({ event }) => event <= wrong);
  const lastResult = own.findLast(({ data }) => data.isResult);
  const records = own
    .filter((record) => hasAll || !record.data.isResult || record === lastResult)
    .filter(({ data }, i, all) => JSON.stringify(data) !== JSON.stringify(all[i - 1]?.data));
  for (const { at: record, event, timeUs, data } of records.slice(hasAll ? 0 : -STEPS_MAX).reverse()) {
    const source = data.line !== undefined && { source: data.line };
    const step = { event, timeUs, record, mark: data.isFailure ? "violation" : "", ...source };
    const lastEvent = data.isFailure ? event : event - 1;
    const at = lines.findLastIndex((line) => line.part === "fault" || (line.step?.event ?? Infinity) <= lastEvent);
    lines.splice(at + 1, 0, { part: "step", text: `script: ${data.text}`, step });
  }
  return lines;
}

/**
 * Returns a warning for each fault whose removal makes the script fail at another line. A script that expects a fault's
 * effect stops early without it, even if the failure does not depend on that fault.
 */
export function scriptCaveats({ result }: RunOutcome, contrasts: readonly Contrast[]): StoryLine[] {
  return contrasts.flatMap(({ suspect, recording }) => {
    const script = recording.outcome.result.properties.find(({ name }) => name === SCRIPT_PROPERTY);
    if (script?.verdict !== "invalid" || result.properties.some((each) => failsLike(script, each))) return [];
    const what = suspect === "messages" ? "message faults" : result.input.plan!.faults[suspect[0]!]!.kind;
    const text = `Without the ${what}, the script fails at ${script.place} instead, so it may be needed only to get past that line.`;
    return { part: "fault", text, step: null };
  });
}
