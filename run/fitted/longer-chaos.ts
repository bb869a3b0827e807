/** The chaos phases that are longer than usual: for a rare timer, a long outage or a grace period. */
import { extensionsUs, LONG_RUN_TIMES, longRunUs } from "../../nemesis/draw/fitted/conditions.ts";
import { Random } from "../../sim/random.ts";
import type { Scenario } from "../scenario.ts";
import { COMMON_SETTINGS, type Setting } from "../settings.ts";

/** Per million: that a run is extended, and that one which is not extended is a long run. */
export type LongChances = { readonly extendedRun: number; readonly longRun: number };

/** The setting `chaosUs`, unless the scenario has declared a range that a run must keep to. */
export function flexibleChaos({ settings }: Scenario): Extract<Setting, { readonly kind: "integer" }> | null {
  const usual: Setting = settings?.["chaosUs"] ?? COMMON_SETTINGS.chaosUs;
  return usual.kind === "integer" && (usual.isExtensible || usual === COMMON_SETTINGS.chaosUs) ? usual : null;
}

/** The seed's chaos phase, if a condition extends it or else if it has a long run. */
export function drawLongerChaos(
  scenario: Scenario,
  seed: string,
  chances: LongChances,
): { extendedUs?: number; longUs?: number } {
  const ofExtension = new Random(seed, "extension");
  const ofLongRun = new Random(seed, "long-run");
  const { extendedUs, longUs } = lengthsOf(scenario, ofLongRun.between(LONG_RUN_TIMES.min, LONG_RUN_TIMES.max));
  if (extendedUs.length > 0 && ofExtension.chance(chances.extendedRun))
    return { extendedUs: ofExtension.pick(extendedUs) };
  return longUs !== null && ofLongRun.chance(chances.longRun) ? { longUs } : {};
}

/** For each sort that the scenario can have, how many times the usual phase it lasts on average. */
export function meanLongerChaos(scenario: Scenario): { readonly [Sort in keyof LongChances]?: number } {
  const usualUs = flexibleChaos(scenario)?.max ?? 1;
  const { extendedUs, longUs } = lengthsOf(scenario, (LONG_RUN_TIMES.min + LONG_RUN_TIMES.max) / 2);
  const meanUs = extendedUs.reduce((sum, us) => sum + us / extendedUs.length, 0);
  return {
    ...(meanUs > 0 && { extendedRun: meanUs / usualUs }),
    ...(longUs !== null && { longRun: longUs / usualUs }),
  };
}

function lengthsOf(scenario: Scenario, times: number): { extendedUs: number[]; longUs: number | null } {
  const { faults, plan } = scenario;
  const usual = flexibleChaos(scenario);
  return {
    extendedUs: usual?.isExtensible ? extensionsUs(usual.max, faults) : [],
    longUs: usual !== null && faults.storms && plan === undefined ? longRunUs(usual.max, times, faults) : null,
  };
}
