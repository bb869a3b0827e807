/**
 * Makes a scenario's functions deterministic, by running them under the same replaced globals (the guards) as code on
 * hosts. `Math.random` in `operations` then draws from the seed, and `Date.now` is the time at which every run begins,
 * so that a workload is the same in every process.
 *
 * These functions are synchronous and run outside of any event. Setting a timer in one of them throws an explanatory
 * error.
 */
import { printable } from "../../runtime/text/printable.ts";
import { GuardError, runAs } from "../../runtime/guards/guards.ts";
import { scenarioFor } from "../episodes/episodes.ts";
import { isGiven } from "./optional-parts.ts";
import type { Scenario } from "../scenario.ts";
import { EPOCH_US } from "../../sim/control.ts";
import type { HostGlobals } from "../../sim/engine.ts";
import { Random } from "../../sim/random.ts";

/**
 * The scenario functions to wrap. Callbacks that `watch` returns or schedules are not wrapped: they run in or between
 * events.
 */
const FUNCTIONS = [
  "node",
  "operations",
  "livenessOperations",
  "finalOperations",
  "plan",
  "network",
  "disk",
  "clocks",
  "clockStart",
  "groups",
  "watch",
] as const;

/**
 * Returns the scenario for this seed, with functions that see deterministic clocks and randomness. Each function draws
 * from a random stream named after it. The caller must have called `installGuards`.
 */
export function underGuards(given: Scenario, seed: string): Scenario {
  const scenario = scenarioFor(given, seed);
  const guarded: { [name: string]: unknown } = {};
  for (const name of FUNCTIONS) {
    const real = scenario[name] as ((...args: unknown[]) => unknown) | undefined;
    if (real === undefined || !isGiven(real)) continue;
    const globals = globalsOf(`${name} of scenario ${scenario.name}`, seed, name);
    guarded[name] = (...args: unknown[]) => runAs(globals, () => real.apply(scenario, args));
  }
  const { upgrade } = scenario;
  if (upgrade !== undefined) {
    const globals = globalsOf(`upgrade.from of scenario ${scenario.name}`, seed, "upgrade.from");
    const from: Scenario["node"] = (name, context) => runAs(globals, () => upgrade.from(name, context));
    guarded["upgrade"] = { ...upgrade, from };
  }
  const checks = scenario.checks.map((check) => {
    const globals = globalsOf(`check ${check.name} of scenario ${scenario.name}`, seed, `check/${check.name}`);
    return {
      ...check,
      check: (run: Parameters<typeof check.check>[0]) => runAs(globals, () => check.check(run)),
    };
  });
  return { ...scenario, ...guarded, checks };
}

/**
 * Returns a deterministic clock and random source for a user's function that runs outside of any simulated event.
 * Setting a timer throws. `who` names the function in error messages.
 */
export function globalsOf(who: string, seed: string, stream: string): HostGlobals {
  let random: Random | null = null;
  const globals: HostGlobals = {
    hostName: who,
    isTestSide: true,
    incarnation: 0,
    wallUs: () => EPOCH_US,
    monotonicUs: () => 0,
    uint32: () => (random ??= new Random(seed, `guarded/${stream}`)).uint32(),
    after: () => {
      throw new GuardError("A timer", globals, "it is called for data, and nothing of it runs later.");
    },
    // These functions run outside any event, so their output belongs to no trace. Print it to stderr, because stdout is
    // for results.
    print: (_stream, text) => void runAs(null, () => process.stderr.write(printable(text))),
    uncaught: (error) => {
      throw error;
    },
  };
  return globals;
}
