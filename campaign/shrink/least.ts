/**
 * The smallest numbers that a scenario draws for its settings. What it claims need not hold of fewer nodes, or of lower
 * limits: a candidate beyond them may fail without the mistake.
 */
import { settingsSpec } from "../../run/settings.ts";
import type { Scenario } from "../../run/scenario.ts";

export type LeastSettings = { readonly [name: string]: number };

export function leastSettings(scenario: Scenario): LeastSettings {
  return Object.fromEntries(
    Object.entries(settingsSpec(scenario)).flatMap(([name, setting]) => {
      if (setting.kind === "integer") return [[name, setting.min] as const];
      // A load or a size only decides which operations are drawn, and a repro has its operations.
      if (setting.kind !== "choice" || setting.isLoad || setting.isSize) return [];
      const numbers = setting.of.filter((value) => typeof value === "number");
      return numbers.length === 0 ? [] : [[name, Math.min(...numbers)] as const];
    }),
  );
}
