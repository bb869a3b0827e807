/** Chooses the kind of processes for the planned runs of a campaign. */
import { earlyRunsOf, isLongLived } from "../../runtime/spawn.ts";
import type { ConductedOptions } from "../campaign-options.ts";
import type { Runners } from "./executor.ts";

export function seedRunners(
  options: ConductedOptions,
  runs: { readonly planned: number; readonly done: number },
): Runners {
  const { workers, scenarios, timeLimitMs, measurement, failuresMax, newPerRunMin } = options;
  const load = { runs: runs.planned - runs.done, scenarios: scenarios.length, runners: workers, timeLimitMs };
  const earlyRuns = failuresMax === undefined ? 0 : Math.max(0, earlyRunsOf(load) - runs.done);
  const tuning = isLongLived({ ...load, runs: load.runs - earlyRuns }) && { isLongLived: true, earlyRuns };
  // A worker gets one run at a time, so that little is run after the campaign should have stopped.
  const mayStop = [failuresMax, timeLimitMs, newPerRunMin].some((limit) => limit !== undefined);
  return { workers, ...tuning, ...(mayStop && { sentMax: 1 }), measurement, use: "seeds" };
}
