/**
 * Continues a campaign, or a merge, with the runs that a comparison of costs needs. They take the path of all other runs,
 * so they get result lines and repros, known failures excuse them, and any other failure fails the campaign.
 */
import { Campaign } from "../campaign.ts";
import type { ConductedOptions } from "../campaign-options.ts";
import { listedRuns } from "../runs/run-plan.ts";
import { comparisonMs } from "../runs/time-limit.ts";
import type { Conclusion } from "../summary/conclude.ts";
import type { Executor } from "../workers/executor.ts";
import type { BaselineRun } from "./pairs.ts";
import type { Sample } from "./samples.ts";

export class BaselineRuns {
  /** That of the campaign, with the runs so far. */
  conclusion: Conclusion;
  readonly #options: ConductedOptions;
  readonly #executor: Executor;
  readonly #endMs: number;

  constructor(conclusion: Conclusion, options: ConductedOptions, executor: Executor) {
    this.conclusion = conclusion;
    this.#options = options;
    this.#executor = executor;
    this.#endMs = performance.now() + comparisonMs(options.timeLimitMs, conclusion.wallMs);
  }

  /** Null if the run failed or was killed, and undefined if it has no result. */
  resultOf({ entry, name }: BaselineRun): Sample | null | undefined {
    return this.conclusion.aggregate.samples.ofBaseline(entry.scenario.name, name);
  }

  /** Skips the runs that have a result, as after `--resume`. It executes none once the campaign must stop. */
  async execute(wanted: readonly BaselineRun[]): Promise<void> {
    const before = this.conclusion;
    const { aggregate } = before;
    // A queue has stopped with the seeds, and `--until` applies only to those.
    const { elsewhere: _, newPerRunMin: __, ...options } = this.#options;
    const runs = wanted.filter((run) => this.resultOf(run) === undefined);
    const timeLimitMs = this.#endMs - performance.now();
    const failuresMax = (options.failuresMax ?? Number.POSITIVE_INFINITY) - aggregate.totals(0).failed;
    const isStopped = before.stopReason === "failures" || before.stopReason === "interrupted";
    if (runs.length === 0 || isStopped || timeLimitMs <= 0 || failuresMax <= 0) return;
    const earlier = options.scenarios.reduce((sum, { scenario }) => sum + aggregate.done(scenario.name), 0);
    const continued: ConductedOptions = {
      ...options,
      ...(Number.isFinite(timeLimitMs) && { timeLimitMs }),
      ...(Number.isFinite(failuresMax) && { failuresMax }),
      runs: listedRuns(runs),
      corpus: options.corpus.filter(({ entry }) => runs.some((run) => run.entry.ref.name === entry.ref.name)),
      finished: [],
      aggregate,
      onEvent: (event) =>
        options.onEvent?.(
          "done" in event ? { ...event, done: earlier + event.done, total: earlier + event.total } : event,
        ),
    };
    const after = await new Campaign(continued, this.#executor).execute();
    this.conclusion = {
      ...before,
      ...(after.stopReason === "interrupted" && { stopReason: after.stopReason }),
      setAside: [...(before.setAside ?? []), ...(after.setAside ?? [])],
      hasBug: before.hasBug || after.hasBug,
      wallMs: before.wallMs + after.wallMs,
      residentBytesPeak: Math.max(before.residentBytesPeak, after.residentBytesPeak),
    };
  }
}
