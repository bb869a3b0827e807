/**
 * Gives each goal its place among the first runs of a campaign. A run's number is the end of its seed, as in "base/2",
 * so the seed alone still determines the run. The goals choose in the order of their table.
 */
import { Random } from "../../sim/random.ts";
import { fitFeatures } from "../definition/features.ts";
import type { Combination, SettingsSpec, SettingValue } from "../settings.ts";
import { type Goal, type GoalSources, goalsOf } from "./goal.ts";

export type FirstRun = {
  readonly goals: readonly Goal[];
  /** The values that suit all of the goals. */
  readonly settings: Combination;
};

type FirstRuns = ReadonlyMap<number, FirstRun>;

const FREE: FirstRun = { goals: [], settings: {} };
/** Keeps the tables, because a campaign may resolve the settings of thousands of seeds. */
const TABLES: Record<"first" | "cover", WeakMap<GoalSources, FirstRuns>> = {
  first: new WeakMap(),
  cover: new WeakMap(),
};

/**
 * Returns the runs that have goals, in the order of their numbers. A goal whose settings contradict each other gets no
 * run. The table "cover" is for the seeds `BASE/cover/N`, which a short campaign adds. It has only the goals with
 * `addedFromSeeds`, so that such a campaign does not pay for the others.
 */
export function firstRunsOf(
  scenario: GoalSources,
  spec: SettingsSpec,
  table: keyof typeof TABLES = "first",
): FirstRuns {
  if (TABLES[table].has(scenario)) return TABLES[table].get(scenario)!;
  const runs = new Map<number, FirstRun>();
  for (const goal of goalsOf(scenario, spec)) {
    if (table === "cover" && goal.addedFromSeeds === undefined) continue;
    if (goal.settings === undefined || joined(FREE, goal, spec) === null) continue;
    for (let number of goal.fromRuns ?? [0]) {
      let run: FirstRun | null;
      while ((run = joined(runs.get(number) ?? FREE, goal, spec)) === null) number++;
      runs.set(number, run);
    }
  }
  return TABLES[table].set(scenario, new Map([...runs].sort(([x], [y]) => x - y))).get(scenario)!;
}

/** Returns the goals of the run with this seed. An aimed run has none. */
export function firstRunOf(scenario: GoalSources, spec: SettingsSpec, seed: string): FirstRun {
  const [, kind, number] = /(\/aimed|\/cover)?\/(\d+)$/.exec(seed) ?? [];
  if (number === undefined || kind === "/aimed") return FREE;
  return firstRunsOf(scenario, spec, kind === undefined ? "first" : "cover").get(Number(number)) ?? FREE;
}

/** Returns the values that goals choose for the run with this seed. */
export function chosenSettings(scenario: GoalSources, spec: SettingsSpec, seed: string): Record<string, SettingValue> {
  return pickedValues(firstRunOf(scenario, spec, seed).settings, seed);
}

export function pickedValues(settings: Combination, seed: string): Record<string, SettingValue> {
  const picked = Object.entries(settings).map(([name, of]) => [name, new Random(seed, `goals/${name}`).pick(of)]);
  return Object.fromEntries(picked);
}

/** Returns the run with the goal added, or null if the run is taken or their settings disagree. */
function joined(run: FirstRun, goal: Goal, spec: SettingsSpec): FirstRun | null {
  if (!goal.sharesRun && run.goals.some(({ sharesRun, part }) => !sharesRun && part === goal.part)) return null;
  const settings = { ...run.settings };
  for (const [name, values] of Object.entries({ ...goal.prefers, ...goal.settings }))
    settings[name] = settings[name]?.filter((value) => values.includes(value)) ?? values;
  // Leave only the values that the run's features allow, so that the seed may pick any of them.
  for (const [name, values] of Object.entries(settings)) {
    const setting = spec[name];
    const requires = (setting?.kind === "boolean" && !values.includes(false) && setting.requires) || {};
    for (const [other, allowed] of Object.entries(requires))
      if (other in settings) settings[other] = settings[other]!.filter((value) => allowed.includes(value));
  }
  if (Object.values(settings).some((values) => values.length === 0)) return null;
  const conflict = fitFeatures(pickedValues(settings, ""), spec, (name) => name in settings, "nothing");
  return conflict === null ? { goals: [...run.goals, goal], settings } : null;
}
