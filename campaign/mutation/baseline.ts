/**
 * The baseline of a mutation test is the campaign without any mutant. It must pass, and it shows which runs execute the
 * code of which mutants.
 */
import { isDeepStrictEqual } from "node:util";
import { UsageError } from "../../runtime/command/errors.ts";
import type { TrialContext } from "./context.ts";
import type { Outcome } from "./protocol.ts";
import type { Subject } from "./subject.ts";
import { runLabel } from "../runs/run-name.ts";
import { nameOf } from "../runs/run-plan.ts";

/** The outcome of one step without a mutant. `index` is the number of the run, or null for loading the scenario. */
export type BaselineEntry = Outcome & { readonly scenario: string; readonly index: number | null };

/** Limit on the processor time for one run, or for loading one scenario, without a mutant. */
export const UNMUTATED_MS_MAX: number = 60_000;
/** The unmutated campaign may end before its budget is used once this many runs have executed each mutant's code. */
const REACHING_RUNS_ENOUGH = 20;
/** Minimum number of runs of each scenario before the unmutated campaign may end early. */
const SCENARIO_RUNS_ENOUGH = 5;

/** Maximum number of runs recorded as executing one mutant's code. This bounds the memory and the store. */
const REACHING_RUNS_MAX = 500;

export class Baseline {
  readonly runs: Map<number, BaselineEntry> = new Map();
  /** The indexes of the instrumented files that some run or scenario has loaded. */
  readonly loaded: Set<number> = new Set();
  /** The numbers of the mutants that are executed while modules load, and so can affect every run. */
  readonly statics: Set<number> = new Set();
  cpuMs = 0;
  /**
   * The highest processor time for a load and for a run, over all scenarios. The first scenario to run paid for a cold
   * process, and under a mutant any scenario may be first.
   */
  readonly slowest: { loadMs: number; runMs: number } = { loadMs: 0, runMs: 0 };
  readonly #reaching: { readonly run: BaselineEntry; readonly hits: number }[][];
  readonly #scenarios: Map<string, { runs: number; held: number }>;

  constructor(scenarios: readonly string[], mutants: number) {
    this.#reaching = Array.from({ length: mutants }, () => []);
    this.#scenarios = new Map(scenarios.map((name) => [name, { runs: 0, held: 0 }]));
  }

  add(entry: BaselineEntry): void {
    const scenario = this.#scenarios.get(entry.scenario)!;
    const step = entry.index === null ? "loadMs" : "runMs";
    this.slowest[step] = Math.max(this.slowest[step], entry.cpuMs);
    for (const file of entry.loaded) this.loaded.add(file);
    if (entry.index === null) {
      for (const [mutant] of entry.hits) this.statics.add(mutant);
      return;
    }
    this.runs.set(entry.index, entry);
    this.cpuMs += entry.cpuMs;
    scenario.runs++;
    if (entry.verdict === "held") scenario.held++;
    for (const [mutant, hits] of entry.hits) this.#reaching[mutant]!.push({ run: entry, hits });
  }

  /**
   * Returns the unmutated runs that a mutant can affect, ordered by hits of its code per processor time, highest first.
   */
  reaching(mutant: number): BaselineEntry[] {
    const runs = this.#reaching[mutant]!.toSorted(
      (a, b) => b.hits * a.run.cpuMs - a.hits * b.run.cpuMs || a.run.index! - b.run.index!,
    ).map(({ run }) => run);
    return this.statics.has(mutant) ? [...new Set([...runs, ...this.runs.values()])] : runs;
  }

  /** Returns the entry without the hit counts of mutants for which REACHING_RUNS_MAX runs are already recorded. */
  trimmed(entry: BaselineEntry): BaselineEntry {
    const isNeeded = (mutant: number): boolean =>
      entry.index === null || this.#reaching[mutant]!.length < REACHING_RUNS_MAX;
    return { ...entry, hits: entry.hits.filter(([mutant]) => isNeeded(mutant)) };
  }

  runsOf(scenario: string): number {
    return this.#scenarios.get(scenario)!.runs;
  }

  /**
   * Returns true if the unmutated campaign can end: the budget is used, or every mutant was reached often enough. Every
   * scenario runs at least once, whatever the budget.
   */
  isEnough(budgetMs: number): boolean {
    const fewest = Math.min(...[...this.#scenarios.values()].map(({ runs }) => runs));
    if (this.cpuMs >= budgetMs) return fewest > 0;
    const isReached = (runs: readonly unknown[], mutant: number): boolean =>
      (this.statics.has(mutant) ? this.runs.size : runs.length) >= REACHING_RUNS_ENOUGH;
    return fewest >= SCENARIO_RUNS_ENOUGH && this.#reaching.every(isReached);
  }

  /**
   * Throws UsageError if some scenario has no passing run, since only a run that passes unmutated can kill a mutant.
   */
  demandPassing(): void {
    for (const [name, { held }] of this.#scenarios) {
      if (held > 0) continue;
      const run = [...this.runs.values()].find(({ scenario }) => scenario === name);
      throw new UsageError(
        `No run of ${name} passes without mutants: all are unknown (${reasonOf(run!)}). Correct that first.`,
      );
    }
  }
}

export function reasonOf({ properties: [first] }: Outcome): string {
  return first === undefined ? "no reason" : `${first.name}: ${first.reason}`;
}

/** Thrown if a run of a mutation test fails although no mutant is active. */
export class BaselineError extends UsageError {
  readonly index: number;

  constructor(context: TrialContext, index: number, outcome: Outcome) {
    const { scenario, input } = context.jobAt(index);
    const run = runLabel({ ...nameOf(context.runs.at(index)), seed: input.seed }, String);
    super(`${scenario.name} fails without mutants, with ${run}: ${reasonOf(outcome)}`);
    this.index = index;
  }
}

/**
 * Executes one run without a mutant. Calls `onLoad` if the scenario had to be loaded first, and throws UsageError if it
 * cannot be loaded.
 */
export async function runUnmutated(
  context: TrialContext,
  subject: Subject,
  index: number,
  onLoad: (entry: BaselineEntry) => void = () => {},
): Promise<BaselineEntry> {
  const job = context.jobAt(index);
  const scenario = job.scenario.name;
  const loading = await subject.load(job.scenario, UNMUTATED_MS_MAX);
  if (loading !== null && loading.verdict !== "held")
    throw new UsageError(`${scenario} cannot be loaded with the instrumented files: ${loading.properties[0]?.reason}`);
  if (loading !== null) onLoad({ ...loading, scenario, index: null });
  return { ...(await subject.run(job, UNMUTATED_MS_MAX)), scenario, index };
}

/**
 * Executes the pending runs without a mutant, until the baseline has enough or `count` have run. Throws BaselineError
 * if a run fails.
 */
export async function extendBaseline(
  context: TrialContext,
  baseline: Baseline,
  {
    subject,
    pending,
    onEntry,
  }: { subject: Subject; pending: Iterator<number>; onEntry: (entry: BaselineEntry) => void },
  count: number = Number.POSITIVE_INFINITY,
): Promise<void> {
  const add = (entry: BaselineEntry): void => {
    const kept = baseline.trimmed(entry);
    baseline.add(kept);
    onEntry(kept);
  };
  for (let done = 0; done < count && !baseline.isEnough(context.budgetMs); done++) {
    const next = pending.next();
    if (next.done === true) return;
    const entry = await runUnmutated(context, subject, next.value, add);
    if (entry.verdict !== "held" && entry.verdict !== "unknown") throw new BaselineError(context, next.value, entry);
    add(entry);
  }
}

/**
 * Repeats one run of each scenario on resuming, and throws UsageError if its result differs. This detects changes that
 * the source hashes do not cover, such as a guest's files.
 */
export async function demandSameRuns(context: TrialContext, baseline: Baseline, subject: Subject): Promise<void> {
  const samples = new Map([...baseline.runs.values()].toReversed().map((run) => [run.scenario, run]));
  for (const { scenario, index, digest, programs } of samples.values()) {
    const again = await runUnmutated(context, subject, index!);
    if (again.digest === digest && isDeepStrictEqual(again.programs, programs)) continue;
    throw new UsageError(
      `--resume: the code of ${scenario} has changed since this mutation test began. Start a new one.`,
    );
  }
}

/**
 * Yields, in order, the indexes of the planned runs that the baseline has not executed, optionally for one scenario
 * only.
 */
export function* runsBeyond(
  { runs }: Pick<TrialContext, "runs">,
  baseline: Baseline,
  scenario?: string,
): Generator<number> {
  for (let index = 0; index < runs.length; index++) {
    if (baseline.runs.has(index)) continue;
    if (scenario === undefined || runs.at(index).entry.scenario.name === scenario) yield index;
  }
}
