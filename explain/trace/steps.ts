/** Steps of a protocol, as hosts name them in what they observe of themselves. */
import type { TraceRecord } from "../../sim/trace.ts";

const STEPS_MAX = 2;

/** The first steps that a host took because of a record, in the same event. */
export function stepsAfter(trace: readonly TraceRecord[], at: number): readonly string[] {
  const { event, host } = trace[at]!;
  const steps: string[] = [];
  for (let i = at + 1; trace[i]?.event === event && steps.length < STEPS_MAX; i++) {
    const name = trace[i]!.data?.["name"];
    if (trace[i]!.host === host && trace[i]!.action === "host.observe" && typeof name === "string") steps.push(name);
  }
  return steps;
}

/** What the host observed last in the event of a violation: with that it violated the property. */
export function stepOf(trace: readonly TraceRecord[], violation: number): string | null {
  const { event, host } = trace[violation]!;
  for (let i = violation - 1; trace[i]?.event === event; i--) {
    const { action, data } = trace[i]!;
    if (trace[i]!.host === host && action === "host.observe")
      return String(data!["name"] ?? data!["kind"] ?? data!["observed"]);
  }
  return null;
}
