/** The start and end times of the first phases of a run, in simulated microseconds. */
import type { ResolvedInput } from "./result.ts";
import type { PlannedOperation } from "./scenario.ts";

/** The time before the first fault, in which the cluster forms and sessions open. */
export const SETUP_US = 600_000;

export const WORKLOAD_START_US = 250_000;

/** Returns the time at which the chaos phase ends, and with it the workload and the plan's faults. */
export function chaosEndUs(settings: ResolvedInput["settings"]): number {
  return SETUP_US + scriptUs(settings) + Number(settings["chaosUs"]);
}

/**
 * Returns the time by which a script has delayed the chaos phase, or 0. The times in the input's plan include this
 * delay.
 */
export function scriptUs(settings: ResolvedInput["settings"]): number {
  return Number(settings["scriptUs"] ?? 0);
}

/**
 * Returns the time at which the last client would finish, if no fault delayed it and each operation took `operationUs`.
 */
export function workloadEndUs(workload: readonly PlannedOperation[], operationUs: number): number {
  const busyUs = new Map<number, number>();
  for (const { process, afterUs, isConcurrent } of workload)
    if (!isConcurrent) busyUs.set(process, (busyUs.get(process) ?? 0) + afterUs + operationUs);
  return WORKLOAD_START_US + Math.max(0, ...busyUs.values());
}
