/**
 * Warns if the storm theme that the user chose with `--set storm=` does not occur in a scenario's plans. A theme that
 * the scenario cannot support is otherwise silently replaced by other faults.
 */
import { ScenarioError } from "../../run/definition/scenario-error.ts";
import { learnTiming } from "../../run/execute.ts";
import { resolvePlan } from "../../run/resolve.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { SeedList } from "./run-plan.ts";

const SEEDS_CHECKED_MAX = 20;

export async function checkTheme(
  scenario: Scenario,
  settings: RunInput["settings"],
  seeds: SeedList,
  inputOf: (seed: string) => RunInput,
  notice: (text: string) => void,
): Promise<void> {
  const theme = settings?.["storm"] ?? "none";
  if (scenario.faults.storms !== true || theme === "none") return;
  const fitted = await learnTiming(scenario);
  try {
    for (let i = 0; i < Math.min(seeds.length, SEEDS_CHECKED_MAX); i++)
      if (resolvePlan(fitted, inputOf(seeds.at(i))).faults.some(({ layer }) => layer === theme)) return;
  } catch (error) {
    // Leave an error in the scenario for the runs to report.
    if (error instanceof ScenarioError) return;
    throw error;
  }
  notice(
    `--set storm=${theme}: the first plans of ${scenario.name} have other faults. ` +
      "docs/simulation/nemesis.md lists the kinds and hosts that each theme needs.",
  );
}
