/**
 * Defines the run classes of ready workloads, such as small, full and long runs (run/definition/run-class.ts), and the
 * goals that all of them have for the first runs of a campaign.
 */
import type { RunClass } from "../run/definition/run-class.ts";
import type { Goal } from "../run/goals/goal.ts";
import { hasChecked } from "../run/goals/reached.ts";
import { COMMON_SETTINGS, type Combination, type Setting, type SettingsSpec } from "../run/settings.ts";
import { CALLS_SUCCEED } from "../run/workload-names.ts";
import type { RunSizes } from "./load.ts";

/**
 * Returns the run classes of a workload. A run with `hasBulk` makes thousands of calls at once. `bulkSize` is the
 * number of operations in such a run, in percent of the usual number, or undefined if the workload has no such runs.
 */
export function classesOf({ small, medium, full }: RunSizes, bulkSize: number | undefined): RunClass[] {
  const ofSize = (size: number, own: RunClass["settings"] = {}): Pick<RunClass, "cost" | "settings"> => ({
    cost: { size },
    settings: { runSize: size, ...(bulkSize !== undefined && { hasBulk: false }), hasUnreliableNetwork: false, ...own },
  });
  const bulk = (size: number): RunClass => ({
    name: "bulk",
    share: 10,
    ...ofSize(full, { hasBulk: true }),
    cost: { size: full, load: size / full },
  });
  return [
    { name: "full", share: 20, ...ofSize(full) },
    { name: "small", group: "small", share: 55, costMax: 0.5, ...ofSize(small) },
    { name: "medium", group: "small", share: 55, costMax: 0.5, ...ofSize(medium) },
    { name: "long", group: "long", share: 15, chaos: "long", ...ofSize(full) },
    { name: "extended", group: "long", share: 15, chaos: "extended", ...ofSize(full) },
    ...(bulkSize === undefined ? [] : [bulk(bulkSize)]),
    { name: "unreliable", share: 11, ...ofSize(medium, { hasUnreliableNetwork: true, hasFaults: true }) },
  ];
}

/**
 * Returns the goals that give a campaign's first runs their classes. Small runs come first, because their failures are
 * quick to find and easy to read. Only a run without faults can treat every error or hang as a failure, and a short
 * campaign would often draw no such run. So four of the first 20 runs have no faults, each with a different kind of
 * concurrency. The first of those four has no bursts of calls, which would excuse a timeout.
 */
export function classGoals(classes: readonly RunClass[], spec: SettingsSpec): Goal[] {
  const listed = (values: RunClass["settings"] = {}): Combination =>
    Object.fromEntries(Object.entries(values).flatMap(([name, value]) => (name in spec ? [[name, [value]]] : [])));
  const ofClass = (name: string): Combination => listed(classes.find((each) => each.name === name)?.settings);
  const calm = (run: number, settings: RunClass["settings"], prefers: Combination): Goal => ({
    settings: listed({ hasFaults: false, ...settings }),
    prefers: { healing: ["all"], ...prefers },
    fromRuns: [run],
    addedFromSeeds: run + 1,
  });
  const joining = (settings: Combination, ...fromRuns: number[]): Goal => ({
    settings,
    fromRuns,
    sharesRun: true,
    importance: "minor",
  });
  const orderly = { hasBursts: false, isOpenLoop: false };
  return [
    {
      what: "errors and hangs without faults (more seeds, or --set hasFaults=false)",
      ...calm(2, {}, { ...ofClass("medium"), ...listed({ ...orderly, hasVolleys: true, startsOnDemand: false }) }),
      reachedBy: (_run, facts) => hasChecked(facts, CALLS_SUCCEED),
      addedFromSeeds: 0,
    },
    { ...calm(2, orderly, {}), sharesRun: true },
    calm(7, { hasBursts: true }, { ...ofClass("medium"), hasOneWriter: [false], startsOnDemand: [true] }),
    calm(12, { hasBursts: true, isOpenLoop: true }, ofClass("full")),
    { settings: ofClass("unreliable"), fromRuns: [14] },
    calm(17, {}, { hasUnreliableNetwork: [false], startsOnDemand: [true] }),
    // A test that can afford only a few runs should not draw a second one without faults.
    joining({ hasFaults: [true] }, 0, 1, 2, 3, 4),
    joining(ofClass("small"), 0, 1, 2, 3, 4, 6, 8),
    joining(ofClass("medium"), 5),
    joining(ofClass("full"), 9),
    joining({ startsOnDemand: [false] }, 0),
    joining({ startsOnDemand: [true] }, 1),
  ];
}

/** Returns the workload's settings with `hasFaults` and `hasUnreliableNetwork` added. */
export function withClassSettings(sizes: RunSizes, settings: SettingsSpec): SettingsSpec {
  const { hasFaults } = COMMON_SETTINGS;
  return { hasFaults, ...settings, hasUnreliableNetwork: unreliableSetting(sizes, settings) };
}

/** Declares `hasUnreliableNetwork`: a short run with overlapping calls, whose only faults are late or lost messages. */
function unreliableSetting({ medium }: RunSizes, settings: SettingsSpec): Setting {
  return {
    kind: "boolean",
    truePerMillion: 100_000,
    inOlderRepros: false,
    inProfile: false,
    requires: {
      hasFaults: [true],
      healing: ["all"],
      runSize: [medium],
      // The empty list keeps this setting from being drawn if `--set` fixes `storm`. A run with an unreliable network
      // has no other faults, so it could not have the requested storm.
      storm: [],
      ...("hasVolleys" in settings && { hasVolleys: [true] }),
      ...("hasBulk" in settings && { hasBulk: [false] }),
    },
    about: "in place of other faults, many messages are late or lost, in a short run with overlapping calls",
  };
}
