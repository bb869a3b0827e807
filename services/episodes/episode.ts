/** The types and helpers that all kinds of episodes share. */
import type { CHECKS, Finding } from "../../run/episodes/episodes.ts";
import type { Gap, GapKind } from "../gaps.ts";
import type { Executor } from "./executor.ts";
import { type Execution, messagesOf } from "./execution.ts";
import { type Candidates, type Cost, holdsIn } from "./pruning.ts";

export type CheckName = (typeof CHECKS)[number];

export type Context = {
  readonly executor: Executor;
  /** The execution of the request under test (A) without a concurrent request. */
  readonly solo: Execution;
  /** True with `--exhaustive`: no schedule is pruned, and the limits on their number do not apply. */
  readonly isExhaustive: boolean;
  /** Present if the episode starts from a state that the state search found, rather than one of the flow itself. */
  readonly searched?: { readonly isAtLimit: boolean };
  /** The scenario's `searchesStates` option. */
  readonly searchesStates: boolean;
  readonly ignore: readonly string[];
  readonly compare: readonly string[];
  /**
   * Returns true if the episode should stop early: a confirmation has reproduced its findings, a costly request has a
   * finding, or the time budget is spent.
   */
  readonly isDone: () => boolean;
  /** Counts one tested schedule for each of these checks. */
  readonly onSchedule: (...checks: readonly CheckName[]) => void;
  readonly onFinding: (
    finding: Omit<Finding, "accept" | "operation"> & { readonly check: CheckName; readonly accept?: string },
  ) => void;
  /** Reports an anomaly that fails no check. It is printed as a warning. */
  readonly onNote: (note: string) => void;
  readonly onGap: (gap: Gap) => void;
  /** Reports that the route under test does not count as tested, and why. */
  readonly onUntested: (kind: GapKind, reason: string) => void;
  /** Reports data that was left out of comparisons, as "place (reason)". */
  readonly onLeftOut: (what: string) => void;
};

export function hasCostlyBoots({ alwaysBoots, harness }: Executor): boolean {
  return alwaysBoots && harness.pace.rules.avoidsBoots;
}

/**
 * Returns why the request is costly to execute, or null if it is not. A costly request's races with itself are pruned
 * like those with other routes, and each of its episodes ends at the first finding.
 */
export function costOf({ executor, solo }: Pick<Context, "executor" | "solo">): Cost | null {
  if (hasCostlyBoots(executor)) return "boots";
  return messagesOf(solo).length > executor.harness.pace.limits.cheapMessagesMax ? "messages" : null;
}

/** Returns the `cause` of a finding in which a read fails on the half-done work of this route. */
export function halfDoneCause(route: string): string {
  return `reads in the middle of ${route}`;
}

export function candidatesOf({ executor, solo, isExhaustive }: Context): Candidates {
  return { route: executor.route, solo, holdsMax: executor.harness.pace.limits.holdsMax, isExhaustive };
}

/**
 * Returns the numbers of the messages at which the request under test can be suspended. Reports a gap if they are
 * capped.
 */
export function holdsOf(context: Context): readonly number[] {
  const { holds, gaps } = holdsIn(candidatesOf(context));
  for (const gap of gaps) context.onGap(gap);
  return holds;
}
