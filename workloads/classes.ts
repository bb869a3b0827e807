/**
 * Defines the run classes of ready workloads, such as small, full and long runs (run/definition/run-class.ts), and the
 * classes and settings of the first runs of every campaign.
 */
import type { RunClass } from "../run/definition/run-class.ts";
import { COMMON_SETTINGS, type Setting, type SettingsSpec } from "../run/settings.ts";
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

/** One of the first runs of every campaign. `run` is the number at the end of its seed, as in "base/2". */
type FirstRun = { readonly run: number; readonly class?: string; readonly settings?: RunClass["settings"] };

const CALM = { hasFaults: false, healing: "all" };

/**
 * The classes and settings of a campaign's first runs. Small runs come first, because their failures are quick to find
 * and easy to read. Only a run without faults can treat every error or hang as a failure, and a short campaign would
 * often draw no such run. So four of the first 20 runs have no faults, each with a different kind of concurrency. The
 * first of those four has no bursts of calls, which would excuse a timeout. Run 30 has `hasBulk` (thousands of calls at
 * once), which fewer than one seed in a hundred may draw.
 */
const FIRST_RUNS: readonly FirstRun[] = [
  { run: 0, class: "small", settings: { startsOnDemand: false } },
  { run: 1, class: "small", settings: { startsOnDemand: true } },
  {
    run: 2,
    class: "medium",
    settings: { ...CALM, hasBursts: false, isOpenLoop: false, hasVolleys: true, startsOnDemand: false },
  },
  { run: 3, class: "small" },
  { run: 4, class: "small" },
  { run: 5, class: "medium" },
  { run: 6, class: "small" },
  { run: 7, class: "medium", settings: { ...CALM, hasBursts: true, hasOneWriter: false, startsOnDemand: true } },
  { run: 8, class: "small" },
  { run: 9, class: "full" },
  { run: 12, class: "full", settings: { ...CALM, hasBursts: true, isOpenLoop: true } },
  { run: 14, class: "unreliable" },
  { run: 17, settings: { ...CALM, hasUnreliableNetwork: false, startsOnDemand: true } },
  { run: 30, class: "bulk" },
];

/**
 * Returns the workload's settings with `hasFaults` and `hasUnreliableNetwork` added. The values that `FIRST_RUNS` fixes
 * for a setting are copied into that setting's `inRuns`.
 */
export function withClassSettings(classes: readonly RunClass[], sizes: RunSizes, settings: SettingsSpec): SettingsSpec {
  const { hasFaults } = COMMON_SETTINGS;
  const all = { hasFaults, ...settings, hasUnreliableNetwork: unreliableSetting(sizes, settings) };
  const fixedIn = (first: FirstRun): RunClass["settings"] => ({
    ...classes.find(({ name }) => name === first.class)?.settings,
    ...first.settings,
  });
  const withFirstRuns = ([name, setting]: [string, Setting]): [string, Setting] => {
    const values = FIRST_RUNS.flatMap((first) => (name in fixedIn(first) ? [[first.run, fixedIn(first)[name]]] : []));
    return [name, values.length === 0 ? setting : ({ ...setting, inRuns: Object.fromEntries(values) } as Setting)];
  };
  return Object.fromEntries(Object.entries<Setting>(all).map(withFirstRuns));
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
