/** When the first phases of a run begin and end, in true microseconds. */
import type { ResolvedInput } from "./result.ts";
import type { PlannedOperation } from "./scenario.ts";

/** Time before the first fault: the cluster forms, sessions open. */
export const SETUP_US = 600_000;

export const WORKLOAD_START_US = 250_000;

/** When the workload and the faults of the plan end, true microseconds. */
export function chaosEndUs(settings: ResolvedInput["settings"]): number {
  return SETUP_US + scriptUs(settings) + Number(settings["chaosUs"]);
}

/** By how much a script has delayed the chaos phase. The times of the input's plan include that. */
export function scriptUs(settings: ResolvedInput["settings"]): number {
  return Number(settings["scriptUs"] ?? 0);
}

/** When the last client would finish, if no fault delayed it and each operation took `operationUs`. */
export function workloadEndUs(workload: readonly PlannedOperation[], operationUs: number): number {
  const busyUs = new Map<number, number>();
  for (const { process, afterUs, isConcurrent } of workload)
    if (!isConcurrent) busyUs.set(process, (busyUs.get(process) ?? 0) + afterUs + operationUs);
  return WORKLOAD_START_US + Math.max(0, ...busyUs.values());
}
