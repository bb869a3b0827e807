/**
 * Builds the jobs for worker processes. A job has everything that determines its result, and a repro stores the same,
 * so every later execution is identical.
 */
import type { RunInput } from "../../run/result.ts";
import { hasSpecification, isValidated, type ValidationMode } from "../../run/specification/validation.ts";
import type { Cataloged } from "../catalog.ts";
import type { Job } from "./protocol.ts";
import { isFromCorpus, nameOf, type PlannedRun, type RunPlan } from "../runs/run-plan.ts";
import type { Repro } from "../failures/repro.ts";
import type { RunsAs } from "../shrink/batch-runner.ts";

type NewJob = Omit<Job, "id">;

/** The subset of `CampaignOptions` that affects a campaign's jobs. */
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

/** Returns the run options with which a repro was recorded, except those that are stored in its input. */
export function recordedAs(repro: Repro, { ref, scenario }: Cataloged): RunsAs {
  const isValidating = repro.isValidated === true && hasSpecification(scenario);
  return { scenario: ref, isValidating, runMsMax: repro.runMsMax };
}

/**
 * Builds the job for a planned run. `isGuided` means that results determine later runs, so the run must record the
 * states that it visits.
 */
export function plannedJobOf(run: PlannedRun, options: JobOptions, isGuided: boolean, runCount?: number): NewJob {
  const { hasMonitors = true, validation = "sampled", newPerRunMin, runMsMax = run.kept?.runMsMax } = options;
  const { scenario, ref } = run.entry;
  // Always validate a corpus entry against its specification, since it has failed before. Validate its variations only
  // if the recorded run was validated.
  const isKept = run.origin === "variation" ? run.kept.isValidated === true : isFromCorpus(run);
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

/**
 * Returns a run's input with the mode for design rules. By default they only warn in a built-in corpus entry, which
 * must still pass after a correct change. A known failure keeps the rules of its release.
 */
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
  // Use the plan's full length, which includes other shards, so that sharding does not change which runs are validated.
  const runCount = (plan.length - plan.corpusLength) / options.scenarios.length;
  return plannedJobOf(run, options, plan.rounds !== undefined, runCount);
}

/**
 * Returns a key that groups jobs which load the same code: the user's file, or the first word of a built-in scenario's
 * name (kv, kv-disk). A wrong guess only costs time.
 */
export function familyOf({ scenario }: Job): string {
  return scenario.file ?? scenario.name.replace(/-.*/, "");
}
