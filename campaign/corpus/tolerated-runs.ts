/**
 * Checks that failures tolerated as known really need faults. If a failed seed matches a known failure that needs
 * faults, the seed is repeated without faults. A repetition that fails has another cause, and replaces the seed's
 * result. So each seed still has one result, and `--resume` and `merge` need no special handling.
 *
 * The seeds wait until all dispatched runs have ended, so the choice of seeds to repeat does not depend on the workers.
 */
import type { CampaignOptions } from "../campaign-options.ts";
import type { StopReason } from "../summary/campaign-report.ts";
import type { Executor, Task } from "../workers/executor.ts";
import { isKnown } from "../failures/kinds.ts";
import type { KnownFailures } from "./known-failures.ts";
import type { PoolResult } from "../workers/pool.ts";
import type { FailureDetails } from "../workers/protocol.ts";
import type { Records } from "../store/records.ts";
import type { RunLine } from "../store/run-line.ts";
import { canRunWithoutFaults } from "../without-faults.ts";
import { withoutFaults } from "../../run/without-faults.ts";
import { isFromCorpus } from "../runs/run-plan.ts";

/** Maximum number of seeds per scenario that are repeated without faults. */
const REPEATED_MAX = 20;
/** The fraction of the time limit by which repetitions without faults may exceed that limit. */
const LATE_SHARE = 0.05;
const LATE_MS_MIN = 5_000;

type EndedRun = {
  readonly task: Task;
  readonly line: RunLine;
  readonly details: FailureDetails | null;
  readonly properties: RunLine["properties"];
};

export class ToleratedRuns {
  readonly #options: Pick<CampaignOptions, "workers" | "timeLimitMs">;
  readonly #executor: Executor;
  readonly #records: Records;
  readonly #known: () => KnownFailures;
  readonly #repeated: Map<string, number> = new Map();
  readonly #waiting: EndedRun[] = [];

  constructor(options: CampaignOptions, executor: Executor, records: Records, known: () => KnownFailures) {
    this.#options = options;
    this.#executor = executor;
    this.#records = records;
    this.#known = known;
  }

  /** Counts a recorded run if it was repeated without faults. Called for every result, including resumed results. */
  count({ scenario, withoutFaults }: RunLine): void {
    if (withoutFaults !== undefined) this.#repeated.set(scenario, (this.#repeated.get(scenario) ?? 0) + 1);
  }

  /**
   * Queues a failed run for repetition without faults if only a known failure that needs faults tolerates it. Returns
   * true if the run was queued, in which case the caller must not record it yet.
   */
  holds(task: Task, result: Extract<PoolResult, { type: "done" }>): boolean {
    const { run } = task;
    if (isFromCorpus(run) || result.summary.verdict !== "failed" || result.summary.digest === null) return false;
    if (!canRunWithoutFaults(run.entry.scenario)) return false;
    const line = this.#records.lineOf(task, result);
    const ended = { task, line, details: result.details, properties: result.summary.properties };
    if (!isKnown(this.#known().mark(run, line)) || !this.#hasRoom(ended, [])) return false;
    if (isKnown(this.#known().mark({ ...run, input: { seed: line.seed } }, { ...line, faults: {} }))) return false;
    this.#waiting.push(ended);
    return true;
  }

  get length(): number {
    return this.#waiting.length;
  }

  get isFull(): boolean {
    return this.#waiting.some((each) => !this.#hasRoom(each, this.#waiting));
  }

  /**
   * Repeats the queued runs without faults, as far as the limits allow, and returns the results to record. Returns none
   * after an interruption, so that `--resume` runs these seeds again.
   */
  async release(stopReason: () => StopReason | null): Promise<EndedRun[]> {
    const { workers, timeLimitMs = 0 } = this.#options;
    const lateMs = Math.max(LATE_MS_MIN, timeLimitMs * LATE_SHARE);
    const budgetMs = stopReason() === "time" ? lateMs : stopReason() === "failures" ? 0 : Number.POSITIVE_INFINITY;
    const runs = this.#waiting.splice(0).sort((x, y) => x.task.job.id - y.task.job.id);
    const chosen: EndedRun[] = [];
    const usedMs = (): number => chosen.reduce((sum, { line }) => sum + line.wallMs, 0) / workers;
    for (const each of runs) if (this.#hasRoom(each, chosen) && usedMs() < budgetMs) chosen.push(each);
    const tasks = chosen.map((ended) => {
      const { run, job, index } = ended.task;
      const input = withoutFaults(ended.details!.result.input, { keepsHealing: true }); // failed runs have details
      return { index, run: { ...run, name: ended.line.seed, input }, job: { ...job, input }, at: runs.indexOf(ended) };
    });
    if (tasks.length > 0)
      await this.#executor.run(workers, tasks, (task, result) => {
        const first = runs[task.at]!;
        runs[task.at] = { ...first, line: { ...first.line, withoutFaults: "excused" } };
        if (result.type !== "done" || result.summary.verdict !== "failed") return;
        const line: RunLine = { ...this.#records.lineOf(task, result), withoutFaults: "failed" };
        if (!isKnown(this.#known().mark(task.run, line)))
          runs[task.at] = { task, line, details: result.details, properties: result.summary.properties };
      });
    return stopReason() === "interrupted" ? [] : runs;
  }

  #hasRoom({ line: { scenario } }: EndedRun, others: readonly EndedRun[]): boolean {
    const count = others.filter(({ line }) => line.scenario === scenario).length;
    return (this.#repeated.get(scenario) ?? 0) + count < REPEATED_MAX;
  }
}
