/**
 * The table of goals: the situations that a campaign seeks. Goals choose the settings of the first runs (first-runs.ts),
 * each run reports the goals that it has not reached (reached.ts), and the summary lists those that no run reached.
 * CONTRIBUTING.md shows how to add one.
 */
import type { Control } from "../../sim/control.ts";
import { canDraw, coveredSettings } from "../definition/setting-values.ts";
import type { Run } from "../run.ts";
import type { Combination, SettingsSpec } from "../settings.ts";
import type { Facts } from "../verdict/tested.ts";

/** In descending order. "guarantee" is for the faults that a test's guarantee is about. */
export const IMPORTANCES = ["guarantee", "usual", "minor"] as const;

/** A goal applies to the scenarios that list it and can draw its `settings`. All parts are optional. */
export type Goal = {
  /** The situation, as `untested:` names it. A goal without it only chooses settings, and is never reported. */
  readonly what?: string;
  /** Orders the first runs, and the lines under `untested:`. Default: "usual". */
  readonly importance?: (typeof IMPORTANCES)[number];
  /** The settings that lead to the situation. They switch on its faults. A goal without them gets no run of its own. */
  readonly settings?: Combination;
  /** Further settings for the goal's runs, such as a small size. Those that the scenario cannot draw are ignored. */
  readonly prefers?: Combination;
  /**
   * How a run shows that it has reached the situation, and checked the system afterwards. A name refers to a mark, a
   * `sometimes`, an entry of `Watch.counts`, a Boolean setting, or a property that has checked something. Default: the
   * run has the goal's `settings`.
   */
  readonly reachedBy?: string | ((run: Run, facts: Facts) => boolean);
  /** Returns false, at the end of a run, if the goal has no meaning there. A goal that applied to no run is no gap. */
  readonly applies?: (control: Control) => boolean;
  /** For each number, the goal gets the first suitable run that has this number or a higher one. Default: `[0]`. */
  readonly fromRuns?: readonly number[];
  /** If true, the goal may join the run of any other goal whose settings agree. By default it gets a run of its own. */
  readonly sharesRun?: boolean;
  /** A campaign of at least this many seeds adds a run if its seeds lack the goal's settings. Default: none does. */
  readonly addedFromSeeds?: number;
  /** The part of a composition that has the goal. The goals of different parts may share a run. */
  readonly part?: string;
};

/** The fields of a scenario that add to its table. */
export type GoalSources = {
  readonly settings?: SettingsSpec;
  readonly goals?: readonly Goal[];
  readonly covers?: readonly Combination[];
};

/** A shorter campaign adds no runs for `covers`, because they would dominate it. */
const COVERING_SEEDS_MIN = 8;

/**
 * Returns a scenario's goals, the most important first, without the entries of `leftOut`, which choose no runs. `spec`
 * has all of the scenario's settings.
 */
export function goalsOf(scenario: GoalSources, spec: SettingsSpec): Goal[] {
  const { settings = {}, goals = [], covers = [] } = scenario;
  const pinned = Object.entries(settings).flatMap(([name, setting]) =>
    Object.entries((setting.kind !== "integer" && setting.inRuns) || {}).map(
      ([run, value]): Goal => ({ settings: { [name]: [value] }, fromRuns: [Number(run)], sharesRun: true }),
    ),
  );
  const combinations = covers.map((each): Goal => ({ settings: each, addedFromSeeds: COVERING_SEEDS_MIN }));
  const values = coveredSettings(scenario).flatMap(({ name, values }) =>
    values.map((value): Goal => ({ settings: { [name]: [value] }, sharesRun: true, addedFromSeeds: 0 })),
  );
  const possible = [...combinations, ...goals, ...values].flatMap((goal) => {
    const { settings: wanted, prefers } = goal;
    const drawable = wanted && drawableOf(wanted, spec);
    if (wanted && Object.keys(drawable!).length < Object.keys(wanted).length) return [];
    return { ...goal, ...(drawable && { settings: drawable }), ...(prefers && { prefers: drawableOf(prefers, spec) }) };
  });
  // A setting's `inRuns` comes first, because it names exact runs.
  return [...pinned, ...byImportance(possible)];
}

export function byImportance(goals: readonly Goal[]): Goal[] {
  return IMPORTANCES.flatMap((level) => goals.filter(({ importance = "usual" }) => importance === level));
}

export function hasSettings(wanted: Combination, settings: { readonly [name: string]: unknown }): boolean {
  return Object.entries(wanted).every(([name, values]) => values.some((value) => value === settings[name]));
}

/** Keeps the values that a seed can draw, or that a feature requires, and the settings that have such a value. */
function drawableOf(wanted: Combination, spec: SettingsSpec): Combination {
  const entries = Object.entries(wanted).flatMap(([name, values]) => {
    const setting = Object.hasOwn(spec, name) ? spec[name]! : null;
    const required = Object.keys(wanted).flatMap((other) => {
      const feature = spec[other];
      return (feature?.kind === "boolean" && feature.requires?.[name]) || [];
    });
    const possible = values.filter((value) => setting && (canDraw(setting, value) || required.includes(value)));
    return possible.length === 0 ? [] : [[name, possible]];
  });
  return Object.fromEntries(entries);
}
