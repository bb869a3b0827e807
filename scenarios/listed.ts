/** How a system registers a built-in scenario. Commands read names and titles without loading any system. */
import type { Scenario } from "../run/scenario.ts";

export type Listing = {
  readonly name: string;
  readonly title: string;
  /** Whether the scenario runs by default. If false, it runs only when named, or with --all. */
  readonly default: boolean;
};

/** The environment variable that names the older build of Seedbed from which upgrade scenarios start. */
export const OLD_BUILD = "SEEDBED_OLD_BUILD";

export type Listed = Listing & {
  /** The optional npm packages that the scenario's guest programs import. */
  readonly packages?: readonly string[];
  /** An environment variable that the scenario needs. `--all` skips the scenario unless the variable is set. */
  readonly variable?: string;
  readonly load: () => Promise<Scenario>;
};

/**
 * Fields common to all built-in scenarios. Their checks accept unfinished runs. Their monitors may check nothing in a
 * whole campaign, because many concern rare events; a minimum number of operations guards against idle runs instead.
 */
export const BUILT_IN = {
  copyingRunsPerMillion: 50_000,
  aimsFaults: true,
  checksNeedFinal: false,
  optionalMonitors: true,
  leftOut: [],
} as const;

/**
 * Returns the common fields of a core scenario, and makes its random draws depend on `name`. One campaign runs many
 * core scenarios with the same settings and faults, and they should try different runs. A user's copy under another
 * name does not inherit this, so it keeps its draws.
 */
export function core(name: string): typeof BUILT_IN & { readonly drawsIndependently: string } {
  return { ...BUILT_IN, drawsIndependently: name };
}

/**
 * Returns the function with which a scenario looks up its name, title and common fields: `scenario({ ...listed("kv"), …
 * })`. A system's index imports its scenarios lazily, so the resulting import cycle is harmless.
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
