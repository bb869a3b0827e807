/**
 * Fixes the settings of a campaign's first runs for workloads with an edition, and lists what a test without those
 * defaults leaves untested.
 */
import { CALLS_SUCCEED } from "../run/calls/accounting.ts";
import { COMMON_SETTINGS, type Setting, type SettingsSpec, type SettingValue } from "../run/settings.ts";
import type { Definition } from "./definition.ts";
import { editionOf, NEWEST_EDITION } from "./editions.ts";
import type { RunSizes } from "./load.ts";
import { withUnreliableRuns } from "./unreliable-runs.ts";
import type { LeftOut } from "./stress.ts";
import { PER_MILLION_IN_PERCENT, SHARES } from "../run/fitted/shares.ts";

type FirstRuns = { readonly [setting: string]: { readonly [run: number]: SettingValue } };

/**
 * Returns the fixed values of settings, by run number. A campaign begins with small runs, whose failures come early and
 * are easy to read. Only a run without faults can treat every error or hang as a failure, and a short campaign would
 * often draw no such run. So four of the first 20 runs have no faults, each with a different kind of concurrency. The
 * first of them has no bursts of calls, which would excuse a timeout.
 */
const firstRuns = ({ small, medium, full }: RunSizes): FirstRuns => ({
  runSize: { ...[small, small, medium, small, small, medium, small, medium, small, full], 12: full },
  hasFaults: { 2: false, 7: false, 12: false, 17: false },
  healing: { 2: "all", 7: "all", 12: "all", 17: "all" },
  hasBursts: { 2: false, 7: true, 12: true },
  isOpenLoop: { 2: false, 12: true },
  hasVolleys: { 2: true },
  hasBulk: { ...Array<boolean>(10).fill(false), 12: false },
  hasUnreliableNetwork: { ...Array<boolean>(10).fill(false), 12: false, 14: true, 17: false },
  hasOneWriter: { 7: false },
  startsOnDemand: { 0: false, 1: true, 2: false, 7: true, 17: true },
});

/**
 * Returns the workload's settings with two additions: the settings that select the edition's kinds of runs, and the
 * fixed values that a campaign uses in its first runs.
 */
export function withFirstRuns(
  definition: Pick<Definition<never>, "edition">,
  sizes: RunSizes,
  settings: SettingsSpec,
): SettingsSpec {
  if (!editionOf(definition).hasRunClasses) return settings;
  const truePerMillion = (100 - SHARES.withoutFaults) * PER_MILLION_IN_PERCENT;
  const hasFaults = { ...COMMON_SETTINGS.hasFaults, truePerMillion };
  const all = Object.entries<Setting>({ hasFaults, ...withUnreliableRuns(definition, sizes, settings) });
  const values = firstRuns(sizes);
  const fixed = all.map(([name, it]) => [name, name in values ? { ...it, inRuns: values[name] } : it]);
  return Object.fromEntries(fixed);
}

/**
 * Returns what a campaign reports as untested: defaults that the test has not enabled, and enabled variations that no
 * seed drew.
 */
export function unselected(definition: Definition<never>, ofStress: LeftOut): LeftOut {
  const { stress } = definition;
  const { checksCalls } = editionOf(definition);
  const calm = "errors and hangs without faults";
  const drawn = ofStress.flatMap(({ what, unless }) => {
    // If the test sets `calls`, no seed draws a run with a bulk of extra writes, so advising more seeds would not help.
    const how = unless === "hasBulk" && definition.calls !== undefined ? "remove calls" : "more seeds";
    return stress && unless !== undefined ? { what: `${what} (${how}, or --set ${unless}=true)`, unless } : [];
  });
  const unstressed = ofStress.map(({ what }) => what);
  const listed = (all: readonly string[], field: string): LeftOut =>
    all.length === 0 ? [] : [{ what: `${all.join(", ")} (${field})` }];
  return [
    ...drawn,
    ...listed(stress === false ? unstressed : [], "stress: true"),
    ...(checksCalls
      ? [{ what: `${calm} (more seeds, or --set hasFaults=false)`, unless: CALLS_SUCCEED }]
      : listed([...(stress === undefined ? unstressed : []), calm], `edition: "${NEWEST_EDITION}"`)),
  ];
}
