/**
 * A hunt measures how many seeds a campaign needs to find a catalogued bug. It repeats the measurement with several
 * seed prefixes, each of which is called a start.
 *
 * The seeds of a start run in order, several at a time. The first failing seed in that order counts, whichever run
 * finishes first. A run continues after a monitor fires, so one pass shows both when all checks together and when the
 * client checks alone would have found the bug. With `by: "specification"`, neither is used: every step of each run is
 * checked only against the scenario's specification.
 */
import { loadScenario } from "../catalog.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Pool, PoolResult } from "../workers/pool.ts";
import type { Job, RunSummary } from "../workers/protocol.ts";
import { isGuided, type SearchStrategy } from "../search/strategy.ts";
import { installGuards } from "../../runtime/guards/guards.ts";
import type { PropertyResult, RunInput, RunResult } from "../../run/result.ts";
import { run } from "../../run/execute.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { ValidationMismatch } from "../../run/specification/validation.ts";
import { resolveSettings } from "../../run/settings.ts";
import { batchesOf, type NextBatch } from "./batches.ts";
import type { Patch } from "../../scenarios/bug.ts";
import type { Mutant } from "./mutant.ts";
import { kaplanMeierMedian } from "./statistics.ts";
import { Executor } from "../workers/executor.ts";

export type HuntOracle = "checks" | "specification";

export type HuntOptions = {
  readonly seedsMax: number;
  readonly starts: number;
  /** After the first failure, the maximum number of further seeds tried to find a failure that needs no monitor. */
  readonly clientSeedsMax: number;
  readonly workers: number;
  /** Limit on the total processor time of the runs of one seed prefix (start), in milliseconds. Default: no limit. */
  readonly cpuMsMax?: number;
  /** The strategy that generates the fault plans. Default: swarm, with aimed runs. */
  readonly strategy?: SearchStrategy;
  /**
   * Called with the results so far after each seed prefix (start) is finished. Returning true skips the other starts.
   */
  readonly isEnough?: (starts: readonly HuntStart[]) => boolean;
  /** What decides whether a run fails: all checks (the default), or only the scenario's specification. */
  readonly by?: HuntOracle;
  readonly onProgress?: (text: string) => void;
  readonly signal?: AbortSignal;
};

export type HuntStart = {
  readonly base: string;
  readonly caught: boolean;
  /** Number of seeds up to and including the first failing seed, or of all seeds tried if none failed. */
  readonly seeds: number;
  /** Total number of simulator events in the runs counted by `seeds`. `cpuMs` is their total processor time. */
  readonly events: number;
  readonly cpuMs: number;
  readonly property: string | null;
  readonly monitor: boolean;
  /**
   * Where the first failing run deviated from the specification. Null unless runs were checked against a specification.
   */
  readonly mismatch: ValidationMismatch | null;
  /** The first failing run, with its resolved input. Null if no run failed, or if its process was killed. */
  readonly failure: RunResult | null;
  /** The outcome if the monitors' violations are ignored, so that only the other checks can catch the bug. */
  readonly client: { readonly caught: boolean; readonly seeds: number; readonly property: string | null };
};

export type HuntResult = {
  readonly id: string;
  readonly scenario: string;
  readonly median: number | null;
  readonly medianClient: number | null;
  readonly starts: readonly HuntStart[];
};

export async function hunt(bug: Patch, mutant: Mutant, options: HuntOptions): Promise<HuntResult> {
  const scenario = await loadScenario({ name: bug.scenario, file: null });
  // Report an invalid setting before any worker process starts.
  resolveSettings(scenario, "0", bug.settings ?? {});
  if (options.by === "specification" && scenario.specification === undefined)
    throw new UsageError(`${bug.id}: the scenario ${scenario.name} has no specification to check against.`);
  const starts: HuntStart[] = [];
  const search = new Search(bug, mutant, options);
  // A guided search generates many plans in this process. Install the determinism guards once, because installing them
  // for each plan would cost milliseconds.
  const removeGuards = isGuided(options.strategy) ? installGuards() : null;
  try {
    for (let start = 0; start < options.starts && options.signal?.aborted !== true; start++) {
      const base = `${bug.id}/${start}`;
      const first = await search.from(base, batchesOf(bug, scenario, base, options.strategy));
      const isFalseAlarm = await failsWithoutBug(scenario, first);
      const result = isFalseAlarm ? { ...first, caught: false, client: { ...first.client, caught: false } } : first;
      starts.push(result);
      const what = result.mismatch === null ? result.property : `${result.property}: ${result.mismatch.action}`;
      const found = first.caught ? `${what} after ${result.seeds} seeds` : `nothing in ${result.seeds} seeds`;
      const doubt = isFalseAlarm ? `, but run ${first.failure?.seed} fails without the bug, too: not caught` : "";
      options.onProgress?.(`${bug.id} start ${start + 1}/${options.starts}: ${found}${doubt}`);
      if (options.isEnough?.(starts) === true) break;
    }
  } finally {
    search.close();
    removeGuards?.();
  }
  const clients = starts.map(({ client }) => client);
  return {
    id: bug.id,
    scenario: bug.scenario,
    median: kaplanMeierMedian(starts),
    medianClient: kaplanMeierMedian(clients),
    starts,
  };
}

/**
 * Returns true if the failing run also fails on the unpatched sources. Such a failure shows a mistake in those sources,
 * and says nothing about the catalogued bug.
 */
async function failsWithoutBug(scenario: Scenario, { failure }: HuntStart): Promise<boolean> {
  if (failure === null) return false;
  const { verdict } = await run(scenario, failure.input, { isValidating: failure.specification !== undefined });
  return verdict === "failed";
}

type Failure = {
  readonly ordinal: number;
  readonly property: string;
  readonly monitor: boolean;
  readonly result: RunResult | null;
};

type Cost = { readonly events: number; readonly cpuMs: number };

class Search {
  readonly #bug: Patch;
  readonly #options: HuntOptions;
  readonly #pool: Pool;
  #any: Failure | null = null;
  #client: Failure | null = null;
  #error: Error | null = null;
  /** The events and processor time of each run of the current seed prefix, indexed by the run's ordinal. */
  #costs: Cost[] = [];
  /**
   * The current batch: the ordinal of its first run, its results, and the processor time spent generating each input.
   */
  #batch: { readonly first: number; readonly results: RunSummary[]; readonly cpuMs: number } = {
    first: 0,
    results: [],
    cpuMs: 0,
  };
  #cpuMs = 0;

  constructor(bug: Patch, mutant: Mutant, options: HuntOptions) {
    this.#bug = bug;
    this.#options = options;
    this.#pool = new Executor({ entry: mutant.runnerEntry }).open(
      { workers: options.workers, sentMax: 1 },
      (job, result) => {
        this.#take(job, result);
        // Jobs are dispatched in order, so dropping the queued jobs loses no result of an earlier seed.
        if (this.#isOver) this.#pool.dropWaiting();
      },
    );
  }

  close(): void {
    this.#pool.close();
  }

  async from(base: string, nextBatch: NextBatch): Promise<HuntStart> {
    this.#any = null;
    this.#client = null;
    this.#costs = [];
    this.#cpuMs = 0;
    while (!this.#isOver && this.#options.signal?.aborted !== true) {
      await this.#pool.run(this.#nextJobs(nextBatch));
      if (this.#error !== null) throw this.#error;
    }
    // Other workers may already have started runs beyond the final seed limit. Those runs must not count.
    const tried = Math.min(this.#costs.length, this.#limit());
    const any = this.#any as Failure | null;
    const seen = this.#client as Failure | null;
    const client = seen !== null && seen.ordinal < tried ? seen : null;
    const seeds = any === null ? tried : any.ordinal + 1;
    return {
      base,
      caught: any !== null,
      seeds,
      ...this.#cost(seeds),
      property: any?.property ?? null,
      monitor: any?.monitor ?? false,
      mismatch: any?.result?.specification?.mismatch ?? null,
      failure: any?.result ?? null,
      client: {
        caught: client !== null,
        seeds: client === null ? tried : client.ordinal + 1,
        property: client?.property ?? null,
      },
    };
  }

  get #isOver(): boolean {
    return this.#costs.length >= this.#limit() || this.#cpuMs >= (this.#options.cpuMsMax ?? Number.POSITIVE_INFINITY);
  }

  /**
   * Returns the jobs of the next batch. The processor time spent generating their inputs is added to the runs' costs.
   */
  #nextJobs(nextBatch: NextBatch): Job[] {
    const first = this.#costs.length;
    const before = process.cpuUsage();
    const inputs = nextBatch(this.#limit() - first, first === 0 ? [] : this.#batch.results);
    const { user, system } = process.cpuUsage(before);
    this.#batch = { first, results: [], cpuMs: (user + system) / 1000 / inputs.length };
    return inputs.map((input, i) => this.#job(input, first + i));
  }

  /** Returns the total events and processor time of the first `count` runs. */
  #cost(count: number): Cost {
    const sum = { events: 0, cpuMs: 0 };
    for (const cost of this.#costs.slice(0, count)) {
      sum.events += cost.events;
      sum.cpuMs += cost.cpuMs;
    }
    return sum;
  }

  /** Returns the total number of seeds to try for the current seed prefix. It shrinks once a run has failed. */
  #limit(): number {
    if (this.#any === null) return this.#options.seedsMax;
    const { seedsMax, clientSeedsMax, by } = this.#options;
    const further = by === "specification" ? 0 : clientSeedsMax;
    return Math.min(seedsMax, this.#any.ordinal + 1 + further, (this.#client?.ordinal ?? seedsMax) + 1);
  }

  #job(input: RunInput, ordinal: number): Job {
    const scenario = { name: this.#bug.scenario, file: null };
    const job = {
      id: ordinal,
      scenario,
      input: this.#bug.isWaste ? { ...input, designRules: "current" as const } : input,
      hasStates: isGuided(this.#options.strategy),
      isDeepChecking: false,
      isTracing: false,
    };
    return this.#options.by === "specification"
      ? { ...job, hasMonitors: false, isValidating: true, isSpecificationAlone: true }
      : { ...job, hasMonitors: true, goesOnAfterMonitors: true };
  }

  #take(job: Job, result: PoolResult): void {
    if (result.type === "error") {
      this.#error ??= new Error(`${this.#bug.id}, run ${job.input.seed}: ${result.message}\n${result.stack}`);
      return;
    }
    const cost =
      result.type === "done"
        ? { events: result.summary.events, cpuMs: result.cpuMs + this.#batch.cpuMs }
        : { events: 0, cpuMs: 0 };
    this.#costs[job.id] = cost;
    this.#cpuMs += cost.cpuMs;
    if (result.type === "done") this.#batch.results[job.id - this.#batch.first] = result.summary;
    const failed =
      result.type === "killed" ? [] : result.summary.properties.filter(({ verdict }) => verdict === "invalid");
    if (failed.length === 0) return;
    const details = result.type === "done" ? (result.details?.result ?? null) : null;
    this.#any = earlier(this.#any, job.id, failed.find(({ monitor }) => monitor) ?? failed[0]!, details);
    const client = failed.find(({ monitor }) => !monitor);
    if (client !== undefined) this.#client = earlier(this.#client, job.id, client, details);
  }
}

function earlier(
  before: Failure | null,
  ordinal: number,
  { name: property, monitor }: PropertyResult,
  result: RunResult | null,
): Failure {
  if (before !== null && before.ordinal < ordinal) return before;
  return { ordinal, property, monitor, result };
}
