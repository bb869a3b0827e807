/** Tracks the state of each fault of a plan during a run. */
import { assertInvariant } from "../../sim/invariant.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Where } from "../kinds/record.ts";
import type { Fault, StrikePoint, When } from "../plan.ts";
import type { TriggerPoint } from "./triggers.ts";
import type { StartFault } from "./stage.ts";

export type ExecutionState =
  /** The fault is waiting for its start time, its trigger or a matching target. */
  | "waiting"
  | "active"
  | "healed"
  /** The fault budget did not allow the fault. */
  | "refused"
  /**
   * The fault was never injected: its time or trigger did not come, or its target matched no host within the waiting
   * limit.
   */
  | "missed";

export type FaultExecution = {
  readonly index: number;
  fault: Fault;
  readonly start?: StartFault | undefined;
  readonly active: ActiveFault;
  state: ExecutionState;
  struck: StrikePoint | null;
  /** The sender of the message that fired the fault's trigger. Null if no message did. */
  sender: string | null;
  /** The connection on which the message that fired the fault's trigger arrived. */
  connection?: number | undefined;
  endUs: number;
  heal: () => void;
  /** Why the fault was not injected. Null unless its state is "refused" or "missed". */
  miss: Miss | null;
};

/** Why a fault was never injected. */
export type MissCode =
  /** The fault was scheduled after the end of the chaos phase or of the run. */
  | "after-end"
  /** The point that the fault's trigger waits for never occurred. */
  | "point-never-reached"
  /** The point that the fault's trigger waits for occurred too few times on the selected hosts. */
  | "too-few-points"
  /** The fault's target matched no host. */
  | "no-target"
  /** The fault would have exceeded the limit on damaged nodes or on nodes that are down, or its target is spared. */
  | "over-budget";

export type Miss = { readonly code: MissCode; readonly reason: string };

export function makeExecution(fault: Fault, index: number): FaultExecution {
  return {
    index,
    fault,
    active: { index, kind: fault.kind, effects: 0 },
    state: "waiting",
    struck: null,
    sender: null,
    endUs: 0,
    heal: () => {},
    miss: null,
  };
}

export function advance(execution: FaultExecution, state: Exclude<ExecutionState, "waiting">): void {
  const before = state === "healed" ? "active" : "waiting";
  assertInvariant(execution.state === before, "a fault is injected at most once, and healed only while it is active");
  execution.state = state;
}

export function injectionRecord(timeUs: number, { hosts, order, links }: Where, at: TriggerPoint | null): StrikePoint {
  return {
    timeUs,
    hosts,
    ...(order.length === 0 ? {} : { order }),
    ...(links.length === 0 ? {} : { links }),
    ...(at === null ? {} : { at }),
  };
}

export type FaultStats = { readonly [kind: string]: { readonly injected: number; readonly effective: number } };

export function statsOf(executions: readonly FaultExecution[]): FaultStats {
  const stats: Record<string, { injected: number; effective: number }> = {};
  for (const { fault, active, struck } of executions) {
    if (struck === null || fault.kind === "action") continue;
    stats[fault.kind] ??= { injected: 0, effective: 0 };
    const counts = stats[fault.kind]!; // Assigned on the previous line.
    counts.injected++;
    if (active.effects > 0) counts.effective++;
  }
  return stats;
}

/** Returns why a fault was not injected, for a fault that has no trigger or whose trigger has already fired. */
export function whyNotInjected(
  { fault: { when, atUs, step } }: FaultExecution,
  nowUs: number,
  hasStarted: boolean,
): Miss {
  if (step !== undefined) return { code: "after-end", reason: "no script reached its step" };
  if (when === undefined && (atUs ?? 0) >= nowUs)
    return { code: "after-end", reason: `it was scheduled for ${atUs} us, but fault injection ended at ${nowUs} us` };
  if (!hasStarted) return { code: "after-end", reason: "the run ended before its chaos phase" };
  return { code: "no-target", reason: "its target matched no host before fault injection ended" };
}

/**
 * Returns why a fault's trigger never fired. `reached` lists the names of the points of the trigger's type that
 * occurred. `counted` is the number of occurrences that counted towards the trigger.
 */
export function whyNotFired(execution: FaultExecution, when: When, reached: readonly string[], counted: number): Miss {
  const point = `${when.on} ${JSON.stringify(when.name)}`;
  if (!reached.includes(when.name)) {
    const others = reached.length === 0 ? "none seen" : `seen: ${listed(reached)}`;
    return { code: "point-never-reached", reason: `its trigger, ${point}, never occurred (${others})` };
  }
  const where = when.target === undefined ? "" : ` on ${when.target}`;
  const after = when.afterUs === undefined ? "" : ` after ${when.afterUs} us`;
  const before = when.beforeUs === undefined ? "" : ` before ${when.beforeUs} us`;
  const exact = execution.fault.struck?.at;
  const reason =
    exact === undefined
      ? `its trigger, ${point}${where}${after}${before}, occurred only ${counted} of ${when.count} times`
      : `occurrence ${exact.ordinal} of ${point} in boot ${exact.incarnation} of ${exact.host} was not reached`;
  return { code: "too-few-points", reason };
}

const LISTED_MAX = 12;

function listed(names: readonly string[]): string {
  const more = names.length - LISTED_MAX;
  return `${names.slice(0, LISTED_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
