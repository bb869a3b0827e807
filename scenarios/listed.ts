/** How a system registers a built-in scenario. Commands read names and titles without loading any system. */
import type { Scenario } from "../run/scenario.ts";

export type Listing = {
  readonly name: string;
  readonly title: string;
  /** False: it runs only by name, or with --all. */
  readonly default: boolean;
};

/** Names the older build of Seedbed from which the scenarios of upgrades begin. */
export const OLD_BUILD = "SEEDBED_OLD_BUILD";

export type Listed = Listing & {
  /** The optional packages that its guests import. */
  readonly packages?: readonly string[];
  /** An environment variable that it needs. `--all` leaves the scenario out unless that is set. */
  readonly variable?: string;
  readonly load: () => Promise<Scenario>;
};

/** Their checks accept unfinished runs. Many of their monitors are for rare events, and floors guard against idle runs. */
export const BUILT_IN = {
  hasProductionLimits: true,
  copyingRunsPerMillion: 50_000,
  aimsFaults: true,
  checksNeedFinal: false,
  optionalMonitors: true,
  leftOut: [],
} as const;

/**
 * The core has many scenarios with the same settings and faults, which one campaign runs together. A user's scenario
 * that is derived from one of them keeps its draws.
 */
export function core(name: string): typeof BUILT_IN & { readonly drawsIndependently: string } {
  return { ...BUILT_IN, drawsIndependently: name };
}

/**
 * Returns the function by which a scenario takes its listing: `scenario({ ...listed("kv"), … })`.
 * The index of a system imports its scenarios only when they are loaded, so this import cycle is harmless.
 */
export function listingIn(
  scenarios: readonly Listed[],
  fieldsOf: (name: string) => typeof BUILT_IN = () => BUILT_IN,
): (name: string) => Listing & typeof BUILT_IN {
  return (name) => {
    const found = scenarios.find((each) => each.name === name);
    if (found === undefined) throw new RangeError(`the scenario "${name}" is not in the index.ts of its folder`);
    return { name, title: found.title, default: found.default, ...fieldsOf(name) };
  };
}
