/** When a run went wrong, if it went on afterwards because its monitor judges only at the end. */
import type { RunOutcome } from "../result.ts";

/** The time in the evidence of the first property that failed; null if it has none. */
export function violationUs({ verdicts }: Pick<RunOutcome, "verdicts">): number | null {
  for (const { verdict } of verdicts) if (verdict.kind === "invalid") return verdict.evidence.timeUs ?? null;
  return null;
}
