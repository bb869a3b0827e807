/**
 * Functions that wait with a deadline, for the phases after healing and for extensions. A missed deadline fails the
 * run.
 */
import { compare } from "../checkers/differences.ts";
import type { Verdict } from "../checkers/verdict.ts";
import { assertInvariant } from "../sim/invariant.ts";
import { validVerdict, violatedVerdict } from "./checks.ts";
import type { Wait } from "./extension.ts";
import type { Run } from "./run.ts";
import type { Eventually } from "./scenario.ts";

/** How often conditions are polled after healing. */
export const POLL_US = 50_000;

type Waiting = {
  /** The time from which the deadlines count. Default: now. */
  readonly startUs?: number;
  /** True if the clients begin no operations during the wait. It affects only the wording of a failure. */
  readonly isSilent?: boolean;
};

/**
 * Advances the simulation until all conditions are true at the same time, or until one has passed its deadline. Records
 * the verdicts in `run.eventually`.
 */
export async function awaitConditions(
  run: Run,
  all: readonly Eventually[],
  { startUs = run.control.nowUs, isSilent = false }: Waiting = {},
): Promise<void> {
  const { control, eventually, hasMonitors } = run;
  assertInvariant(run.nemesis.isOver, "a condition has a deadline only after the faults have ended");
  const conditions = all.filter((condition) => condition.applies?.() !== false);
  const firstUs = control.nowUs - startUs;
  const patientUs = firstUs + (run.options.patienceUs ?? Infinity);
  let pending: readonly (Eventually & { readonly reason: string; readonly dueUs: number })[] = [];
  const poll = (): string | null => {
    pending = conditions.flatMap((condition) => {
      const reason = condition.pending();
      if (reason === null) return [];
      const before = pending.find(({ name }) => name === condition.name);
      const { withinUs, withinUsMax = withinUs } = condition;
      const renewedUs = Math.max(withinUs, Math.min(withinUsMax, control.nowUs - startUs + withinUs));
      return [{ ...condition, reason, dueUs: before?.reason === reason ? before.dueUs : renewedUs }];
    });
    return pending[0]?.reason ?? null;
  };
  while (run.shouldContinue) {
    if (poll() === null) {
      if (hasMonitors) for (const { name } of conditions) eventually.set(name, validVerdict(name, 0));
      return;
    }
    const sinceUs = control.nowUs - startUs;
    // A condition gets at least its `measuredUs` from the start of this wait, even if its deadline is earlier.
    const late = pending.find(
      ({ dueUs, measuredUs = 0 }) => sinceUs >= Math.max(Math.min(dueUs, patientUs), firstUs + measuredUs),
    );
    if (late !== undefined && !hasMonitors) return;
    if (late !== undefined) {
      const absent = isSilent ? "faults or new operations" : "faults";
      const what = `After ${late.withinUs / 1000} ms without ${absent}, the property still does not hold: ${late.reason}`;
      for (const { name } of conditions) eventually.delete(name);
      const verdict = violatedVerdict(late.name, 0, late.reason, [what], compare(late.mismatch?.() ?? {}));
      eventually.set(late.name, verdict);
      const kinds = (): readonly string[] => pending.flatMap((condition) => condition.mismatch?.().kinds ?? []);
      return missDeadline(run, verdict, { startUs, reason: late.lateReason?.() ?? late.reason, pending: poll, kinds });
    }
    for (const { name } of pending) run.recoveryUs.set(name, (run.recoveryUs.get(name) ?? 0) + POLL_US);
    await run.runUntil(control.nowUs + POLL_US);
  }
}

/** Waits for the outstanding operations to end, for at most `limits.livenessUsMax`, and starts no new operations. */
export async function endOperations(run: Run): Promise<void> {
  const { control, workload, limits } = run;
  const endUs = control.nowUs + limits.livenessUsMax;
  workload.assign([], { mustSucceed: false });
  while (run.shouldContinue && !workload.isIdle && control.nowUs < endUs) await run.runUntil(control.nowUs + POLL_US);
}

/** Ends the run at a missed deadline, unless an extension lets it continue. */
export async function missDeadline(run: Run, verdict: Verdict, wait: Wait): Promise<void> {
  for (const extension of run.extensions) if (await extension.missedDeadline?.(run, verdict, wait)) return;
  run.isOverdue = run.shouldContinue;
}
