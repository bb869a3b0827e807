/** Runs the campaign on one mutant until a run fails that passes without it, or the budget is spent. */
import { SCENARIO_PROPERTY, SYSTEM_PROPERTY } from "../../run/verdict/run-error.ts";
import { type Baseline, reasonOf } from "./baseline.ts";
import type { Bench } from "./bench.ts";
import type { Outcome } from "./protocol.ts";
import { scheduleOf } from "./schedule.ts";
import type { Subject } from "./subject.ts";

export type Kill = {
  /** "timeout" includes runs that exceed the limit of memory or of events. */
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
  /** Of those, the runs that executed the mutant. */
  readonly reachingRuns: number;
  /** Runs without a verdict. They kill nothing. */
  readonly unknownRuns: number;
  /** Runs whose digest without the mutant is known, and those of them that had another one with it. */
  readonly comparedRuns: number;
  readonly changedRuns: number;
  /** The mutant is executed while modules load. */
  readonly isStatic: boolean;
  readonly cpuMs: number;
};

/** Gives the outcome of a run without any mutant. */
export type Unmutated = (index: number) => Promise<Outcome>;

/** A run with a mutant may take this long, plus so many times the slowest run without one. */
const GRACE_MS = 3_000;
const SLOWDOWN_MAX = 5;
/** Properties that fail because code threw or ended, whatever the scenario checks. */
const EXCEPTIONS: readonly string[] = ["no-uncaught-error", "guest-runs", SCENARIO_PROPERTY, SYSTEM_PROPERTY];
/** The property of a run that reached its limit of events. */
const BOUNDED = "bounded";

export async function tryMutant(
  bench: Bench,
  baseline: Baseline,
  mutant: number,
  unmutated: Unmutated,
): Promise<Trial> {
  const isStatic = baseline.statics.has(mutant);
  const counts = { runs: 0, reachingRuns: 0, unknownRuns: 0, comparedRuns: 0, changedRuns: 0, isStatic, cpuMs: 0 };
  const subject = bench.subject(mutant);
  const attempt = async (index: number, usualMs: number): Promise<Outcome> => {
    const outcome = await loadAndRun(subject, bench.jobAt(index), baseline.slowest.loadMs, usualMs);
    counts.cpuMs += outcome.cpuMs;
    return outcome;
  };
  try {
    for (const index of scheduleOf(bench, baseline, mutant)) {
      const { scenario, input } = bench.jobAt(index);
      const usualMs = baseline.slowest.runMs;
      let outcome = await attempt(index, usualMs);
      const without = baseline.runs.get(index) ?? (causeOf(outcome) === null ? undefined : await unmutated(index));
      // This seed is slow by itself.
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
          bench.notice(
            `${scenario.name} fails without mutants, in run ${input.seed}, which is skipped: ${reasonOf(without)}`,
          );
      }
      if (counts.cpuMs >= bench.budgetMs) break;
    }
    return { status: counts.runs === 0 ? "unreached" : "survived", kill: null, ...counts };
  } finally {
    subject.close();
  }
}

async function loadAndRun(
  subject: Subject,
  job: ReturnType<Bench["jobAt"]>,
  loadMs: number,
  runMs: number,
): Promise<Outcome> {
  const loading = await subject.load(job.scenario, GRACE_MS + SLOWDOWN_MAX * loadMs);
  if (loading !== null && loading.verdict !== "held") return loading;
  const outcome = await subject.run(job, GRACE_MS + SLOWDOWN_MAX * runMs);
  return { ...outcome, cpuMs: outcome.cpuMs + (loading?.cpuMs ?? 0) };
}

/** How an outcome would kill a mutant; null if it would not. */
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
