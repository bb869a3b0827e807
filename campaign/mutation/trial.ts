/** Runs the campaign on one mutant until the budget is spent, or until a run fails that passes without the mutant. */
import { SCENARIO_PROPERTY, SYSTEM_PROPERTY } from "../../run/verdict/run-error.ts";
import { type Baseline, reasonOf } from "./baseline.ts";
import type { TrialContext } from "./context.ts";
import type { Outcome } from "./protocol.ts";
import { scheduleOf } from "./schedule.ts";
import type { Subject } from "./subject.ts";

export type Kill = {
  /** What killed the mutant. "timeout" includes runs that exceed the limit on memory or events. */
  readonly by: "check" | "exception" | "timeout";
  readonly scenario: string;
  readonly seed: string;
  readonly property: string;
  readonly reason: string;
};

export type Trial = {
  readonly status: "killed" | "survived" | "unreached";
  readonly kill: Kill | null;
  readonly runs: number;
  /** The number of runs that executed the mutant's code. */
  readonly reachingRuns: number;
  /** The number of runs whose verdict was unknown. Such runs do not kill a mutant. */
  readonly unknownRuns: number;
  /**
   * The number of runs whose digest without the mutant is known. `changedRuns` counts those whose digest differs with
   * it.
   */
  readonly comparedRuns: number;
  readonly changedRuns: number;
  /** True if the mutant's code is executed while modules load, and so can affect every run. */
  readonly isStatic: boolean;
  readonly cpuMs: number;
};

/** Returns the outcome of the run with this index when no mutant is active. */
export type Unmutated = (index: number) => Promise<Outcome>;

/** The processor time limit for a run with a mutant is GRACE_MS plus SLOWDOWN_MAX times the slowest unmutated run. */
const GRACE_MS = 3_000;
const SLOWDOWN_MAX = 5;
/** Properties whose violation means that code threw or exited, rather than that a check of the scenario failed. */
const EXCEPTIONS: readonly string[] = ["no-uncaught-error", "guest-runs", SCENARIO_PROPERTY, SYSTEM_PROPERTY];
/** The property that is reported as unknown when a run reaches its limit on events. */
const BOUNDED = "bounded";

export async function tryMutant(
  context: TrialContext,
  baseline: Baseline,
  mutant: number,
  unmutated: Unmutated,
): Promise<Trial> {
  const isStatic = baseline.statics.has(mutant);
  const counts = { runs: 0, reachingRuns: 0, unknownRuns: 0, comparedRuns: 0, changedRuns: 0, isStatic, cpuMs: 0 };
  const subject = context.subject(mutant);
  const attempt = async (index: number, usualMs: number): Promise<Outcome> => {
    const outcome = await loadAndRun(subject, context.jobAt(index), baseline.slowest.loadMs, usualMs);
    counts.cpuMs += outcome.cpuMs;
    return outcome;
  };
  try {
    for (const index of scheduleOf(context, baseline, mutant)) {
      const { scenario, input } = context.jobAt(index);
      const usualMs = baseline.slowest.runMs;
      let outcome = await attempt(index, usualMs);
      const without = baseline.runs.get(index) ?? (causeOf(outcome) === null ? undefined : await unmutated(index));
      // If this seed is slow even without the mutant, retry it with a longer time limit.
      if (outcome.verdict === "timeout" && without!.cpuMs > usualMs) outcome = await attempt(index, without!.cpuMs);
      const cause = causeOf(outcome);
      const isKill = cause !== null && without!.verdict === "held";
      counts.runs++;
      if (isKill || isStatic || outcome.hits.some(([number]) => number === mutant)) counts.reachingRuns++;
      if (isKill) return { status: "killed", kill: { ...cause, scenario: scenario.name, seed: input.seed }, ...counts };
      if (outcome.verdict === "unknown") counts.unknownRuns++;
      if (without !== undefined) {
        counts.comparedRuns++;
        if (outcome.digest !== without.digest) counts.changedRuns++;
        if (without.verdict !== "held" && without.verdict !== "unknown")
          context.notice(
            `${scenario.name} fails without mutants, in run ${input.seed}, which is skipped: ${reasonOf(without)}`,
          );
      }
      if (counts.cpuMs >= context.budgetMs) break;
    }
    return { status: counts.runs === 0 ? "unreached" : "survived", kill: null, ...counts };
  } finally {
    subject.close();
  }
}

async function loadAndRun(
  subject: Subject,
  job: ReturnType<TrialContext["jobAt"]>,
  loadMs: number,
  runMs: number,
): Promise<Outcome> {
  const loading = await subject.load(job.scenario, GRACE_MS + SLOWDOWN_MAX * loadMs);
  if (loading !== null && loading.verdict !== "held") return loading;
  const outcome = await subject.run(job, GRACE_MS + SLOWDOWN_MAX * runMs);
  return { ...outcome, cpuMs: outcome.cpuMs + (loading?.cpuMs ?? 0) };
}

/** Returns how this outcome of a run would kill a mutant, or null if it would not. */
export function causeOf({ verdict, properties }: Outcome): Pick<Kill, "by" | "property" | "reason"> | null {
  const caused = (by: Kill["by"], found: Outcome["properties"][number] | undefined): ReturnType<typeof causeOf> =>
    found === undefined ? null : { by, property: found.name, reason: found.reason };
  if (verdict === "held") return null;
  if (verdict === "unknown")
    return caused(
      "timeout",
      properties.find(({ name }) => name === BOUNDED),
    );
  if (verdict === "timeout" || verdict === "memory") return caused("timeout", properties[0]);
  const check = verdict === "failed" ? properties.find(({ name }) => !EXCEPTIONS.includes(name)) : undefined;
  return caused("check", check) ?? caused("exception", properties[0]);
}
