/** Chooses the options of the worker pool that executes a campaign's planned runs. */
import { isLongLived, LONG_MS_MIN } from "../../runtime/processes/spawn.ts";
import type { ConductedOptions } from "../campaign-options.ts";
import type { Runners } from "./executor.ts";
import { HardRuns } from "./hard-runs.ts";

export function seedRunners(
  options: ConductedOptions,
  runs: { readonly planned: number; readonly done: number },
): Runners {
  const { workers, scenarios, timeLimitMs, measurement, change, failuresMax, newPerRunMin } = options;
  const load = { runs: runs.planned - runs.done, scenarios: scenarios.length, runners: workers, timeLimitMs };
  // A campaign that stops at a failure may be short despite a long plan, so begin with workers that start quickly.
  const earlyMs = failuresMax === undefined ? 0 : LONG_MS_MIN;
  const tuning = isLongLived(load) && { isLongLived: true, earlyMs };
  // If the campaign may stop early, each worker gets one run at a time, so that few runs finish after the stop.
  const mayStop = [failuresMax, timeLimitMs, newPerRunMin].some((limit) => limit !== undefined);
  return {
    workers,
    ...tuning,
    ...(mayStop && { sentMax: 1, hardRuns: new HardRuns() }),
    measurement,
    change,
    use: "seeds",
  };
}
