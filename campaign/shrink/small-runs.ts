/** Before a campaign cuts a large failure, it looks for the same kind among small runs, whose attempts are cheap. */
import { sizesOf } from "../../run/fitted/sizes.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Signature } from "../failures/signature.ts";
import { failingIn } from "./candidates.ts";
import { costOf } from "./cost.ts";
import { calledIn, type Failing } from "./failing.ts";
import type { Laboratory, RunsAs } from "./laboratory.ts";
import { switchesOf } from "../../run/resolve.ts";

/** A failure with fewer calls is cut at once. */
const LARGE_CALLS = 150;
const RUNS_MAX = 24;
/** No further small run is tried after this cost (cost.ts). */
const COST_MAX = 100_000;

/** Other seeds with the settings of the failure, such as its storm, at each smaller size in turn. */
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
    // A feature, such as a bulk, may need the full size.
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

/** The first of the inputs that fails in the same way, with any number of workers. */
export async function firstFailing(
  laboratory: Laboratory,
  as: RunsAs,
  inputs: readonly RunInput[],
  { kept, hasTime }: { readonly kept: readonly Signature[]; readonly hasTime: () => boolean },
): Promise<Failing | null> {
  let cost = 0;
  for (let i = 0; i < inputs.length && hasTime(); i += laboratory.workers)
    for (const result of await laboratory.run(as, inputs.slice(i, i + laboratory.workers))) {
      const found = result && failingIn(result, kept);
      if (found) return found;
      cost += result?.type === "done" ? costOf(result.summary) : COST_MAX;
      if (cost >= COST_MAX) return null;
    }
  return null;
}
