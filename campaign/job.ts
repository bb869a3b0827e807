/** What a worker is asked to do for one run of a campaign. */
import { hasSpecification, isValidated } from "../run/validation.ts";
import type { RunningOptions } from "./campaign-options.ts";
import type { Job } from "./protocol.ts";
import { nameOf, type PlannedRun } from "./run-plan.ts";

/** `isGuided`: the results determine later runs, so the states that a run visits are needed. */
export function jobOf(run: PlannedRun, options: RunningOptions, isGuided: boolean): Omit<Job, "id"> {
  const { hasMonitors = true, validation = "sampled", newPerRunMin } = options;
  const { scenario, ref } = run.entry;
  // A run from the corpus has failed before, so it gets every check.
  const isWanted = run.isCorpus && validation === "sampled" && hasSpecification(scenario);
  return {
    scenario: ref,
    input: run.input,
    hasMonitors,
    hasStates: isGuided || newPerRunMin !== undefined,
    isDeepChecking: false,
    isTracing: false,
    isValidating: isValidated(isWanted ? "all" : validation, scenario, nameOf(run).seed),
    ...(run.soleProperty === undefined ? {} : { soleProperty: run.soleProperty }),
  };
}
