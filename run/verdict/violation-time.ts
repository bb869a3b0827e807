/**
 * Finds the time of a run's first violation, which may be long before the end of the run if a monitor checks only then.
 */
import type { RunOutcome } from "../result.ts";

/** Returns the time in the evidence of the first property that failed, or null if it has none. */
export function violationUs({ verdicts }: Pick<RunOutcome, "verdicts">): number | null {
  for (const { verdict } of verdicts) if (verdict.kind === "invalid") return verdict.evidence.timeUs ?? null;
  return null;
}

/**
 * Returns the time at which the first violation was proven: when the last completed operation of its proof returned, or
 * else its own time. Infinity if it has neither.
 */
export function provenAtUs({ verdicts }: Pick<RunOutcome, "verdicts">): number {
  const [evidence] = verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? [verdict.evidence] : []));
  const completed = evidence?.proof.filter(({ isPending }) => !isPending) ?? [];
  if (completed.length === 0) return evidence?.timeUs ?? Infinity;
  return completed.reduce((last, { returnUs }) => Math.max(last, returnUs), 0);
}
