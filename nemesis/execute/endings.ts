/** Recognises the faults of cold starts, which are injected after the chaos phase and the final reads. */
import type { Fault } from "../plan.ts";

/** True if the fault is part of a cold start. Such a fault is triggered by the final reads, and not by a time. */
export function isAfterReads({ when }: Fault): boolean {
  return when?.on === "clients" && when.name === "final-reads";
}
