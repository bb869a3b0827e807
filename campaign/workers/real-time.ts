/**
 * Executes runs against real processes from within this process, without workers. The runs mostly wait, and they share
 * one prepared database.
 */
import { demandRealTime, demandSimulated, isRealTime, type RealTimeOptions, withSession } from "../../run/real-time.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { StopReason } from "../summary/campaign-report.ts";
import type { Cataloged } from "../catalog.ts";
import type { RunChoice } from "../runs/choose.ts";
import type { Elsewhere, RemoteListener, Task } from "./executor.ts";
import type { RunningOptions } from "../campaign-options.ts";

/**
 * Adapts the choice of runs to scenarios of real processes, which have only runs of episodes. Throws UsageError if the
 * choice needs other runs.
 */
export function realTimeChoice(choice: RunChoice, selected: readonly Cataloged[]): RunChoice {
  const real = selected.find(({ scenario }) => isRealTime(scenario))?.scenario;
  const simulated = selected.find(({ scenario }) => !isRealTime(scenario))?.scenario;
  if (real === undefined) return choice;
  if (simulated !== undefined)
    throw new UsageError(
      `${real.name} runs in real time, and ${simulated.name} is simulated. Give each a campaign of its own.`,
    );
  demandSimulated(real, {
    "A count of seeds, as in --seeds N or mutate,": choice.seeds?.kind === "counted",
    "--watch": choice.lastFailures,
    "--changed": choice.change,
    "--plan": choice.plan,
    "--nemesis": choice.kinds,
    "--strategy": choice.strategy,
    "--set": Object.keys(choice.settings)[0],
    "--episodes skip": choice.episodes === "skip",
  });
  return choice.seeds === null ? { ...choice, episodes: "only" } : choice;
}

type Request = {
  readonly running: RunningOptions;
  readonly realTime?: RealTimeOptions;
  readonly queue?: string | undefined;
  readonly coverage?: readonly string[] | undefined;
};

/**
 * Returns the executor for scenarios of real processes, or undefined for simulated scenarios. Throws UsageError if the
 * request's options do not fit the scenarios.
 */
export function realTimeWorkersOf(
  { realTime, running, queue, coverage }: Request,
  selected: readonly Cataloged[],
): Elsewhere | undefined {
  const { scenario } = selected[0]!;
  demandRealTime(scenario, realTime);
  demandSimulated(scenario, {
    "--queue": queue,
    "--coverage": coverage,
    "--verify-determinism": running.isVerifyingAll,
    "--no-monitors": running.hasMonitors === false,
    "--no-design-rules": running.hasDesignRules === false,
  });
  if (!isRealTime(scenario)) return undefined;
  return new RealTimeWorkers(running.workers, { ...realTime, runMsMax: running.runMsMax });
}

class RealTimeWorkers implements Elsewhere {
  readonly #workers: number;
  readonly #options: RealTimeOptions;
  #stopReason: StopReason | null = null;
  #interrupt: () => void = () => {};

  constructor(workers: number, options: RealTimeOptions = {}) {
    this.#workers = workers;
    this.#options = options;
  }

  async run(tasks: Iterable<Task>, { onResult }: RemoteListener): Promise<void> {
    const all = [...tasks];
    const interrupted = new Promise<void>((resolve) => {
      this.#interrupt = resolve;
    });
    for (const scenario of new Set(all.map(({ run }) => run.entry.scenario)))
      await withSession(scenario, this.#options, (session) => {
        const waiting = all.filter(({ run }) => run.entry.scenario === scenario);
        const work = async (): Promise<void> => {
          while (waiting.length > 0 && this.#stopReason === null) {
            const task = waiting.shift()!;
            const startMs = performance.now();
            const outcome = await session.execute(task.job.input);
            const { input: _input, ...summary } = outcome.result;
            const details = summary.verdict === "held" ? null : { ...outcome, trace: [] };
            const times = { wallMs: performance.now() - startMs, cpuMs: 0 };
            if (this.#stopReason !== "interrupted")
              onResult(task, { type: "done", id: task.job.id, summary, details, ...times });
          }
        };
        return Promise.race([Promise.all(waiting.slice(0, this.#workers).map(work)), interrupted]);
      });
  }

  stop(reason: StopReason): void {
    if (this.#stopReason !== "interrupted") this.#stopReason = reason;
    if (reason === "interrupted") this.#interrupt();
  }
}
