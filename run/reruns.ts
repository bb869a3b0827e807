/**
 * Confirming reruns. Some verdicts cannot be trusted after one simulation: a loop that began after a fault, for
 * example, may also occur without the fault. An extension that needs further simulations to decide has a `confirm`
 * hook. extensions.ts gives the order of these hooks, and its reason.
 */
import type { Extension } from "./extension.ts";
import type { RunInput, RunOutcome } from "./result.ts";
import type { SimulationOptions } from "./run-options.ts";
import type { Run } from "./run.ts";
import type { Scenario } from "./scenario.ts";

/** One finished simulation. `run` is null if the simulation could not begin. */
export type Simulation = { readonly outcome: RunOutcome; readonly run: Run | null };

/**
 * Executes one simulation. An extension may add its own fields to `options`, and its hooks find them in `run.options`
 * of that simulation.
 */
export type Simulate = <Options extends SimulationOptions>(
  scenario: Scenario,
  input: RunInput,
  options: Options,
) => Promise<Simulation>;

/**
 * A hook that confirms a verdict: it calls `simulate` once or more, and returns the simulation whose outcome counts. It
 * must use its arguments, and not the scenario that its extension was made for, because the rerun of an outer hook may
 * have changed them.
 */
export type Confirm = (
  simulate: Simulate,
  scenario: Scenario,
  input: RunInput,
  options: SimulationOptions,
) => Promise<Simulation>;

/** The options of a rerun that only observes the system. No monitor, assertion or specification ends it early. */
export const UNCHECKED: SimulationOptions = { hasMonitors: false, goesOnAfterMonitors: true, isValidating: false };

/** Wraps `simulate` in the `confirm` hooks. Each simulation that a hook asks for passes through all later hooks. */
export function withReruns(simulate: Simulate, extensions: readonly Extension[]): Simulate {
  const hooks = extensions.flatMap(({ confirm }) => confirm ?? []);
  return hooks.reduceRight<Simulate>((inner, confirm) => confirm.bind(null, inner), simulate);
}
