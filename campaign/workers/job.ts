/** Builds jobs. A job has all that decides its result, and a repro stores that, so every later execution is alike. */
import type { RunInput } from "../../run/result.ts";
import { hasSpecification, isValidated, type ValidationMode } from "../../run/specification/validation.ts";
import type { Cataloged } from "../catalog.ts";
import type { Job } from "./protocol.ts";
import { nameOf, type PlannedRun, type RunPlan } from "../runs/run-plan.ts";
import type { Repro } from "../failures/repro.ts";
import type { RunsAs } from "../shrink/laboratory.ts";

type NewJob = Omit<Job, "id">;

/** The options of a campaign that reach its jobs. See `CampaignOptions`. */
type JobOptions = {
  readonly runMsMax?: number;
  readonly hasMonitors?: boolean;
  readonly hasDesignRules?: boolean | undefined;
  readonly countsCalls?: boolean;
  readonly newPerRunMin?: number;
  readonly validation?: ValidationMode;
};

export function jobOf(as: Pick<Job, "scenario"> & Partial<NewJob>, input: RunInput): NewJob {
  return { hasMonitors: input.hasMonitors ?? true, isDeepChecking: false, isTracing: false, ...as, input };
}

/** How the run of a repro was executed, apart from the switches in its input. */
export function recordedAs(repro: Repro, { ref, scenario }: Cataloged): RunsAs {
  const isValidating = repro.isValidated === true && hasSpecification(scenario);
  return { scenario: ref, isValidating, runMsMax: repro.runMsMax };
}

/** `isGuided`: the results determine later runs, so the states that a run visits are needed. */
export function plannedJobOf(run: PlannedRun, options: JobOptions, isGuided: boolean, runCount?: number): NewJob {
  const { hasMonitors = true, validation = "sampled", newPerRunMin, runMsMax = run.kept?.runMsMax } = options;
  const { scenario, ref } = run.entry;
  // A run from the corpus has failed before, so it gets every check.
  const isKept = run.isNeighbour === true ? run.kept?.isValidated === true : run.isCorpus;
  const isWanted = isKept && validation === "sampled" && hasSpecification(scenario);
  const as = {
    scenario: ref,
    runMsMax,
    ...(run.origin === "baseline" && { isDrawn: true }),
    hasStates: isGuided || newPerRunMin !== undefined,
    ...(options.countsCalls === true && { countsCalls: true }),
    isValidating: isValidated(isWanted ? "all" : validation, scenario, nameOf(run).seed, runCount),
    ...(run.soleProperty === undefined ? {} : { soleProperty: run.soleProperty }),
  };
  return jobOf(as, { ...inputOf(run, options), ...(!hasMonitors && { hasMonitors }) });
}

/** An entry of the corpus must hold after a correct change. Only a known failure needs the rules of its release. */
function inputOf({ input, kept, entry }: PlannedRun, { hasDesignRules }: JobOptions): RunInput {
  if (hasDesignRules === false) return { ...input, designRules: "off" };
  if (kept?.kept?.known !== undefined) return input;
  if (hasDesignRules === true) return { ...input, designRules: "current" };
  return kept !== undefined && entry.ref.file === null ? { ...input, designRules: "warn" } : input;
}

export function campaignJobOf(
  run: PlannedRun,
  options: JobOptions & { readonly scenarios: readonly Cataloged[] },
  plan: RunPlan,
): NewJob {
  // The length includes other shards, so that sharding does not change which runs are validated.
  const runCount = (plan.length - plan.corpusLength) / options.scenarios.length;
  return plannedJobOf(run, options, plan.rounds !== undefined, runCount);
}

/**
 * Scenarios of one system share the first word of their names (kv, kv-disk). A wrong guess costs time and nothing else.
 */
export function familyOf({ scenario }: Job): string {
  return scenario.file ?? scenario.name.replace(/-.*/, "");
}
