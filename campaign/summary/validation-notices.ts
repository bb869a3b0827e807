/** What a campaign reports if its runs were not validated against a specification. */
import { hasOwnSpecification } from "../../run/specification/specification-files.ts";
import { hasSpecification } from "../../run/specification/validation.ts";
import type { RunningOptions } from "../campaign-options.ts";
import type { Cataloged } from "../catalog.ts";
import type { CampaignReport } from "./campaign-report.ts";

/** Returns a notice for each validation against a specification that was declared or requested, but that no run had. */
export function validationNotices(
  { validation = "sampled", scenarios }: RunningOptions & { readonly scenarios: readonly Cataloged[] },
  report: CampaignReport,
): string[] {
  if (validation === "all" && !scenarios.some(({ scenario }) => hasSpecification(scenario)))
    return ["--validate all had no effect: no scenario of this campaign has a specification."];
  if (validation !== "sampled") return [];
  return report.scenarios
    .filter(({ held, specification }) => held > 0 && specification === undefined)
    .filter(({ name }) => scenarios.some(({ scenario }) => scenario.name === name && hasOwnSpecification(scenario)))
    .map(({ name }) => `${name}: no run was sampled for validation against its specification. Add --validate all.`);
}
