/** Derives the seed from which a run's settings, plan and workload are drawn. */
import { settingFor } from "../../sim/behaviours.ts";

export type Drawing = { readonly name: string; readonly drawsIndependently?: boolean | string };

const CORRECTIONS: readonly string[] = Object.keys(settingFor("drawsByName"));

/**
 * Returns the seed for drawing a run's input. With `drawsIndependently` it includes the scenario's name, or scenarios
 * with the same settings and faults would get nearly the same run. `settings` may be partial: a missing compatibility
 * setting counts as on.
 */
export function drawSeed(scenario: Drawing, seed: string, settings: { readonly [name: string]: unknown }): string {
  const { name, drawsIndependently } = scenario;
  if (drawsIndependently !== true && drawsIndependently !== name) return seed;
  return CORRECTIONS.every((setting) => String(settings[setting]) !== "false") ? `${seed}/${name}` : seed;
}
