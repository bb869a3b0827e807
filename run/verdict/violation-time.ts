/** When a run went wrong, if it went on afterwards because its monitor checks only at the end. */
import type { RunOutcome } from "../result.ts";

/** The time in the evidence of the first property that failed; null if it has none. */
export function violationUs({ verdicts }: Pick<RunOutcome, "verdicts">): number | null {
  for (const { verdict } of verdicts) if (verdict.kind === "invalid") return verdict.evidence.timeUs ?? null;
  return null;
}

/** When the first violation was proven: by the last of its completed operations, or else at its own time, if it has one. */
export function provenAtUs({ verdicts }: Pick<RunOutcome, "verdicts">): number {
  const [evidence] = verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? [verdict.evidence] : []));
  const completed = evidence?.proof.filter(({ isPending }) => !isPending) ?? [];
  if (completed.length === 0) return evidence?.timeUs ?? Infinity;
  return completed.reduce((last, { returnUs }) => Math.max(last, returnUs), 0);
}
