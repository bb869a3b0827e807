/** What a worker is asked to do for one run of a campaign. */
import type { RunInput } from "../../run/result.ts";
import { hasOwnSpecification } from "../../run/specification/specification-files.ts";
import { hasSpecification, isValidated } from "../../run/specification/validation.ts";
import { behavioursOf } from "../../sim/behaviours.ts";
import type { CampaignOptions, RunningOptions } from "../campaign-options.ts";
import type { CampaignReport } from "../summary/campaign-report.ts";
import type { Cataloged } from "../catalog.ts";
import type { Job } from "./protocol.ts";
import { nameOf, type PlannedRun, type RunPlan } from "../runs/run-plan.ts";

/** `isGuided`: the results determine later runs, so the states that a run visits are needed. */
export function jobOf(run: PlannedRun, options: RunningOptions, isGuided: boolean, runCount?: number): Omit<Job, "id"> {
  const { hasMonitors = true, validation = "sampled", newPerRunMin } = options;
  const { scenario, ref } = run.entry;
  // A run from the corpus has failed before, so it gets every check.
  const isKept = run.isNeighbour === true ? run.kept?.isValidated === true : run.isCorpus;
  const isWanted = isKept && validation === "sampled" && hasSpecification(scenario);
  return {
    scenario: ref,
    input: inputOf(run, options),
    hasMonitors,
    hasStates: isGuided || newPerRunMin !== undefined,
    ...(options.countsCalls === true && { countsCalls: true }),
    isDeepChecking: false,
    isTracing: false,
    isValidating: isValidated(isWanted ? "all" : validation, scenario, nameOf(run).seed, runCount),
    ...(run.soleProperty === undefined ? {} : { soleProperty: run.soleProperty }),
  };
}

/** An entry of the corpus must hold after a correct change. Only a known failure needs the rules of its release. */
function inputOf({ input, kept, entry }: PlannedRun, { hasDesignRules }: RunningOptions): RunInput {
  if (hasDesignRules === false) return { ...input, designRules: "off" };
  const isRegression = kept !== undefined && kept.kept?.known === undefined && entry.ref.file === null;
  const isOlder = !behavioursOf(input.settings ?? {}).separatesDesignRules;
  return isRegression && isOlder ? { ...input, designRules: "current" } : input;
}

export function campaignJobOf(run: PlannedRun, options: CampaignOptions, plan: RunPlan): Omit<Job, "id"> {
  // The length includes other shards, so that sharding does not change which runs are validated.
  const runCount = (plan.length - plan.corpusLength) / options.scenarios.length;
  return jobOf(run, options, plan.rounds !== undefined, runCount);
}

/** Names the validation that was declared or requested, and that no run of the campaign had. */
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
