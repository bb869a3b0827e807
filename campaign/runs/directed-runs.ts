/** Creates the directed runs, each of which demonstrates one fault kind. */
import { directedPlan } from "../../nemesis/draw/directed.ts";
import { KNOWN_KINDS } from "../../nemesis/kinds/registry.ts";
import { Random } from "../../sim/random.ts";
import type { PlannedRun } from "./run-plan.ts";
import type { Cataloged } from "../catalog.ts";
import { contextOf, planContext } from "../../run/resolve.ts";
import { resolveSettings, type SettingValue } from "../../run/settings.ts";

const INJECTION_US = 1_200_000;

/**
 * Returns one run per fault kind, with a plan that is certain to show its effect, in the first scenario that allows the
 * kind.
 */
export function directedRuns(selected: readonly Cataloged[], base: string): PlannedRun[] {
  const runs: PlannedRun[] = [];
  for (const kind of KNOWN_KINDS) {
    const entry = selected.find(({ scenario }) => scenario.plan === undefined && scenario.faults.kinds.includes(kind));
    if (entry === undefined) continue;
    const seed = `${base}/directed-${kind}`;
    const settings = settingsFor(entry, seed);
    const context = contextOf(resolveSettings(entry.scenario, seed, settings, "plan"), entry.scenario);
    const { groups, targets } = planContext(entry.scenario, context);
    const options = {
      nodes: context.nodes,
      clients: context.clients,
      groups: groups ?? [],
      targets: targets ?? [],
      atUs: Math.max(INJECTION_US, entry.scenario.faults.timing?.(context.settings).startUs ?? 0),
    };
    const plan = directedPlan(kind, { random: new Random(seed, "directed"), ...options });
    runs.push({ entry, input: { seed, settings, plan }, origin: "directed" });
  }
  return runs;
}

/**
 * Raises a directed run to three nodes if the scenario limits lasting damage. A smaller group tolerates no such damage
 * and sends few messages, so the fault might have no effect.
 */
function settingsFor(entry: Cataloged, seed: string): { readonly [name: string]: SettingValue } {
  const drawn = resolveSettings(entry.scenario, seed, {}, "plan");
  return drawn.nodes < 3 && entry.scenario.faults.lastingHarmMax !== undefined ? { nodes: 3 } : {};
}
