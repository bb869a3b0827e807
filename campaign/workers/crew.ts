/** The processes of a campaign: one pool after the other, each for one kind of work. */
import type { StopReason } from "../summary/campaign-report.ts";
import { Pool, type PoolOptions, type PoolResult } from "./pool.ts";
import type { Job } from "./protocol.ts";
import type { PlannedRun } from "../runs/run-plan.ts";
import { RESIDENT_MB_MAX } from "../../runtime/capacity.ts";

/** A run in progress: its number in the plan, its planned input, and the job for a worker. */
export type Task = { readonly index: number; readonly run: PlannedRun; readonly job: Job };

export type RemoteListener = {
  readonly onResult: (task: Task, result: PoolResult) => void;
  /** Called instead of `onResult` for a run that kills its workers. It must not be executed locally. */
  readonly onDeadly: (task: Task) => void;
  readonly onDiverged: (task: Task, difference: string) => void;
};

/** Executes runs on other machines. */
export type Elsewhere = {
  /** Executes the tasks. The result of a run that did not pass includes its details. */
  run(tasks: Iterable<Task>, listener: RemoteListener): Promise<void>;
  /** Stops waiting for results. */
  stop(reason: StopReason): void;
};

export type CrewOptions = {
  /** One run at a time is handed out, so that little is run after the campaign should have stopped. */
  readonly mayStop: boolean;
  readonly runMsMax?: number | undefined;
  readonly residentMbMax?: number | undefined;
  readonly execPath?: string | undefined;
};

export class Crew {
  readonly #options: CrewOptions;
  /** The first does the main work. A second one works during its pause. */
  readonly #pools: Pool[] = [];
  readonly #inPause: (() => Promise<void>)[] = [];
  #inHand: Map<Job, Task> = new Map();
  #isClosed = false;
  #failure: unknown = null;
  /** The largest resident size seen in any runner, bytes. */
  residentBytesPeak = 0;

  constructor(options: CrewOptions) {
    this.#options = options;
  }

  /**
   * Does the tasks; each is made when a runner will soon be free for it. What fails while one is made or its result is
   * taken in (a full disk, say) ends all work and is thrown from here.
   */
  run<T extends Task>(
    workers: number,
    tasks: Iterable<T>,
    onResult: (task: T, result: PoolResult) => void,
  ): Promise<void> {
    return this.runRounds({ workers }, [tasks], onResult);
  }

  /** As `run`, with the same processes for all rounds. A round is asked for when the one before has its results. */
  async runRounds<T extends Task>(
    runners: Pick<PoolOptions, "workers" | "isLongLived" | "earlyRuns" | "measurement" | "use" | "loop">,
    rounds: Iterable<Iterable<T>>,
    onResult: (task: T, result: PoolResult) => void,
  ): Promise<void> {
    if (this.#isClosed) return;
    const inHand = new Map<Job, T>();
    const { mayStop, runMsMax, residentMbMax = RESIDENT_MB_MAX, execPath } = this.#options;
    const pool = new Pool({
      ...runners,
      ...(mayStop ? { sentMax: 1 } : {}),
      runMsMax,
      residentMbMax,
      ...(execPath === undefined ? {} : { execPath }),
      onResult: (job, result) => {
        const task = inHand.get(job)!;
        inHand.delete(job);
        this.#guarded(() => onResult(task, result));
      },
    });
    const isMain = this.#pools.push(pool) === 1;
    if (isMain) this.#inHand = inHand;
    try {
      for (const tasks of rounds) {
        await pool.run(this.#jobs(tasks, inHand));
        while (isMain && this.#inPause.length > 0) {
          for (const work of this.#inPause.splice(0)) await work();
          await pool.resume();
        }
        if (this.#isClosed) break;
      }
    } finally {
      this.residentBytesPeak = Math.max(this.residentBytesPeak, pool.residentBytesPeak);
      pool.close();
      this.#pools.pop();
    }
    if (this.#failure !== null) throw this.#failure;
  }

  /** Does `work` within the present round, as soon as the runners have finished what they have in hand. */
  pauseFor(work: () => Promise<void>): void {
    this.#inPause.push(work);
    this.#pools[0]?.pause();
  }

  /** Forgets what no runner has in hand yet. */
  dropWaiting(): void {
    this.#pools[0]?.dropWaiting();
  }

  /** Takes back the matching tasks that no runner has received yet. */
  withdraw(matches: (task: Task) => boolean): Task[] {
    const jobs = this.#pools[0]?.withdraw((job) => matches(this.#inHand.get(job)!)) ?? [];
    const tasks = jobs.map((job) => this.#inHand.get(job)!);
    for (const job of jobs) this.#inHand.delete(job);
    return tasks;
  }

  /** Ends every process, for good. */
  close(): void {
    this.#isClosed = true;
    for (const pool of this.#pools) pool.close();
  }

  *#jobs<T extends Task>(tasks: Iterable<T>, inHand: Map<Job, T>): Generator<Job> {
    const source = tasks[Symbol.iterator]();
    for (;;) {
      const next = this.#guarded(() => source.next());
      if (next === undefined || next.done === true) return;
      inHand.set(next.value.job, next.value);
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
