/**
 * Creates the directed runs, each of which demonstrates one fault kind, and restricts scenarios to chosen fault kinds.
 */
import { addedWhere } from "../../nemesis/added.ts";
import { directedPlan } from "../../nemesis/draw/directed.ts";
import type { FaultKind } from "../../nemesis/index.ts";
import { KNOWN_KINDS } from "../../nemesis/kinds/registry.ts";
import { planKindsOf } from "../../nemesis/reach.ts";
import { Random } from "../../sim/random.ts";
import type { PlannedRun } from "./run-plan.ts";
import type { Cataloged } from "../catalog.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { contextOf, planContext } from "../../run/resolve.ts";
import { type FaultVariant, policyOf } from "../../run/definition/fault-policy.ts";
import { resolveSettings, type Settings, type SettingValue } from "../../run/settings.ts";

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

/**
 * Restricts the scenarios to these fault kinds. A scenario that supports none of them is left out with a notice, and so
 * is one whose own plan needs other kinds, because their runs would pass without any fault. Throws UsageError if no
 * scenario is left.
 */
export function narrowToKinds(
  entries: readonly Cataloged[],
  kinds: readonly string[],
): { readonly entries: readonly Cataloged[]; readonly notices: readonly string[] } {
  const kept: Cataloged[] = [];
  const notices: string[] = [];
  for (const entry of entries) {
    const { name, faults, plan } = entry.scenario;
    const supported = planKindsOf(faults);
    const missing = supported.filter((kind) => !kinds.includes(kind));
    if (missing.length === supported.length) {
      const has = supported.length === 0 ? "it has no faults" : `it supports ${supported.join(", ")}`;
      notices.push(`scenario ${name} supports none of ${kinds.join(", ")}: ${has}. It is skipped.`);
    } else if (plan !== undefined && missing.some((kind) => kind !== "action")) {
      notices.push(`scenario ${name} has a plan of its own that also needs ${missing.join(", ")}. It is skipped.`);
    } else kept.push(restrictKinds(entry, kinds));
  }
  if (kept.length === 0 && entries.length > 0) throw new UsageError(`--nemesis: ${notices.join("\n")}`);
  return { entries: kept, notices };
}

/** Returns a copy of the scenario that allows only those of its fault kinds that are in `kinds`. */
export function restrictKinds(entry: Cataloged, kinds: readonly string[]): Cataloged {
  const { scenario } = entry;
  const { kindsOfParts: _, ...faults } = scenario.faults;
  const isKept = (kind: FaultKind): boolean => kinds.includes(kind);
  const ofClients = faults.clientKinds === undefined ? {} : { clientKinds: faults.clientKinds.filter(isKept) };
  const variant = (settings: Settings): FaultVariant => ({
    ...faults.variant?.(settings),
    kinds: policyOf(faults, settings).kinds.filter(isKept),
  });
  if (faults.addedKinds) faults.addedKinds = addedWhere(faults.addedKinds, isKept);
  if (faults.hasActions) faults.hasActions = isKept("action");
  return {
    ref: entry.ref,
    scenario: { ...scenario, faults: { ...faults, kinds: faults.kinds.filter(isKept), variant, ...ofClients } },
    unrestricted: scenario,
  };
}
