/**
 * Chooses the seeds that a campaign adds to the requested seeds. `run --seed` can repeat each of them.
 *
 * Covering seeds: a seed determines its settings, so the campaign knows in advance which wanted settings its first
 * seeds lack. It begins with those of `<base>/cover/0`, `<base>/cover/1` and so on that have them. These are ordinary
 * runs of the plan.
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
import {
  type Combination,
  coveredSettings,
  resolveSettings,
  type SettingValue,
  settingsSpec,
} from "../../run/settings.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Cataloged } from "../catalog.ts";
import type { RunLine } from "../store/run-line.ts";
import { numberedSeeds, type PlannedRun, type RunPlan, type RunSelection, type SeedList } from "./run-plan.ts";
import { isInShard, shardNumber } from "./shard.ts";
import { canRunWithoutFaults } from "../without-faults.ts";
import { forPlans } from "./chosen-kinds.ts";
import { CALLS_SUCCEED } from "../../run/workload-names.ts";

/**
 * Maximum number of seeds added per scenario to get a fault with an effect. If half of its runs have no fault, one
 * campaign in two million is still unknown by chance.
 */
export const ADDED_SEEDS_MAX: number = 20;
/** Upper bound on the numbers of added seeds. It is more than all shards of any campaign can add together. */
const NUMBERS_MAX = 100_000_000;
/**
 * A setting's value counts as covered only if one of this many first seeds has it, since a time limit may skip the
 * rest.
 */
const EARLY_SEEDS = 20;
/**
 * A combination in a scenario's `covers` must occur within this many first seeds, so that a one-minute campaign has it.
 */
const EARLIEST_SEEDS = 4;
/** Minimum number of seeds for which runs are added for `covers`. They would dominate a shorter campaign. */
const COVERING_SEEDS_MIN = 8;
/**
 * Maximum number of seeds examined to find one with a wanted setting. It suffices for a value that one seed in 100
 * draws.
 */
const CANDIDATES_MAX = 1_000;
/**
 * Maximum number of seeds examined to find a combination of settings from `covers`, which may be ten times rarer than a
 * single value.
 */
const COMBINATION_CANDIDATES_MAX = 10_000;

/** The settings that distinguish the different kinds of runs without faults. */
const FAULT_FREE_SETTINGS = ["hasFaults", "healing", "hasBursts", "isOpenLoop"];

/** Settings that one of the first `seedsMax` runs of a campaign should have together. */
type CoverageGoal = { readonly settings: Combination; readonly seedsMax: number };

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
 * Returns the combinations of settings that a campaign's first seeds should have. A range of seeds is meant to be
 * exact, so it gets only the runs without faults, and its summary merely names the values that it lacks.
 */
function goalsOf(scenario: Scenario, covering: Covering): CoverageGoal[] {
  const early = (settings: Combination): CoverageGoal => ({ settings, seedsMax: EARLY_SEEDS });
  const faultFree = faultFreeGoals(scenario, covering).map(early);
  if (covering.isRange) return faultFree;
  const ofValues = coveredSettings(scenario).flatMap(({ name, values }) =>
    values.map((value) => ({ [name]: [value] })),
  );
  const covers = covering.seeds.length >= COVERING_SEEDS_MIN ? (scenario.covers ?? []) : [];
  const declared = covers.map((settings) => ({ settings, seedsMax: EARLIEST_SEEDS }));
  return [...ofValues.map(early), ...faultFree, ...declared];
}

/**
 * Returns the combinations of settings for the fault-free runs that every campaign of a ready workload should have. A
 * setting's `inRuns` fixes its value in certain numbered runs (seed `B/3` is run 3), but arbitrary seeds may have no
 * such numbers. The result has the combinations that seeds numbered from 0 would get in a campaign of this size, and
 * always that of the first fault-free run.
 */
function faultFreeGoals(scenario: Scenario, { seeds, fixed }: Covering): Combination[] {
  const checksCalls = scenario.leftOut?.some(({ unless }) => unless === CALLS_SUCCEED);
  if (!checksCalls || !canRunWithoutFaults(scenario)) return [];
  const spec = settingsSpec(scenario);
  const inRuns = (name: string): { readonly [run: number]: SettingValue } => {
    const setting = spec[name];
    return (setting?.kind !== "integer" && fixed[name] === undefined && setting?.inRuns) || {};
  };
  const numbers = Object.entries(inRuns("hasFaults")).flatMap(([number, value]) => (value ? [] : Number(number)));
  const goals = numbers
    .filter((number, i) => i === 0 || number < seeds.length)
    .map((number) => {
      const names = FAULT_FREE_SETTINGS.filter((name) => inRuns(name)[number] !== undefined);
      return Object.fromEntries(names.map((name) => [name, [inRuns(name)[number]!]]));
    });
  return [{ hasFaults: [false] }, ...goals];
}

/** Returns extra runs whose seeds draw the wanted settings that no early seed has and that `--set` does not fix. */
export function coveringRuns(entry: Cataloged, covering: Covering): PlannedRun[] {
  const { seeds, prefix, fixed, given, inputOf } = covering;
  const isFree = ({ settings }: CoverageGoal): boolean =>
    Object.keys(settings).every((name) => fixed[name] === undefined);
  requireCoveredSettings(entry.scenario);
  const open = new Set(goalsOf(entry.scenario, covering).filter(isFree));
  const fulfil = (seed: string, position = 0): boolean => {
    const settings = resolveSettings(entry.scenario, seed, fixed, given);
    const isMet = (goal: CoverageGoal): boolean =>
      position < goal.seedsMax &&
      Object.entries(goal.settings).every(([name, values]) => values.includes(settings[name]!));
    const met = [...open].filter(isMet);
    for (const goal of met) open.delete(goal);
    return met.length > 0;
  };
  for (let i = 0; i < Math.min(seeds.length, EARLY_SEEDS) && open.size > 0; i++) fulfil(seeds.at(i), i);
  const runs: PlannedRun[] = [];
  // Insist on `covers` only if no settings or fault kinds were given, since those may rule a combination out on
  // purpose.
  const isUnrestricted = given === "nothing" && Object.keys(fixed).length === 0;
  const firstUnmet = (): CoverageGoal | undefined =>
    isUnrestricted ? [...open].find(({ settings }) => entry.scenario.covers?.includes(settings)) : undefined;
  for (let i = 0; open.size > 0 && i < (firstUnmet() ? COMBINATION_CANDIDATES_MAX : CANDIDATES_MAX); i++) {
    const seed = `${prefix}/cover/${i}`;
    if (fulfil(seed)) runs.push({ entry, input: inputOf(entry, seed), origin: "covering" });
  }
  const unmet = firstUnmet();
  if (unmet !== undefined) {
    const what = `none of ${COMBINATION_CANDIDATES_MAX} seeds has ${JSON.stringify(unmet.settings)}`;
    covering.notify(`scenario ${entry.scenario.name}: covers: ${what}, so no run was added for it.`);
  }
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
