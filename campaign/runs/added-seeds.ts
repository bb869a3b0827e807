/**
 * Chooses the seeds that a campaign adds to the requested seeds. `run --seed` can repeat each of them.
 *
 * Covering seeds: the number at the end of a seed selects its goals (run/goals/first-runs.ts). If a campaign's seeds are
 * too few for a goal that it must have, or are not numbered, it begins with `<base>/cover/N`, where N is the number of
 * that goal's run. These are ordinary runs of the plan.
 *
 * Added seeds: a scenario with generated faults does not pass unless some fault had an effect. If none did in its
 * counted seeds, the campaign adds `<base>/added/0`, `<base>/added/1` and so on. It runs them one at a time, after all
 * others, so their number does not depend on the workers. Each shard adds its own, because it cannot see the others'
 * results.
 */
import { showValue, suggestion } from "../../nemesis/issue.ts";
import { allKindsOf } from "../../nemesis/reach.ts";
import { resolvePlan } from "../../run/resolve.ts";
import type { RunInput } from "../../run/result.ts";
import type { Given } from "../../run/definition/features.ts";
import type { Scenario } from "../../run/scenario.ts";
import { ScenarioError } from "../../run/definition/scenario-error.ts";
import { firstRunsOf, pickedValues } from "../../run/goals/first-runs.ts";
import { type Goal, hasSettings } from "../../run/goals/goal.ts";
import { type Combination, resolveSettings, settingsSpec } from "../../run/settings.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Cataloged } from "../catalog.ts";
import type { RunLine } from "../store/run-line.ts";
import { numberedSeeds, type PlannedRun, type RunPlan, type RunSelection, type SeedList } from "./run-plan.ts";
import { isInShard, shardNumber } from "./shard.ts";
import { canRunWithoutFaults } from "../without-faults.ts";
import { forPlans } from "./chosen-kinds.ts";

/**
 * Maximum number of seeds added per scenario to get a fault with an effect. If half of its runs have no fault, one
 * campaign in two million is still unknown by chance.
 */
export const ADDED_SEEDS_MAX: number = 20;
/** Upper bound on the numbers of added seeds. It is more than all shards of any campaign can add together. */
const NUMBERS_MAX = 100_000_000;
/** The number of first seeds in which a goal's settings count, since a time limit may skip the rest. */
const EARLY_SEEDS = 60;

export type Covering = {
  /** The scenario's requested seeds, as far as they are known before the campaign starts. */
  readonly seeds: SeedList;
  /** The prefix of the covering seeds' names: the base of counted seeds, or the first seed of a range. */
  readonly prefix: string;
  readonly isRange: boolean;
  /** The settings that `--set` fixes. */
  readonly fixed: { readonly [name: string]: string };
  readonly given: Given;
  readonly inputOf: RunSelection["inputOf"];
  readonly notify: (notice: string) => void;
};

/**
 * Returns extra runs for the goals with `addedFromSeeds` whose settings no early seed has, and `--set` does not fix. A
 * range of seeds is meant to be exact, so it gets only the runs without faults.
 */
export function coveringRuns(entry: Cataloged, covering: Covering): PlannedRun[] {
  const { seeds, prefix, isRange, fixed, given, inputOf } = covering;
  const { scenario } = entry;
  requireCoveredSettings(scenario);
  const first = [...firstRunsOf(scenario, settingsSpec(scenario), "cover")];
  const isDue = ({ settings = {}, addedFromSeeds = Infinity }: Goal): boolean =>
    seeds.length >= addedFromSeeds &&
    Object.keys(settings).every((name) => fixed[name] === undefined) &&
    (settings["hasFaults"]?.includes(true) === false ? canRunWithoutFaults(scenario) : !isRange);
  const open = new Set(first.flatMap(([, { goals }]) => goals.filter(isDue)));
  const metBy = (seed: string): Goal[] => {
    const settings = resolveSettings(scenario, seed, fixed, given);
    return [...open].filter((goal) => hasSettings(goal.settings!, settings));
  };
  for (let i = 0; i < Math.min(seeds.length, EARLY_SEEDS) && open.size > 0; i++)
    for (const goal of metBy(seeds.at(i))) open.delete(goal);
  // Add the seed that meets the most open goals, until none meets any.
  const candidates = (open.size === 0 ? [] : first).map(([number]) => `${prefix}/cover/${number}`);
  const met = new Map(candidates.map((seed) => [seed, metBy(seed)]));
  const gainOf = (seed: string): number => met.get(seed)!.filter((goal) => open.has(goal)).length;
  const runs: PlannedRun[] = [];
  for (;;) {
    const [seed] = candidates.toSorted((x, y) => gainOf(y) - gainOf(x));
    if (seed === undefined || gainOf(seed) === 0) break;
    for (const goal of met.get(seed)!) open.delete(goal);
    runs.push({ entry, input: inputOf(entry, seed), origin: "covering" });
  }
  const isPlaced = (wanted: Combination): boolean =>
    first.some(([, { settings }]) => hasSettings(wanted, pickedValues(settings, "")));
  for (const each of (scenario.covers ?? []).filter((wanted) => !isPlaced(wanted)))
    covering.notify(`scenario ${scenario.name}: covers: no seed can have ${JSON.stringify(each)}, so no run has it.`);
  return runs;
}

/**
 * Throws UsageError if `covers` names an unknown setting. No seed could match it, and the campaign would pass
 * regardless.
 */
function requireCoveredSettings(scenario: Scenario): void {
  const spec = settingsSpec(scenario);
  const unknown = (scenario.covers ?? []).flatMap(Object.keys).find((name) => !Object.hasOwn(spec, name));
  if (unknown === undefined) return;
  const next = suggestion(unknown, Object.keys(spec), "Settings");
  throw new UsageError(`scenario ${scenario.name}: covers: there is no setting ${showValue(unknown)}. ${next}`);
}

/** Tracks whether any fault had an effect in the seeds of one scenario. */
export class FaultEvidence {
  #hasSeeds = false;
  #hasEffect = false;
  addedRuns = 0;

  add({ isCorpus, isAdded, episodes, faults, verdict }: RunLine): void {
    if (isAdded === true) this.addedRuns++;
    // Ignore corpus entries, which repeat old faults, and episodes, which have no fault plan.
    if (isCorpus || episodes !== undefined) return;
    this.#hasSeeds = true;
    this.#hasEffect ||= verdict !== "unknown" && Object.values(faults).some(({ effective }) => effective > 0);
  }

  /** True if seeds have run, but no fault had an effect in any seed that passed or failed. */
  get isMissing(): boolean {
    return this.#hasSeeds && !this.#hasEffect;
  }
}

type Selection = Pick<RunSelection, "scenarios" | "inputOf" | "shard">;

/**
 * Extends a run plan with the seeds that may be added if no fault has an effect. They have the indexes from
 * `plan.length` on, and appear in neither the plan's counts nor its iterator.
 */
export function withAddedSeeds(plan: RunPlan, base: string, selection: Selection): RunPlan {
  const { scenarios, inputOf, shard = { index: 0, count: 1 } } = selection;
  const { length, size, corpusLength, counts, rounds, schedule } = plan;
  const seeds = numberedSeeds(`${base}/added/`, 0, NUMBERS_MAX);
  const columnOf = (name: string): number => scenarios.findIndex(({ scenario }) => scenario.name === name);
  const indexOf = (name: string, row: number): number => length + row * scenarios.length + columnOf(name);
  return {
    ...{ length, size, corpusLength, counts, entries: plan.entries ?? scenarios },
    ...(rounds && { rounds }),
    ...(schedule && { schedule }),
    [Symbol.iterator]: () => plan[Symbol.iterator](),
    has: (index) => plan.has(index),
    at: (index) => {
      if (index < length) return plan.at(index);
      const entry = scenarios[(index - length) % scenarios.length]!;
      const seed = seeds.at(Math.floor((index - length) / scenarios.length));
      return { entry, input: inputOf(entry, seed), origin: "added" };
    },
    indexOf: (run) => {
      const row = run.corpusId === undefined && columnOf(run.scenario) >= 0 ? seeds.indexOf(run.seed) : -1;
      if (row < 0) return plan.indexOf(run);
      return isInShard(run, shard) ? indexOf(run.scenario, row) : -1;
    },
    addable: (name) => {
      const entry = scenarios[columnOf(name)]!;
      const offset = shard.index + shard.count - shardNumber({ scenario: name, seed: seeds.at(0) }, shard.count);
      const rows = Array.from({ length: ADDED_SEEDS_MAX }, (_, i) => (offset % shard.count) + i * shard.count);
      const wantsFaults = rows.some((row) => mayHaveFaults(forPlans(entry), inputOf(entry, seeds.at(row))));
      return wantsFaults ? rows.map((row) => indexOf(name, row)) : [];
    },
  };
}

function mayHaveFaults(scenario: Scenario, input: RunInput): boolean {
  if (allKindsOf(scenario.faults).length === 0) return false;
  const setting = settingsSpec(scenario)["hasFaults"]!;
  const isAllowed =
    input.settings?.["hasFaults"] !== undefined
      ? resolveSettings(scenario, input.seed, input.settings).hasFaults
      : setting.kind === "choice"
        ? setting.of.includes(true)
        : setting.kind === "boolean" && setting.truePerMillion !== 0;
  if (!isAllowed || scenario.plan === undefined) return isAllowed && scenario.faults.intensityPerMille !== 0;
  // Generate the scenario's own fault plan, which may be empty on purpose.
  try {
    return resolvePlan(scenario, { ...input, settings: { ...input.settings, hasFaults: true } }).faults.length > 0;
  } catch (error) {
    // Assume that there are faults. Only a run can find out, or report the error.
    if (error instanceof ScenarioError || error instanceof UsageError) return true;
    throw error;
  }
}
