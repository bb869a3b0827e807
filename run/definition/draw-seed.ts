/** The seed from which a run's settings, plan and workload are drawn. */
import { settingFor } from "../../sim/behaviours.ts";

export type Drawing = { readonly name: string; readonly drawsIndependently?: boolean | string };

const CORRECTIONS: readonly string[] = Object.keys(settingFor("drawsByName"));

/**
 * Scenarios that share their settings and faults would get nearly the same run from one seed, unless their names are
 * part of it. `settings` may be those that an input fixes, where a correction is on unless it is switched off.
 */
export function drawSeed(scenario: Drawing, seed: string, settings: { readonly [name: string]: unknown }): string {
  const { name, drawsIndependently } = scenario;
  if (drawsIndependently !== true && drawsIndependently !== name) return seed;
  return CORRECTIONS.every((setting) => String(settings[setting]) !== "false") ? `${seed}/${name}` : seed;
}
