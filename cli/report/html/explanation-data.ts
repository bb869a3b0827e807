/** Why a run failed, as its page shows it. */
import type { Explanation } from "../../../campaign/explain/explain.ts";
import type { RunOutcome } from "../../../run/result.ts";
import { type CauseLine, causeLines } from "../explanation.ts";
import type { PageExplanation } from "./page-data.ts";

/** `outcome`: the run that is explained, with its trace. */
export function explanationPart(explanation: Explanation, outcome: RunOutcome): PageExplanation {
  return {
    // The top of the page has what is violated, with the operations that prove it.
    lines: unwrapped(causeLines(explanation, outcome)),
    curve: explanation.curve.map(({ event, timeUs, failed, futures }) => ({ event, timeUs, share: failed / futures })),
    decisiveEvent: explanation.decision?.event ?? null,
  };
}

/** A terminal needs long sentences on several lines; the browser breaks them where it must. */
function unwrapped(lines: readonly CauseLine[]): readonly CauseLine[] {
  const whole: CauseLine[] = [];
  for (const line of lines) {
    const before = whole.at(-1);
    if (line.step === null && line.text.startsWith("  ") && before !== undefined)
      whole[whole.length - 1] = { ...before, text: `${before.text} ${line.text.trim()}` };
    else whole.push(line);
  }
  return whole;
}
