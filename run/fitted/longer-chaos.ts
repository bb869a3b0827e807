/**
 * Draws chaos phases that are longer than usual, so that a run can include a rare timer, a long outage or a grace
 * period.
 */
import { CHANCES } from "../../nemesis/draw/fitted/chances.ts";
import type { RunClass } from "../definition/run-class.ts";
import { extensionsUs, LONG_RUN_TIMES, longRunUs } from "../../nemesis/draw/fitted/conditions.ts";
import { Random } from "../../sim/random.ts";
import type { Scenario } from "../scenario.ts";
import { COMMON_SETTINGS, type Setting } from "../settings.ts";

/** A kind of longer chaos phase, with its length for one seed. */
export type LongerChaos = { readonly kind: NonNullable<RunClass["chaos"]>; readonly us: number };

/** Returns the setting `chaosUs` if runs may exceed its range, or null if the scenario has declared a binding range. */
export function flexibleChaos({ settings }: Scenario): Extract<Setting, { readonly kind: "integer" }> | null {
  const usual: Setting = settings?.["chaosUs"] ?? COMMON_SETTINGS.chaosUs;
  return usual.kind === "integer" && (usual.isExtensible || usual === COMMON_SETTINGS.chaosUs) ? usual : null;
}

/** Draws whether a seed of a scenario without classes gets a longer chaos phase. Undefined for a usual run. */
export function drawLongerChaos(scenario: Scenario, seed: string): LongerChaos | undefined {
  const ofExtension = new Random(seed, "extension");
  const ofLongRun = new Random(seed, "long-run");
  const { extendedUs, longUs } = lengthsOf(scenario, ofLongRun.between(LONG_RUN_TIMES.min, LONG_RUN_TIMES.max));
  if (extendedUs.length > 0 && ofExtension.chance(CHANCES.extendedRun))
    return { kind: "extended", us: ofExtension.pick(extendedUs) };
  return longUs !== null && ofLongRun.chance(CHANCES.longRun) ? { kind: "long", us: longUs } : undefined;
}

/**
 * Returns the length that a longer chaos phase of this kind has for the seed, and its mean over all seeds as a multiple
 * of the usual length. Null if the scenario cannot have that kind.
 */
export function longerChaosOf(
  scenario: Scenario,
  seed: string,
  kind: LongerChaos["kind"],
): { readonly us: number; readonly meanStretch: number } | null {
  const random = new Random(seed, `${kind}-run`);
  const lengthsUs = (times: number): number[] => {
    const { extendedUs, longUs } = lengthsOf(scenario, times);
    return kind === "extended" ? extendedUs : longUs === null ? [] : [longUs];
  };
  const own = lengthsUs(random.between(LONG_RUN_TIMES.min, LONG_RUN_TIMES.max));
  const mean = lengthsUs((LONG_RUN_TIMES.min + LONG_RUN_TIMES.max) / 2);
  if (own.length === 0 || mean.length === 0) return null;
  const meanUs = mean.reduce((sum, us) => sum + us / mean.length, 0);
  return { us: random.pick(own), meanStretch: meanUs / flexibleChaos(scenario)!.max }; // not null, since lengths exist
}

function lengthsOf(scenario: Scenario, times: number): { extendedUs: number[]; longUs: number | null } {
  const { faults, plan } = scenario;
  const usual = flexibleChaos(scenario);
  return {
    extendedUs: usual?.isExtensible ? extensionsUs(usual.max, faults) : [],
    longUs: usual !== null && faults.storms && plan === undefined ? longRunUs(usual.max, times, faults) : null,
  };
}
