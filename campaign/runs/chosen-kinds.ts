/**
 * Implements `--nemesis`, which restricts the fault kinds of the plans that a campaign draws. The scenario itself stays
 * whole, as the workers load it, so a stored plan may have any kind that the scenario allows.
 */
import { addedWhere } from "../../nemesis/added.ts";
import type { FaultKind } from "../../nemesis/index.ts";
import { planKindsOf } from "../../nemesis/reach.ts";
import { type FaultVariant, policyOf } from "../../run/definition/fault-policy.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Settings } from "../../run/settings.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Cataloged } from "../catalog.ts";

/** Returns the scenario from which a campaign draws plans. It also shows which fault kinds to expect in them. */
export function forPlans({ scenario, restricted }: Cataloged): Scenario {
  return restricted ?? scenario;
}

/**
 * Restricts the scenarios' plans to these fault kinds. A scenario that supports none of them is left out with a notice,
 * and so is one whose own plan needs other kinds, because their runs would pass without any fault. Throws UsageError if
 * no scenario is left.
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
    } else kept.push({ ...entry, restricted: restrictKinds(entry.scenario, kinds) });
  }
  if (kept.length === 0 && entries.length > 0) throw new UsageError(`--nemesis: ${notices.join("\n")}`);
  return { entries: kept, notices };
}

/** Returns a copy of the scenario that allows only those of its fault kinds that are in `kinds`. */
export function restrictKinds(scenario: Scenario, kinds: readonly string[]): Scenario {
  const { kindsOfParts: _, ...faults } = scenario.faults;
  const isKept = (kind: FaultKind): boolean => kinds.includes(kind);
  const ofClients = faults.clientKinds === undefined ? {} : { clientKinds: faults.clientKinds.filter(isKept) };
  const variant = (settings: Settings): FaultVariant => ({
    ...faults.variant?.(settings),
    kinds: policyOf(faults, settings).kinds.filter(isKept),
  });
  if (faults.addedKinds) faults.addedKinds = addedWhere(faults.addedKinds, isKept);
  if (faults.hasActions) faults.hasActions = isKept("action");
  return { ...scenario, faults: { ...faults, kinds: faults.kinds.filter(isKept), variant, ...ofClients } };
}
