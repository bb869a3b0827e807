/**
 * The lowest value that a scenario draws for each numeric setting. The shrinker must not go below them: with fewer
 * nodes or lower limits, even a correct system may fail.
 */
import { settingsSpec } from "../../run/settings.ts";
import type { Scenario } from "../../run/scenario.ts";

export type LeastSettings = { readonly [name: string]: number };

export function leastSettings(scenario: Scenario): LeastSettings {
  return Object.fromEntries(
    Object.entries(settingsSpec(scenario)).flatMap(([name, setting]) => {
      if (setting.kind === "integer") return [[name, setting.min] as const];
      // Load and size settings need no minimum. They only affect which operations are generated, and a repro stores
      // those.
      if (setting.kind !== "choice" || setting.isLoad || setting.isSize) return [];
      const numbers = setting.of.filter((value) => typeof value === "number");
      return numbers.length === 0 ? [] : [[name, Math.min(...numbers)] as const];
    }),
  );
}
