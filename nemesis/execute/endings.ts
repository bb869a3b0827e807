/** Recognises the faults that follow the chaos phase. */
import type { Fault } from "../plan.ts";

/** True if the fault is injected after the final reads, as part of a cold start. No time in the plan affects it. */
export function isAfterReads({ when }: Fault): boolean {
  return when?.on === "clients" && when.name === "final-reads";
}
