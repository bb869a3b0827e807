/** A loop may begin after a fault by chance. Before it fails a run, the same input is executed without its faults. */
import type { Loop } from "../../sim/loops.ts";
import type { CallLog } from "../calls/call-log.ts";
import type { RunInput, RunOutcome } from "../result.ts";
import type { SimulationOptions } from "../run-options.ts";
import type { Scenario } from "../scenario.ts";
import { withoutFaults } from "../without-faults.ts";
import { ENDLESS_LOOP_PROPERTY } from "./endless-loops.ts";

/** `loops` are those of goroutines that still ran when the verdict was taken. */
export type Simulated = { readonly outcome: RunOutcome; readonly loops: readonly Loop[]; readonly calls?: CallLog };

export type Simulate = (scenario: Scenario, input: RunInput, options: SimulationOptions) => Promise<Simulated>;

export async function ignoreLoopsSeenWithoutFaults(
  simulate: Simulate,
  scenario: Scenario,
  input: RunInput,
  options: SimulationOptions,
): Promise<RunOutcome> {
  const { outcome, loops } = await simulate(scenario, input, options);
  const { properties, input: resolved } = outcome.result;
  const hasFailed = properties.some(({ name, verdict }) => name === ENDLESS_LOOP_PROPERTY && verdict === "invalid");
  if (!hasFailed || loops.length === 0) return outcome;
  const chaosUs = Math.max(Number(resolved.settings["chaosUs"]), ...loops.map(({ sinceUs }) => sinceUs));
  const calm = withoutFaults(
    { ...resolved, settings: { ...resolved.settings, chaosUs } },
    { keepsHealing: true, keepsChoices: true, keepsScript: true },
  );
  const unchecked = { hasMonitors: false, goesOnAfterMonitors: true, isValidating: false };
  const usual = await simulate({ ...scenario, checks: [] }, calm, unchecked);
  const usualLoops = usual.loops.map(({ place }) => place);
  if (!loops.some(({ place }) => usualLoops.includes(place))) return outcome;
  return (await simulate(scenario, input, { ...options, usualLoops })).outcome;
}
