/** What all kinds of episodes share. */
import type { CHECKS, Finding } from "../../run/episodes.ts";
import type { Gap, GapKind } from "../gaps.ts";
import type { Bench } from "./bench.ts";
import { type Execution, messagesOf } from "./execution.ts";

export type CheckName = (typeof CHECKS)[number];

export type Context = {
  readonly bench: Bench;
  /** A alone. */
  readonly solo: Execution;
  /** No schedule is skipped, and none is beyond a limit. */
  readonly isExhaustive: boolean;
  /** Present if the search has found this state. */
  readonly searched?: { readonly isAtLimit: boolean };
  /** As in the scenario. */
  readonly searchesStates: boolean;
  readonly ignore: readonly string[];
  readonly compare: readonly string[];
  /** True once a confirmation has what it looks for. */
  readonly isDone: () => boolean;
  /** Counts one schedule for these checks. */
  readonly onSchedule: (...checks: readonly CheckName[]) => void;
  readonly onFinding: (
    finding: Omit<Finding, "accept" | "operation"> & { readonly check: CheckName; readonly accept?: string },
  ) => void;
  /** An anomaly that fails no check. It is printed as a warning. */
  readonly onNote: (note: string) => void;
  readonly onGap: (gap: Gap) => void;
  /** Why the route of A does not count as tested. */
  readonly onUntested: (kind: GapKind, reason: string) => void;
  /** Data that comparisons leave out, as "place (reason)". */
  readonly onLeftOut: (what: string) => void;
};

const HOLDS_MAX = 60;
const CHEAP_MESSAGES_MAX = 12;

/** In real time, such a request is raced with itself like with another route, and an episode ends at its first finding. */
export function isCostly({ bench, solo }: Pick<Context, "bench" | "solo">): boolean {
  return bench.lab.pace !== undefined && (bench.alwaysBoots || messagesOf(solo).length > CHEAP_MESSAGES_MAX);
}

/** Of reads that fail on what a route has half done. */
export function halfDoneCause(route: string): string {
  return `reads in the middle of ${route}`;
}

/** The numbers of the messages of A that can be held. */
export function holdsOf({ bench, solo, onGap, isExhaustive }: Context): number[] {
  const holds = messagesOf(solo).flatMap(({ embedded }, i) => (embedded?.isSynchronous ? [] : [i]));
  // Real time has a budget instead.
  if (isExhaustive || bench.lab.pace) return holds;
  const count = holds.length;
  if (count > HOLDS_MAX)
    onGap({
      subject: bench.route,
      kind: "budget",
      reason: `it sends ${count} messages, and was suspended only at the first ${HOLDS_MAX}`,
    });
  return holds.slice(0, HOLDS_MAX);
}
