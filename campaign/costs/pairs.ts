/** Finds today's costs for the seeds of a baseline. It runs those that the campaign has not run with the same input. */
import { inputHashOf } from "../../run/costs/costs.ts";
import { learnTiming } from "../../run/execute.ts";
import { needsProfile } from "../../run/fitted/draws.ts";
import { fittedTo } from "../../run/fitted/learn.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { RunningOptions } from "../campaign-options.ts";
import { loadScenario, type ScenarioRef } from "../catalog.ts";
import { inputOf, narrowed, type RunChoice } from "../runs/choose.ts";
import type { PlannedRun } from "../runs/run-plan.ts";
import { Executor, type Task } from "../workers/executor.ts";
import { plannedJobOf } from "../workers/job.ts";
import { type SavedScenario, samplesIn } from "./baseline-file.ts";
import { type Sample, type Samples, sampleOf } from "./samples.ts";

export type Pairing = {
  readonly choice: RunChoice;
  readonly samples: Samples;
  readonly running: RunningOptions;
  /** No run starts after this reading of `performance.now()`. */
  readonly endMs: number;
  readonly signal?: AbortSignal | undefined;
};

/** `after` is absent if the seed has no comparable run, and `lack` then has the reason. */
export type Pair = { readonly before: Sample; after?: Sample | undefined; lack?: "input" | "failure" };

export async function pairUp(ref: ScenarioRef, saved: SavedScenario, pairing: Pairing): Promise<Pair[]> {
  const { choice, samples, running, endMs, signal } = pairing;
  const pairs = samplesIn(saved).map((before): Pair => {
    const isSame = ({ seed, inputHash }: Sample): boolean => seed === before.seed && inputHash === before.inputHash;
    return { before, after: samples.of(ref.name).find(isSame) };
  });
  if (pairs.every(({ after }) => after !== undefined) || signal?.aborted === true) return pairs;
  const draw = await drawer(ref, saved, choice);
  function* tasks(): Generator<Task> {
    for (const [index, pair] of pairs.entries()) {
      if (pair.after !== undefined || performance.now() > endMs) continue;
      const run = draw(pair.before);
      if (run === null) pair.lack = "input";
      else yield { index, run, job: { id: index, ...plannedJobOf(run, { ...running, validation: "none" }, false) } };
    }
  }
  const executor = new Executor({ runMsMax: running.runMsMax });
  const close = (): void => executor.close();
  signal?.addEventListener("abort", close);
  await executor.run(running.workers, tasks(), ({ index }, result) => {
    const after = result.type === "done" ? sampleOf(result.summary) : null;
    Object.assign(pairs[index]!, after === null ? { lack: "failure" } : { after });
  });
  signal?.removeEventListener("abort", close);
  return pairs;
}

/** Null stands for a seed whose input is no longer the same. */
type Draw = (before: Sample) => PlannedRun | null;

/** Draws whole inputs with the baseline's profile, because an edit can change the learned timing and so every plan. */
async function drawer(ref: ScenarioRef, { profile }: SavedScenario, choice: RunChoice): Promise<Draw> {
  const given = await loadScenario(ref);
  const scenario = profile !== undefined && needsProfile(given) ? fittedTo(given, profile) : await learnTiming(given);
  const [entry = { ref, scenario }] = narrowed([{ ref, scenario }], choice.kinds, () => {});
  return ({ seed, inputHash }) => {
    try {
      const input = resolveInput(entry.scenario, inputOf(choice)(entry, seed));
      return inputHashOf(input) === inputHash ? { entry, input, isCorpus: false } : null;
    } catch {
      // The profile of another release, or of a test with other hosts, may not fit.
      return null;
    }
  };
}
