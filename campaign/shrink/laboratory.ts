/** Where the candidates of a shrinker are run. */
import { Pool, type PoolOptions, type PoolResult } from "../workers/pool.ts";
import type { Job, RunSummary } from "../workers/protocol.ts";
import type { Use } from "../workers/runner-process.ts";
import type { RunInput } from "../../run/result.ts";
import { RESIDENT_MB_MAX } from "../../runtime/capacity.ts";

/** How the failure was recorded, and so how it is run again. */
export type RunsAs = Pick<
  Job,
  | "scenario"
  | "isValidating"
  | "goesOnAfterMonitors"
  | "eventsMax"
  | "stepsShare"
  | "soleProperty"
  | "soughtProperty"
  | "untilUs"
  | "disk"
  | "knownLoop"
>;

export type LaboratoryOptions = Pick<PoolOptions, "loop"> & {
  readonly workers: number;
  readonly use?: Use;
  /** Ends the search; the smallest so far is kept. */
  readonly signal?: AbortSignal;
  readonly onRun?: ((summary: RunSummary) => void) | undefined;
};

/** Who runs the candidates. */
export type Laboratory = {
  /** How many are run at once. */
  readonly workers: number;
  /** The results in the order of the inputs; undefined where the search was ended before. */
  run(as: RunsAs, inputs: readonly RunInput[]): Promise<readonly (PoolResult | undefined)[]>;
};

/** Runs them in processes of its own, for one failure after the other. */
export class RunnerLaboratory implements Laboratory {
  readonly #pool: Pool;
  readonly #results: Map<number, PoolResult> = new Map();
  readonly #signal: AbortSignal | undefined;
  readonly #close = (): void => this.#pool.close();
  readonly workers: number;
  #nextId = 0;
  /** How long the runs so far would have taken if each had had a processor to itself. */
  processorMs = 0;

  /** `entry`: the runner of another build of the tool. */
  constructor({ workers, use, loop, signal, onRun }: LaboratoryOptions, entry?: URL) {
    this.workers = workers;
    this.#pool = new Pool({
      workers,
      use,
      loop,
      residentMbMax: RESIDENT_MB_MAX,
      ...(entry === undefined ? {} : { entry }),
      onResult: (job, result) => {
        this.#results.set(job.id, result);
        if (result.type === "done") onRun?.(result.summary);
      },
    });
    this.#signal = signal;
    signal?.addEventListener("abort", this.#close);
  }

  async run(as: RunsAs, inputs: readonly RunInput[]): Promise<readonly (PoolResult | undefined)[]> {
    if (this.#signal?.aborted === true) return inputs.map(() => undefined);
    const options = { hasMonitors: true, isDeepChecking: false, isTracing: false };
    const jobs = inputs.map((input): Job => ({ id: this.#nextId++, ...as, input, ...options }));
    const startMs = performance.now();
    await this.#pool.run(jobs);
    const results = jobs.map(({ id }) => this.#results.get(id));
    this.processorMs += Math.max(
      0,
      ...results.map((it) => (it?.type === "done" ? it.cpuMs : performance.now() - startMs)),
    );
    this.#results.clear();
    return results;
  }

  close(): void {
    this.#signal?.removeEventListener("abort", this.#close);
    this.#pool.close();
  }
}
