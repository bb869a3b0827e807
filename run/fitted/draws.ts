/** What a scenario's profile adds to the settings and the plan that resolve.ts draws. */
import { drawExtension } from "../../nemesis/fitted/conditions.ts";
import type { GenerateOptions } from "../../nemesis/index.ts";
import { Random } from "../../sim/random.ts";
import type { RunInput } from "../result.ts";
import type { PlannedOperation, Scenario, ScenarioContext } from "../scenario.ts";
import { chaosEndUs, WORKLOAD_START_US, workloadEndUs } from "../timeline.ts";
import { bulksUs, quietPeriodOf } from "./workload-shape.ts";

/** True for a scenario with `timing: "auto"` that has not been through `learnTiming`. */
export function needsProfile({ faults }: Pick<Scenario, "faults">): boolean {
  return faults.learnsTiming === true && faults.timing === undefined && faults.profile === undefined;
}

/** Whether a run draws something that a profile decides. A stored input has all of that. */
export function drawsFromProfile({ settings, plan, aim }: RunInput): boolean {
  return plan === undefined || settings?.["chaosUs"] === undefined || aim !== undefined;
}

/** The seed's chaos phase, if it is longer than usual. */
export function longerChaos({ settings, faults }: Scenario, seed: string): { readonly chaosUs?: number } {
  const [usual, { profile, conditions = [] }] = [settings?.["chaosUs"], faults];
  if (profile === undefined || usual?.kind !== "integer" || usual.isExtensible !== true) return {};
  const chaosUs = drawExtension(new Random(seed, "extension"), { profile, conditions, usualUs: usual.max });
  return chaosUs === null ? {} : { chaosUs };
}

/** The seed's own workload counts, so that a given one does not change the plan. */
export function fittingOf(
  scenario: Scenario,
  seed: string,
  context: ScenarioContext,
  drawWorkload: () => readonly PlannedOperation[],
): Pick<GenerateOptions, "fitting"> {
  const { profile, lastingHarmMax, clientTargets = [], conditions = [] } = scenario.faults;
  if (profile === undefined) return {};
  const { settings } = context;
  const isNeeded = !profile.isBusyAlone || conditions.includes("missed-bulk") || conditions.includes("quiet-period");
  const workload = isNeeded ? drawWorkload() : [];
  const busyUntilUs = profile.isBusyAlone ? chaosEndUs(settings) : workloadEndUs(workload, profile.operationUs);
  const mayHarm = (lastingHarmMax?.(settings) ?? 0) > 0;
  const isExtended = longerChaos(scenario, seed).chaosUs === settings.chaosUs;
  const ofWorkload = {
    bulksUs: bulksUs(workload, WORKLOAD_START_US),
    quiet: quietPeriodOf(workload, WORKLOAD_START_US, settings.chaosUs),
  };
  return { fitting: { profile, busyUntilUs, clientTargets, mayHarm, conditions, isExtended, ...ofWorkload } };
}
