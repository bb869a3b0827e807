/**
 * Draws chaos phases that are longer than usual, so that a run can include a rare timer, a long outage or a grace
 * period.
 */
import { extensionsUs, LONG_RUN_TIMES, longRunUs } from "../../nemesis/draw/fitted/conditions.ts";
import { Random } from "../../sim/random.ts";
import type { Scenario } from "../scenario.ts";
import { COMMON_SETTINGS, type Setting } from "../settings.ts";

/**
 * Probabilities per million. `extendedRun`: a fault condition extends the chaos phase. `longRun`: a run that is not
 * extended lasts several times as long as usual.
 */
export type LongChances = { readonly extendedRun: number; readonly longRun: number };

/** Returns the setting `chaosUs` if runs may exceed its range, or null if the scenario has declared a binding range. */
export function flexibleChaos({ settings }: Scenario): Extract<Setting, { readonly kind: "integer" }> | null {
  const usual: Setting = settings?.["chaosUs"] ?? COMMON_SETTINGS.chaosUs;
  return usual.kind === "integer" && (usual.isExtensible || usual === COMMON_SETTINGS.chaosUs) ? usual : null;
}

/**
 * Draws a longer chaos phase for a seed: `extendedUs` if a fault condition extends it, or else `longUs` for a long run.
 * The result is empty for a usual run.
 */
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

/**
 * Returns the mean length of an extended and of a long chaos phase, as multiples of the usual length. Omits a kind that
 * the scenario cannot have.
 */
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
