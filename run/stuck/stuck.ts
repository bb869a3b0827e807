/** Types and helpers that crash-loops.ts and endless-loops.ts share to report stuck programs. */
import type { Verdict } from "../../checkers/verdict.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { Control } from "../../sim/control.ts";

export type Stuck = {
  /**
   * The verdict on stuck programs, or undefined if there is nothing to report. An unknown verdict counts only if no
   * other property fails.
   */
  readonly verdict: Verdict | undefined;
  /** Notes on the programs that are stuck but do not fail the run. */
  readonly notes: readonly string[];
  /**
   * Notes on the programs that rightly refuse to start on a damaged disk. That is not a failure, but it may explain
   * one.
   */
  readonly refusals?: readonly string[];
};

/**
 * Builds an invalid verdict for a stuck program. `kind` is the signature by which failures with the same cause are
 * grouped.
 */
export function stuckVerdict(property: string, kind: string, lines: readonly string[]): Verdict {
  const evidence = { property, lines, proof: [], signatureLine: kind };
  return { kind: "invalid", checker: property, operations: 0, evidence };
}

/** A fault that ended at most this long before a problem is preferred as its cause, if it hit the same host. */
const RECENT_US = 1_000_000;

/**
 * Describes the last fault that began by `timeUs`, but prefers a recent fault on the host itself. Returns null if there
 * was none.
 */
export function faultBefore(control: Control, host: string, timeUs: number): string | null {
  const before = injectedFaults(control).filter(({ startUs }) => startUs <= timeUs);
  const own = before.findLast(({ hosts, endUs }) => hosts.includes(host) && endUs >= timeUs - RECENT_US);
  const fault = own ?? before.at(-1);
  if (fault === undefined) return null;
  const { kind, hosts, startUs } = fault;
  const what =
    hosts.join() === host ? `its ${kind}` : `the ${kind}${hosts.length > 0 ? ` of ${hosts.join(", ")}` : ""}`;
  return `${what} at ${milliseconds(startUs)}`;
}

export function milliseconds(timeUs: number): string {
  return `${Math.round(timeUs / 100) / 10} ms`;
}
