/** The failures of a scenario by kind: runs with one signature fail in the same way (docs/campaigns/shrinking.md). */
import type { FailureReport, ScenarioReport } from "../../campaign/aggregate.ts";

export type FailuresOfKind = readonly [FailureReport, ...FailureReport[]];

/** In the order of their first seeds. Where no evidence was kept the property stands for the signature. */
export function failureKinds({ failures }: Pick<ScenarioReport, "failures">): FailuresOfKind[] {
  const kinds = new Map<string, [FailureReport, ...FailureReport[]]>();
  for (const failure of failures) {
    const kind = failure.signature ?? failure.property;
    const before = kinds.get(kind);
    if (before === undefined) kinds.set(kind, [failure]);
    else before.push(failure);
  }
  return [...kinds.values()];
}
