/**
 * Compares this engine's result with TLC's. If both explored all states, the counts and the depth must be equal. If a
 * violation ended the search, the kind of violation and the length of a safety counterexample must be equal; the counts
 * then depend on when each stopped.
 */
import type { ViolationKind } from "../index.ts";
import type { EngineReport } from "./protocol.ts";
import type { TlcResult } from "./tlc.ts";

export type Comparison = {
  /** Whether the two results agree. Null if that cannot be determined, in which case `differences` has the reason. */
  readonly agrees: boolean | null;
  readonly differences: readonly string[];
};

/** Maps this engine's kinds of violations to the coarser kinds that TLC's exit codes distinguish. */
export const TLC_KINDS: { readonly [kind in ViolationKind]: string } = {
  assumption: "assumption",
  invariant: "safety",
  step: "safety",
  initial: "safety",
  postcondition: "safety",
  deadlock: "deadlock",
  liveness: "liveness",
  evaluation: "evaluation",
};

export function compareWithTlc(report: EngineReport, tlc: TlcResult): Comparison {
  if (tlc.verdict === "unknown") return { agrees: null, differences: [`TLC gave no verdict: ${tlc.said}`] };
  const first = report.violations[0];
  const ours = first === undefined ? "held" : TLC_KINDS[first.kind];
  const theirs = tlc.violation ?? "held";
  const differences: string[] = [];
  if (ours !== theirs) differences.push(`the engine reports ${ours}, TLC reports ${theirs}`);
  else if (first === undefined) {
    for (const name of ["total", "distinct", "depth"] as const) {
      if (tlc[name] !== null && tlc[name] !== report[name])
        differences.push(`${name}: the engine has ${report[name]}, TLC has ${tlc[name]}`);
    }
    if (tlc.total === null) return { agrees: null, differences: ["TLC printed no counts"] };
  } else if (ours === "safety" && tlc.states !== null && first.states !== tlc.states) {
    differences.push(`the counterexample has ${first.states} states, TLC's has ${tlc.states}`);
  }
  return { agrees: differences.length === 0, differences };
}
