/** What the reports of stuck programs share: crash-loops.ts and endless-loops.ts. */
import type { Verdict } from "../../checkers/verdict.ts";
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import type { Control } from "../../sim/control.ts";

export type Stuck = {
  /** An unknown one counts only if nothing else fails. */
  readonly verdict: Verdict | undefined;
  /** About the programs that are stuck and do not fail the run. */
  readonly notes: readonly string[];
  /** About the programs that rightly refuse a damaged disk. That is no failure, but it may explain one. */
  readonly refusals?: readonly string[];
};

/** `kind` is what the failure has in common with others of the same cause. */
export function stuckVerdict(property: string, kind: string, lines: readonly string[]): Verdict {
  const evidence = { property, lines, proof: [], signatureLine: kind };
  return { kind: "invalid", checker: property, operations: 0, evidence };
}

/** A fault that has ended within this time is recent. */
const RECENT_US = 1_000_000;

/** Names the last fault that began by `timeUs`, but prefers a recent one on the host itself. Null if there was none. */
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
