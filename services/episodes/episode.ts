/** What all kinds of episodes share. */
import type { CHECKS, Finding } from "../../run/episodes/episodes.ts";
import type { Gap, GapKind } from "../gaps.ts";
import type { Bench } from "./bench.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { type Candidates, type Cost, holdsIn } from "./pruning.ts";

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

export function hasCostlyBoots({ alwaysBoots, lab }: Bench): boolean {
  return alwaysBoots && lab.pace.rules.avoidsBoots;
}

/** A costly request is raced with itself like with another route, and each of its episodes ends at the first finding. */
export function costOf({ bench, solo }: Pick<Context, "bench" | "solo">): Cost | null {
  if (hasCostlyBoots(bench)) return "boots";
  return messagesOf(solo).length > bench.lab.pace.limits.cheapMessagesMax ? "messages" : null;
}

/** Of reads that fail on what a route has half done. */
export function halfDoneCause(route: string): string {
  return `reads in the middle of ${route}`;
}

export function candidatesOf({ bench, solo, isExhaustive }: Context): Candidates {
  return { route: bench.route, solo, holdsMax: bench.lab.pace.limits.holdsMax, isExhaustive };
}

/** The numbers of the messages of A that can be held. */
export function holdsOf(context: Context): readonly number[] {
  const { holds, gaps } = holdsIn(candidatesOf(context));
  for (const gap of gaps) context.onGap(gap);
  return holds;
}
