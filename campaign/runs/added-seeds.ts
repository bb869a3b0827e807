/**
 * The seeds that a campaign adds to those that it was asked for. `run --seed` repeats each of them.
 *
 * A seed decides its settings, so the campaign knows beforehand which wanted settings its first seeds lack. It begins
 * with those of `<base>/cover/0`, `<base>/cover/1` and so on that have them. These are ordinary runs of the plan.
 *
 * A scenario with generated faults does not pass unless one had an effect. If none had in its counted seeds, the campaign
 * adds `<base>/added/0`, `<base>/added/1` and so on. It runs them one at a time, after all others, so their number does
 * not depend on the workers. A shard adds seeds of its own, because it cannot know what the others saw.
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
import { CALLS_SUCCEED } from "../../run/calls/accounting.ts";
import { canRunWithoutFaults } from "../without-faults.ts";

/** For each scenario. If half of its runs have no fault, chance makes one campaign in two million unknown. */
export const ADDED_SEEDS_MAX: number = 20;
/** More than the shards of any campaign can add together. */
const NUMBERS_MAX = 100_000_000;
/** A time limit may end a campaign at any point, so only its first seeds count as covering a value. */
const EARLY_SEEDS = 20;
/** A scenario asks for its `covers` because a campaign of a minute must have them. */
const EARLIEST_SEEDS = 4;
/** A campaign with fewer seeds is a quick look, which the runs for `covers` would dominate. */
const COVERING_SEEDS_MIN = 8;
/** Enough to find a value that one seed in a hundred draws. */
const CANDIDATES_MAX = 1_000;
/** A combination of `covers` may be ten times rarer. */
const COMBINATION_CANDIDATES_MAX = 10_000;

/** What distinguishes the kinds of runs without faults. */
const CALM_SETTINGS = ["hasFaults", "healing", "hasBursts", "isOpenLoop"];

/** Settings that one of the first `seedsMax` runs of a campaign should have together. */
type Wish = { readonly settings: Combination; readonly seedsMax: number };

export type Covering = {
  /** The scenario's own seeds, as far as they are known beforehand. */
  readonly seeds: SeedList;
  /** The base of counted seeds, or the first seed of a range. */
  readonly prefix: string;
  readonly isRange: boolean;
  /** The values of `--set`. */
  readonly fixed: { readonly [name: string]: string };
  readonly given: Given;
  readonly inputOf: RunSelection["inputOf"];
  readonly notify: (notice: string) => void;
};

/** A range asks for exact seeds, so its summary only names the values that it lacks. */
function wishesOf(scenario: Scenario, covering: Covering): Wish[] {
  const early = (settings: Combination): Wish => ({ settings, seedsMax: EARLY_SEEDS });
  const calm = calmWishes(scenario, covering).map(early);
  if (covering.isRange) return calm;
  const ofValues = coveredSettings(scenario).flatMap(({ name, values }) =>
    values.map((value) => ({ [name]: [value] })),
  );
  const covers = covering.seeds.length >= COVERING_SEEDS_MIN ? (scenario.covers ?? []) : [];
  const declared = covers.map((settings) => ({ settings, seedsMax: EARLIEST_SEEDS }));
  return [...ofValues.map(early), ...calm, ...declared];
}

/**
 * An edition promises runs without faults, but its `inRuns` apply only to seeds that end in those numbers. A campaign
 * gets the kinds of such runs that as many counted seeds would have, and at least the first.
 */
function calmWishes(scenario: Scenario, { seeds, fixed }: Covering): Combination[] {
  const hasEdition = scenario.leftOut?.some(({ unless }) => unless === CALLS_SUCCEED);
  if (!hasEdition || !canRunWithoutFaults(scenario)) return [];
  const spec = settingsSpec(scenario);
  const inRuns = (name: string): { readonly [run: number]: SettingValue } => {
    const setting = spec[name];
    return (setting?.kind !== "integer" && fixed[name] === undefined && setting?.inRuns) || {};
  };
  const numbers = Object.entries(inRuns("hasFaults")).flatMap(([number, value]) => (value ? [] : Number(number)));
  const wishes = numbers
    .filter((number, i) => i === 0 || number < seeds.length)
    .map((number) => {
      const names = CALM_SETTINGS.filter((name) => inRuns(name)[number] !== undefined);
      return Object.fromEntries(names.map((name) => [name, [inRuns(name)[number]!]]));
    });
  return [{ hasFaults: [false] }, ...wishes];
}

/** The runs for the wishes that neither `--set` overrides nor an early seed fulfils. */
export function coveringRuns(entry: Cataloged, covering: Covering): PlannedRun[] {
  const { seeds, prefix, fixed, given, inputOf } = covering;
  const isFree = ({ settings }: Wish): boolean => Object.keys(settings).every((name) => fixed[name] === undefined);
  requireCoveredSettings(entry.scenario);
  const open = new Set(wishesOf(entry.scenario, covering).filter(isFree));
  const fulfil = (seed: string, position = 0): boolean => {
    const settings = resolveSettings(entry.scenario, seed, fixed, given);
    const isMet = (wish: Wish): boolean =>
      position < wish.seedsMax &&
      Object.entries(wish.settings).every(([name, values]) => values.includes(settings[name]!));
    const met = [...open].filter(isMet);
    for (const wish of met) open.delete(wish);
    return met.length > 0;
  };
  for (let i = 0; i < Math.min(seeds.length, EARLY_SEEDS) && open.size > 0; i++) fulfil(seeds.at(i), i);
  const runs: PlannedRun[] = [];
  // Fixed settings and kinds of faults may rule a combination out on purpose.
  const isUnrestricted = given === "nothing" && Object.keys(fixed).length === 0;
  const firstUnmet = (): Wish | undefined =>
    isUnrestricted ? [...open].find(({ settings }) => entry.scenario.covers?.includes(settings)) : undefined;
  for (let i = 0; open.size > 0 && i < (firstUnmet() ? COMBINATION_CANDIDATES_MAX : CANDIDATES_MAX); i++) {
    const seed = `${prefix}/cover/${i}`;
    if (fulfil(seed)) runs.push({ entry, input: inputOf(entry, seed), isCorpus: false, origin: "covering" });
  }
  const unmet = firstUnmet();
  if (unmet !== undefined) {
    const what = `none of ${COMBINATION_CANDIDATES_MAX} seeds has ${JSON.stringify(unmet.settings)}`;
    covering.notify(`scenario ${entry.scenario.name}: covers: ${what}, so no run was added for it.`);
  }
  return runs;
}

/** No seed could fulfil a misspelt combination, and the campaign would pass without it. */
function requireCoveredSettings(scenario: Scenario): void {
  const spec = settingsSpec(scenario);
  const unknown = (scenario.covers ?? []).flatMap(Object.keys).find((name) => !Object.hasOwn(spec, name));
  if (unknown === undefined) return;
  const next = suggestion(unknown, Object.keys(spec), "Settings");
  throw new UsageError(`scenario ${scenario.name}: covers: there is no setting ${showValue(unknown)}. ${next}`);
}

/** What the runs of one scenario say about its faults. */
export class FaultEvidence {
  #hasSeeds = false;
  #hasEffect = false;
  addedRuns = 0;

  add({ isCorpus, isAdded, episodes, faults, verdict }: RunLine): void {
    if (isAdded === true) this.addedRuns++;
    // The corpus repeats old faults, and episodes have no plan.
    if (isCorpus || episodes !== undefined) return;
    this.#hasSeeds = true;
    this.#hasEffect ||= verdict !== "unknown" && Object.values(faults).some(({ effective }) => effective > 0);
  }

  /** No fault had an effect in the seeds that have a verdict. */
  get isMissing(): boolean {
    return this.#hasSeeds && !this.#hasEffect;
  }
}

type Selection = Pick<RunSelection, "scenarios" | "inputOf" | "shard">;

/** The added runs have the numbers from `plan.length` on. They are in none of its counts, nor in its iterator. */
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
      return { entry, input: inputOf(entry, seed), isCorpus: false, isAdded: true };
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
      const wantsFaults = rows.some((row) => mayHaveFaults(entry, inputOf(entry, seeds.at(row))));
      return wantsFaults ? rows.map((row) => indexOf(name, row)) : [];
    },
  };
}

function mayHaveFaults({ scenario }: Cataloged, input: RunInput): boolean {
  if (allKindsOf(scenario.faults).length === 0) return false;
  const setting = settingsSpec(scenario)["hasFaults"]!;
  const isAllowed =
    input.settings?.["hasFaults"] !== undefined
      ? resolveSettings(scenario, input.seed, input.settings).hasFaults
      : setting.kind === "choice"
        ? setting.of.includes(true)
        : setting.kind === "boolean" && setting.truePerMillion !== 0;
  if (!isAllowed || scenario.plan === undefined) return isAllowed && scenario.faults.intensityPerMille !== 0;
  // A scenario's own plan may be empty on purpose.
  try {
    return resolvePlan(scenario, { ...input, settings: { ...input.settings, hasFaults: true } }).faults.length > 0;
  } catch (error) {
    // Only a run can tell, or report the error.
    if (error instanceof ScenarioError || error instanceof UsageError) return true;
    throw error;
  }
}
