/**
 * Handles the runs whose worker processes were killed. The machine may have been busy, so each is repeated alone, with
 * enough time and memory for an endless loop to be detected as a failure (run/stuck/hangs.ts).
 */
import { hasHung } from "../../run/stuck/hangs.ts";
import type { ConductedOptions } from "../campaign-options.ts";
import { isFromCorpus, nameOf } from "../runs/run-plan.ts";
import { shownRun } from "../store/run-line.ts";
import type { Executor, Task } from "./executor.ts";
import type { Killed, PoolResult } from "./pool.ts";

/** Killed runs are repeated at the end of a campaign, or earlier once this many are waiting. */
const WAITING_MAX = 1_000;

type KilledRun = Task & { readonly killed: Killed };

type Parts = Pick<ConductedOptions, "onEvent" | "measurement" | "change" | "elsewhere"> & {
  readonly executor: Executor;
  /** Returns the reason why no further run may be repeated, or null if repeating is allowed. */
  readonly refusal: () => string | null;
  readonly onResult: (task: Task, result: PoolResult) => void;
};

export class KilledRuns {
  /** The killed runs that have not been repeated yet. */
  readonly waiting: Set<KilledRun> = new Set();
  readonly #parts: Parts;
  #first: KilledRun | undefined;
  #hasFoundLoop = false;
  #isDue = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** True if the campaign must pause its planned runs and call `repeatAll`. */
  get isDue(): boolean {
    return this.#isDue || this.waiting.size >= WAITING_MAX;
  }

  /**
   * Queues a killed run for repetition. That leaves the other workers idle, so it happens at once only for the first
   * such run, a corpus entry, or a suspected endless loop.
   */
  add(run: KilledRun): void {
    const { executor, elsewhere, onEvent, refusal } = this.#parts;
    this.#first ??= run;
    const isSoon = run === this.#first || isFromCorpus(run.run) || (maybeLoops(run.killed) && !this.#hasFoundLoop);
    const next = refusal() === null ? `; it is repeated alone ${isSoon ? "now" : "after the other runs"}` : "";
    const { reason, limitMs } = run.killed;
    const limit = limitMs === undefined ? "" : ` (over ${limitMs / 1000} s, which --run-timeout raises)`;
    onEvent?.({ type: "notice", message: `${shownRun(nameOf(run.run))}: ${reason}${limit}${next}` });
    this.waiting.add(run);
    if (isSoon && elsewhere === undefined) executor.pauseFor(() => this.#repeat(run));
    else this.#isDue ||= isSoon;
  }

  async repeatAll(): Promise<void> {
    this.#isDue = false;
    for (const run of this.waiting) await this.#repeat(run);
  }

  async #repeat(run: KilledRun): Promise<void> {
    const { executor, measurement, change, refusal, onResult } = this.#parts;
    const take = (result: PoolResult, how: string): void => {
      this.waiting.delete(run);
      this.#hasFoundLoop ||= result.type === "done" && hasHung(result.summary);
      onResult(run, result.type === "killed" ? { ...result, how } : result);
    };
    const refused = refusal();
    if (refused !== null) return take({ ...run.killed, type: "killed", id: run.job.id }, refused);
    const loop = maybeLoops(run.killed) ? "likely" : run === this.#first ? "first" : "possible";
    const alone = { workers: 1, measurement, change, loop } as const;
    await executor.runRounds(alone, [[run]], (_, result) => take(result, "twice, the second time alone"));
  }
}

function maybeLoops({ reason, hadLongEvent }: Killed): boolean {
  return hadLongEvent === true || reason === "killed: memory";
}
