/**
 * The executor is a command's only access to worker processes. The command creates it with its limits, which then apply
 * to all its runs: seeds, repeats, control runs, shrinking and explaining. Everything that affects a result is in the
 * job (job.ts).
 */
import type { StopReason } from "../summary/campaign-report.ts";
import { Pool, type PoolOptions, type PoolResult } from "./pool.ts";
import type { Job, RunSummary } from "./protocol.ts";
import type { PlannedRun } from "../runs/run-plan.ts";
import { processorMs, RESIDENT_MB_MAX } from "../../runtime/processes/capacity.ts";
import { jobOf } from "./job.ts";
import { SharedProfiles } from "./shared-profiles.ts";
import type { BatchRunner } from "../shrink/batch-runner.ts";

/** A run in progress: its number in the plan, its planned input, and the job for a worker. */
export type Task = { readonly index: number; readonly run: PlannedRun; readonly job: Job };

export type RemoteListener = {
  readonly onResult: (task: Task, result: PoolResult) => void;
  /**
   * Called instead of `onResult` for a run that repeatedly killed its remote workers. That run must not be executed
   * locally.
   */
  readonly onDeadly: (task: Task) => void;
  readonly onDiverged: (task: Task, difference: string) => void;
};

/** Executes runs outside the local worker pool: on other machines, or against real processes. */
export type Elsewhere = {
  /** Executes the tasks. The result of a run that did not pass includes its details. */
  run(tasks: Iterable<Task>, listener: RemoteListener): Promise<void>;
  /** Stops waiting for results. */
  stop(reason: StopReason): void;
};

export type ExecutorOptions = Pick<PoolOptions, "runMsMax" | "execPath" | "entry" | "overlay"> & {
  readonly residentMbMax?: number | undefined;
  /** Aborting this signal ends all worker processes. */
  readonly signal?: AbortSignal | undefined;
};

/** The options for the pool of worker processes that does one kind of work. */
export type Runners = Omit<PoolOptions, keyof ExecutorOptions | "onResult" | "profiles">;

export type BatchRunnerOptions = Runners & { readonly onRun?: ((summary: RunSummary) => void) | undefined };

export type OpenBatchRunner = BatchRunner & {
  /** Returns the processor time that the workers and this process have used since this object was created. */
  processorMs(): number;
  close(): void;
};

export class Executor {
  readonly #options: ExecutorOptions;
  readonly #closing: AbortController = new AbortController();
  /** The active pools. The first does the main work, and a second exists only while the first is paused. */
  readonly #pools: Pool[] = [];
  readonly #inPause: (() => Promise<void>)[] = [];
  readonly #profiles: SharedProfiles = new SharedProfiles();
  #dispatched: Map<Job, Task> = new Map();
  #failure: unknown = null;
  /** The largest resident memory of any worker process so far, in bytes. */
  residentBytesPeak = 0;

  constructor(options: ExecutorOptions = {}) {
    this.#options = options;
  }

  /** Returns true while a worker makes the trial runs from which it learns a scenario's timing. */
  readonly isInTrials = (): boolean => this.#profiles.isLearning;

  /**
   * Opens a pool with the executor's limits, for a caller that dispatches jobs itself. The caller must close the pool.
   */
  open(runners: Runners, onResult: PoolOptions["onResult"]): Pool {
    const { runMsMax, residentMbMax = RESIDENT_MB_MAX, execPath, entry, signal } = this.#options;
    const overlay = runners.change?.overlay ?? this.#options.overlay;
    const signals = [this.#closing.signal, signal, ...(runners.signals ?? [])];
    const profiles = this.#profiles;
    return new Pool({ ...runners, runMsMax, residentMbMax, execPath, entry, overlay, profiles, signals, onResult });
  }

  /**
   * Returns an object that runs batches of variations of a failure. All batches share the same processes, until the
   * caller closes it.
   */
  batchRunner({ onRun, ...runners }: BatchRunnerOptions): OpenBatchRunner {
    let results: (PoolResult | undefined)[] = [];
    let runnersMs = -processorMs();
    const pool = this.open(runners, ({ id }, result) => {
      results[id] = result;
      if (result.type === "done") onRun?.(result.summary);
    });
    return {
      workers: runners.workers,
      run: async (as, inputs) => {
        const startMs = performance.now();
        results = inputs.map(() => undefined);
        await pool.run(inputs.map((input, id) => ({ id, ...jobOf(as, input) })));
        const wallMs = performance.now() - startMs;
        for (const result of results) runnersMs += result?.type === "done" ? (result.spentMs ?? result.cpuMs) : wallMs;
        return results;
      },
      processorMs: () => runnersMs + processorMs(),
      close: () => pool.close(),
    };
  }

  /**
   * Executes the tasks, pulling them from the iterable on demand. An exception from the iterable or from `onResult`,
   * such as for a full disk, ends all work and is rethrown here.
   */
  run<T extends Task>(
    workers: number,
    tasks: Iterable<T>,
    onResult: (task: T, result: PoolResult) => void,
  ): Promise<void> {
    return this.runRounds({ workers, sentMax: 1 }, [tasks], onResult);
  }

  /**
   * Like `run`, for several rounds of tasks on the same processes. The next round is requested once the previous round
   * has all its results.
   */
  async runRounds<T extends Task>(
    runners: Runners,
    rounds: Iterable<Iterable<T>>,
    onResult: (task: T, result: PoolResult) => void,
  ): Promise<void> {
    const dispatched = new Map<Job, T>();
    const pool = this.open(runners, (job, result) => {
      const task = dispatched.get(job)!;
      dispatched.delete(job);
      this.#guarded(() => onResult(task, result));
    });
    if (pool.isClosed) return;
    const isMain = this.#pools.push(pool) === 1;
    if (isMain) this.#dispatched = dispatched;
    try {
      const planned = this.#rounds(rounds, dispatched);
      for (const jobs of runners.hardRuns?.afterEach(planned) ?? planned) {
        await pool.run(jobs);
        while (isMain && this.#inPause.length > 0) {
          for (const work of this.#inPause.splice(0)) await work();
          await pool.resume();
        }
        if (pool.isClosed) break;
      }
    } finally {
      this.residentBytesPeak = Math.max(this.residentBytesPeak, pool.residentBytesPeak);
      pool.close();
      this.#pools.pop();
    }
    if (this.#failure !== null) throw this.#failure;
  }

  /** Pauses the current round, and calls `work` once the workers have finished the jobs already sent to them. */
  pauseFor(work: () => Promise<void>): void {
    this.#inPause.push(work);
    this.#pools[0]?.pause();
  }

  /** Discards the tasks that have not been sent to a worker yet. */
  dropWaiting(): void {
    this.#pools[0]?.dropWaiting();
  }

  /** Takes back the matching tasks that no runner has received yet. */
  withdraw(matches: (task: Task) => boolean): Task[] {
    const jobs = this.#pools[0]?.withdraw((job) => matches(this.#dispatched.get(job)!)) ?? [];
    const tasks = jobs.map((job) => this.#dispatched.get(job)!);
    for (const job of jobs) this.#dispatched.delete(job);
    return tasks;
  }

  /** Ends all worker processes. The executor cannot be used afterwards. */
  close(): void {
    this.#closing.abort();
  }

  *#rounds<T extends Task>(rounds: Iterable<Iterable<T>>, dispatched: Map<Job, T>): Generator<Iterable<Job>> {
    for (const tasks of rounds) yield this.#jobs(tasks, dispatched);
  }

  *#jobs<T extends Task>(tasks: Iterable<T>, dispatched: Map<Job, T>): Generator<Job> {
    const source = tasks[Symbol.iterator]();
    for (;;) {
      const next = this.#guarded(() => source.next());
      if (next === undefined || next.done === true) return;
      dispatched.set(next.value.job, next.value);
      yield next.value.job;
    }
  }

  #guarded<R>(act: () => R): R | undefined {
    if (this.#failure !== null) return undefined;
    try {
      return act();
    } catch (error) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
      this.close();
      return undefined;
    }
  }
}
