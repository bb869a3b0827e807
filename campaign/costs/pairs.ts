/** Finds today's costs for the seeds of a baseline. It runs those that the campaign has not run with the same input. */
import { inputHashOf } from "../../run/costs/costs.ts";
import { learnTiming } from "../../run/execute.ts";
import { needsProfile } from "../../run/fitted/draws.ts";
import { fittedTo } from "../../run/fitted/learn.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { ResolvedInput } from "../../run/result.ts";
import type { RunningOptions } from "../campaign-options.ts";
import { type Cataloged, loadScenario } from "../catalog.ts";
import { inputOf, narrowed, type RunChoice } from "../runs/choose.ts";
import { Crew, type Task } from "../workers/crew.ts";
import { jobOf } from "../workers/job.ts";
import { type SavedScenario, samplesIn } from "./baseline-file.ts";
import type { Pair } from "./compare.ts";
import { type Sample, type Samples, sampleOf } from "./samples.ts";

export type Pairing = {
  readonly choice: RunChoice;
  readonly selected: readonly Cataloged[];
  readonly samples: Samples;
  readonly running: RunningOptions;
  /** No further run starts after this time. */
  readonly budgetMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

/** `failed` has the seeds that now fail or are killed. Any other seed without a pair had no time to run. */
export type Paired = { readonly pairs: Pair[]; readonly failed: string[]; otherInputs: number };

type PairTask = Task & { readonly before: Sample; readonly paired: Paired };

export async function pairUp(saved: readonly SavedScenario[], pairing: Pairing): Promise<Map<string, Paired>> {
  const found = new Map<string, Paired>();
  const tasks: PairTask[] = [];
  const options = { hasMonitors: pairing.running.hasMonitors ?? true, validation: "none", workers: 1 } as const;
  for (const entry of pairing.selected) {
    const scenario = saved.find(({ name }) => name === entry.ref.name);
    if (scenario === undefined) continue;
    const paired: Paired = { pairs: [], failed: [], otherInputs: 0 };
    found.set(scenario.name, paired);
    const own = pairing.samples.of(scenario.name);
    let draw: ((seed: string) => ResolvedInput | null) | undefined;
    for (const [index, before] of samplesIn(scenario).entries()) {
      const after = own.find(({ seed, inputHash }) => seed === before.seed && inputHash === before.inputHash);
      if (after !== undefined) {
        paired.pairs.push({ before, after });
        continue;
      }
      draw ??= await drawer(entry, scenario, pairing.choice);
      const input = draw(before.seed);
      if (input === null || inputHashOf(input) !== before.inputHash) {
        paired.otherInputs++;
        continue;
      }
      const run = { entry, input, isCorpus: false };
      tasks.push({ index, run, job: { id: tasks.length, ...jobOf(run, options, false) }, before, paired });
    }
  }
  // The scenarios take turns, in case the time ends.
  await runAll(
    tasks.sort((x, y) => x.index - y.index),
    pairing,
  );
  for (const { pairs, failed } of found.values()) {
    pairs.sort((x, y) => (x.before.seed < y.before.seed ? -1 : 1));
    failed.sort();
  }
  return found;
}

/** Draws whole inputs with the baseline's profile, because an edit can change the learned timing and so every plan. */
async function drawer(
  { ref }: Cataloged,
  { profile }: SavedScenario,
  choice: RunChoice,
): Promise<(seed: string) => ResolvedInput | null> {
  const given = await loadScenario(ref);
  const scenario = profile !== undefined && needsProfile(given) ? fittedTo(given, profile) : await learnTiming(given);
  const [entry = { ref, scenario }] = narrowed([{ ref, scenario }], choice.kinds, () => {});
  const input = inputOf(choice);
  return (seed) => {
    try {
      return resolveInput(entry.scenario, input(entry, seed));
    } catch {
      // The profile of another release, or of a test with other hosts, may not fit.
      return null;
    }
  };
}

async function runAll(tasks: readonly PairTask[], { running, budgetMs, signal }: Pairing): Promise<void> {
  if (tasks.length === 0 || budgetMs === 0 || signal?.aborted === true) return;
  const crew = new Crew({ mayStop: budgetMs !== undefined, runMsMax: running.runMsMax });
  const close = (): void => crew.close();
  const timer = budgetMs === undefined ? undefined : setTimeout(() => crew.dropWaiting(), budgetMs);
  signal?.addEventListener("abort", close);
  try {
    await crew.run(Math.min(running.workers, tasks.length), tasks, ({ before, paired }, result) => {
      const after = result.type === "done" ? sampleOf(result.summary) : null;
      if (after === null) paired.failed.push(before.seed);
      else paired.pairs.push({ before, after });
    });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", close);
  }
}
