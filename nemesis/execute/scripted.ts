/** Plans of runs that have a script. */
import type { Fault, Plan } from "../plan.ts";
import type { Strike } from "./strike.ts";

/** A script would inject a fault again that is only removed, so a dummy takes its place. */
export function planWithout(plan: Plan, isRemoved: (fault: Fault, index: number) => boolean = () => true): Plan {
  const rest = (fault: Fault): Fault[] => (fault.step === undefined ? [] : [{ ...fault, isDummy: true }]);
  return { ...plan, faults: plan.faults.flatMap((fault, i) => (isRemoved(fault, i) ? rest(fault) : fault)) };
}

/** Such a hold has no place: the script's filter chooses its messages. */
export function isHoldOfScript(fault: Fault | undefined): boolean {
  return fault?.kind === "hold" && fault.step !== undefined && !(fault.hosts ?? fault.groups ?? fault.links);
}

/** Generated faults follow a script, whose length differs from run to run. */
export function delayed(fault: Fault, byUs: number): Fault {
  const { atUs = 0, when, struck } = fault;
  const moved = (timeUs: number): number => Math.max(0, timeUs + byUs);
  const before = when?.beforeUs !== undefined && { beforeUs: Math.max(1, moved(when.beforeUs)) };
  const time = when ? { when: { ...when, afterUs: moved(when.afterUs ?? 0), ...before } } : { atUs: moved(atUs) };
  return { ...fault, ...time, ...(struck && { struck: { ...struck, timeUs: moved(struck.timeUs) } }) };
}

/** The fault as a resolved plan has it. */
export function recorded({ fault, struck, state, endUs }: Strike, nowUs: number): Fault {
  if (struck === null) return fault;
  if (fault.step === undefined) return { ...fault, struck };
  return { ...fault, struck, forUs: Math.max(1, (state === "active" ? nowUs : endUs) - struck.timeUs) };
}
