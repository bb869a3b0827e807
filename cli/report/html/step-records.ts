/**
 * Gives each step of an explanation a record in the page. Some steps, such as a mark or an append to a journal, leave
 * no record in the trace. The page gets a record for each of them, so that it can be selected, drawn and linked.
 */
import type { TraceRecord } from "../../../sim/trace.ts";
import { type PageExplanation, STEP_ACTION } from "./page-data.ts";

type Explained = { readonly trace: readonly TraceRecord[]; readonly explanation: PageExplanation | null };

/** Returns the trace with the added records, and the explanation with indexes into that trace. */
export function withStepRecords({ trace, explanation }: Explained): Explained {
  if (explanation === null) return { trace, explanation };
  const added = explanation.lines
    .flatMap(({ text, step }) => (step?.hasNoRecord === true ? { text, step } : []))
    .sort((x, y) => x.step.record - y.step.record);
  const extended = [...trace];
  for (const { text, step } of added.toReversed()) {
    const { event, timeUs, record, host = null } = step;
    const cause = [trace[record], trace[record + 1]].find((each) => each?.event === event)?.cause ?? 0;
    extended.splice(record + 1, 0, { event, timeUs, host: host || null, action: STEP_ACTION, data: { text }, cause });
  }
  const lines = explanation.lines.map((line) => {
    const { step } = line;
    if (step === null) return line;
    const shift =
      step.hasNoRecord === true
        ? added.findIndex((each) => each.step === step) + 1
        : added.filter((each) => each.step.record < step.record).length;
    return { ...line, step: { ...step, record: step.record + shift } };
  });
  return { trace: extended, explanation: { ...explanation, lines } };
}
