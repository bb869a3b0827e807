/** One fault of a plan while a run executes it. */
import { assertInvariant } from "../../sim/invariant.ts";
import type { ActiveFault } from "../../sim/kernel.ts";
import type { Where } from "../kinds/record.ts";
import type { Fault, StrikePoint, When } from "../plan.ts";
import type { TriggerPoint } from "./triggers.ts";
import type { StartFault } from "./stage.ts";

export type StrikeState =
  /** Its time, its trigger or its target has not come. */
  | "waiting"
  | "active"
  | "healed"
  /** The budget did not allow it. */
  | "refused"
  /** Its trigger never fired, or its target matched nobody within the bound. */
  | "missed";

export type Strike = {
  readonly index: number;
  fault: Fault;
  readonly start?: StartFault | undefined;
  readonly active: ActiveFault;
  state: StrikeState;
  struck: StrikePoint | null;
  /** The sender of the message that fired its trigger. */
  sender: string | null;
  /** The connection on which that message arrived. */
  connection?: number | undefined;
  endUs: number;
  heal: () => void;
  /** Why it was refused or missed. */
  miss: Miss | null;
};

/** Why a fault was never injected. */
export type MissCode =
  /** It was scheduled after the end of the chaos phase or the run. */
  | "after-end"
  /** The point in its trigger never occurred. */
  | "point-never-reached"
  /** The point in its trigger occurred too few times on the selected hosts. */
  | "too-few-points"
  /** Its target matched no host. */
  | "no-target"
  /** It would have exceeded the limit on damaged nodes, or on nodes that are down, or its target is spared. */
  | "over-budget";

export type Miss = { readonly code: MissCode; readonly reason: string };

export function makeStrike(fault: Fault, index: number): Strike {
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

export function advance(strike: Strike, state: Exclude<StrikeState, "waiting">): void {
  const before = state === "healed" ? "active" : "waiting";
  assertInvariant(strike.state === before, "a fault is injected at most once, and healed only while it is active");
  strike.state = state;
}

export function struckAt(timeUs: number, { hosts, order, links }: Where, at: TriggerPoint | null): StrikePoint {
  return {
    timeUs,
    hosts,
    ...(order.length === 0 ? {} : { order }),
    ...(links.length === 0 ? {} : { links }),
    ...(at === null ? {} : { at }),
  };
}

export type FaultStats = { readonly [kind: string]: { readonly injected: number; readonly effective: number } };

export function statsOf(strikes: readonly Strike[]): FaultStats {
  const stats: Record<string, { injected: number; effective: number }> = {};
  for (const { fault, active, struck } of strikes) {
    if (struck === null || fault.kind === "action") continue;
    stats[fault.kind] ??= { injected: 0, effective: 0 };
    const counts = stats[fault.kind]!; // set in the line before
    counts.injected++;
    if (active.effects > 0) counts.effective++;
  }
  return stats;
}

/** For a fault that waits for no trigger. */
export function whyNotInjected({ fault: { when, atUs, step } }: Strike, nowUs: number, hasStarted: boolean): Miss {
  if (step !== undefined) return { code: "after-end", reason: "no script reached its step" };
  if (when === undefined && (atUs ?? 0) >= nowUs)
    return { code: "after-end", reason: `it was scheduled for ${atUs} us, but fault injection ended at ${nowUs} us` };
  if (!hasStarted) return { code: "after-end", reason: "the run ended before its chaos phase" };
  return { code: "no-target", reason: "its target matched no host before fault injection ended" };
}

/** `reached` are the points of the trigger's sort that occurred, and `counted` how many counted for it. */
export function whyNotFired(strike: Strike, when: When, reached: readonly string[], counted: number): Miss {
  const point = `${when.on} ${JSON.stringify(when.name)}`;
  if (!reached.includes(when.name)) {
    const others = reached.length === 0 ? "none seen" : `seen: ${listed(reached)}`;
    return { code: "point-never-reached", reason: `its trigger, ${point}, never occurred (${others})` };
  }
  const where = when.target === undefined ? "" : ` on ${when.target}`;
  const after = when.afterUs === undefined ? "" : ` after ${when.afterUs} us`;
  const before = when.beforeUs === undefined ? "" : ` before ${when.beforeUs} us`;
  const exact = strike.fault.struck?.at;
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
