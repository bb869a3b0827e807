/**
 * Before a campaign shrinks a large failure, it looks for the same kind of failure in small runs, which are cheaper to
 * shrink.
 */
import { sizesOf } from "../../run/fitted/sizes.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Signature } from "../failures/signature.ts";
import { failingIn } from "./candidates.ts";
import { costOf } from "./cost.ts";
import { calledIn, type Failing } from "./failing.ts";
import type { BatchRunner, RunsAs } from "./batch-runner.ts";
import { switchesOf } from "../../run/resolve.ts";

/** A failing run with fewer calls than this is shrunk directly, without first looking for a smaller run. */
const LARGE_CALLS = 150;
const RUNS_MAX = 24;
/** Limit on the total cost of the small runs tried, in the unit of cost.ts (events). */
const COST_MAX = 100_000;

/**
 * Returns inputs with new seeds that keep the failure's settings, such as its storm, but cycle through the smaller
 * sizes.
 */
export function smallInputs(scenario: Scenario, failing: Failing): RunInput[] {
  const sizes = sizesOf(scenario).map(({ name, setting, largest }) => ({
    name,
    smaller: [...new Set(setting.of)].filter((size) => Number(size) < largest),
  }));
  if (calledIn(failing).length < LARGE_CALLS || sizes.every(({ smaller }) => smaller.length === 0)) return [];
  const { seed, settings } = failing.input;
  const isDrawnAgain = (name: string): boolean => {
    const setting = scenario.settings?.[name];
    if (name === "chaosUs") return true;
    // Draw features and loads again, because a feature such as thousands of concurrent operations may need the full
    // size.
    return setting?.kind === "boolean"
      ? setting.requires !== undefined
      : setting?.kind === "choice" && !!setting.isLoad;
  };
  const kept = Object.entries(settings).filter(([name]) => !isDrawnAgain(name));
  return Array.from({ length: RUNS_MAX }, (_, i) => {
    const own = sizes.flatMap(({ name, smaller }) =>
      smaller.length === 0 ? [] : [[name, smaller[i % smaller.length]]],
    );
    return {
      seed: `${seed}~small-${i}`,
      settings: Object.fromEntries([...kept, ...own]),
      ...switchesOf(failing.input),
    };
  });
}

/**
 * Returns the first of the inputs that fails with the signatures `kept`, or null. It is the same with any number of
 * workers.
 */
export async function firstFailing(
  batchRunner: BatchRunner,
  as: RunsAs,
  inputs: readonly RunInput[],
  { kept, hasTime }: { readonly kept: readonly Signature[]; readonly hasTime: () => boolean },
): Promise<Failing | null> {
  let cost = 0;
  for (let i = 0; i < inputs.length && hasTime(); i += batchRunner.workers)
    for (const result of await batchRunner.run(as, inputs.slice(i, i + batchRunner.workers))) {
      const found = result && failingIn(result, kept);
      if (found) return found;
      cost += result?.type === "done" ? costOf(result.summary) : COST_MAX;
      if (cost >= COST_MAX) return null;
    }
  return null;
}
