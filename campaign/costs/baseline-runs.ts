/**
 * Continues a campaign, or a merge, with the extra runs that a cost comparison needs. They are handled like all other
 * runs: they get result lines and repros, known failures are tolerated, and any other failure fails the campaign.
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
  /** The campaign's outcome, updated to include the extra runs executed so far. */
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

  /** Returns the costs of a run. Returns null if the run failed or was killed, and undefined if it has no result. */
  resultOf({ entry, name }: BaselineRun): Sample | null | undefined {
    return this.conclusion.aggregate.samples.ofBaseline(entry.scenario.name, name);
  }

  /**
   * Executes the wanted runs that have no result yet, as some may after `--resume`. Does nothing if the campaign was
   * interrupted, or has reached its limit of time or failures.
   */
  async execute(wanted: readonly BaselineRun[]): Promise<void> {
    const before = this.conclusion;
    const { aggregate } = before;
    // Run locally and without `--until`: the Redis queue stopped after the campaign's seeds, and `--until` applies only
    // to them.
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
