/** Helpers for the plans of runs in which a script injects faults. */
import type { Fault, Plan } from "../plan.ts";
import type { FaultExecution } from "./fault-execution.ts";

/**
 * Returns the plan without the faults that `isRemoved` selects. A script's fault becomes a dummy instead, because the
 * script would inject it again if it were missing from the plan.
 */
export function planWithout(plan: Plan, isRemoved: (fault: Fault, index: number) => boolean = () => true): Plan {
  const rest = (fault: Fault): Fault[] => (fault.step === undefined ? [] : [{ ...fault, isDummy: true }]);
  return { ...plan, faults: plan.faults.flatMap((fault, i) => (isRemoved(fault, i) ? rest(fault) : fault)) };
}

/**
 * True if the fault is a script's `hold` that names no hosts, groups or links. The script's filter then selects the
 * messages to hold.
 */
export function isHoldOfScript(fault: Fault | undefined): boolean {
  return fault?.kind === "hold" && fault.step !== undefined && !(fault.hosts ?? fault.groups ?? fault.links);
}

/**
 * Returns the fault with all its times shifted by `byUs`. Generated faults start after a script ends, and the script's
 * duration differs between runs.
 */
export function delayed(fault: Fault, byUs: number): Fault {
  const { atUs = 0, when, struck } = fault;
  const moved = (timeUs: number): number => Math.max(0, timeUs + byUs);
  const before = when?.beforeUs !== undefined && { beforeUs: Math.max(1, moved(when.beforeUs)) };
  const time = when ? { when: { ...when, afterUs: moved(when.afterUs ?? 0), ...before } } : { atUs: moved(atUs) };
  return { ...fault, ...time, ...(struck && { struck: { ...struck, timeUs: moved(struck.timeUs) } }) };
}

/**
 * Returns the fault as it appears in the resolved plan: with where and when it was injected, and for a script's fault,
 * with its actual duration.
 */
export function recorded({ fault, struck, state, endUs }: FaultExecution, nowUs: number): Fault {
  if (struck === null) return fault;
  if (fault.step === undefined) return { ...fault, struck };
  return { ...fault, struck, forUs: Math.max(1, (state === "active" ? nowUs : endUs) - struck.timeUs) };
}
