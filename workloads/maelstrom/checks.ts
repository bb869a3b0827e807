/** The checks that only Maelstrom's workloads need. */
import type { Mismatch } from "../../checkers/differences.ts";
import type { PlainJson } from "../../checkers/history.ts";
import { type Call, conclude, onCalls, same, textOf, type Violation } from "../../checkers/jepsen/support.ts";
import { type Verdict, withMismatch } from "../../checkers/verdict.ts";
import { satisfies } from "../../run/named-checks.ts";
import type { Check, RunData } from "../../run/scenario.ts";

const VALUES_SHOWN_MAX = 8;

type Finding = Violation & Mismatch;
type Finder = (calls: readonly Call[], nodeOf: (call: Call) => string, run: RunData) => readonly Finding[];

function checkOf(name: string, needsFinal: boolean, find: Finder): Check {
  const check = (run: RunData): Verdict => {
    const nodeOf = ({ invoke }: Call): string => run.nodes[(invoke.process % run.clients.length) % run.nodes.length]!;
    return onCalls(name, run.history, (calls) => {
      const violations = find(calls, nodeOf, run);
      const verdict = conclude({ checker: name, property: name, calls, violations, details: null });
      if (verdict.kind !== "invalid") return verdict;
      return { ...verdict, evidence: withMismatch(verdict.evidence, violations[0]!) };
    });
  };
  return { name, needsFinal, check };
}

const resultOf = ({ completion }: Call): PlainJson => completion!.value;
const withOutcome = (calls: readonly Call[], f: string, outcome: Call["outcome"]): Call[] =>
  calls.filter((call) => call.invoke.f === f && call.outcome === outcome);

/** Returns the last successful read of each client. In a run that finished, that is the client's final read. */
function finalReads(calls: readonly Call[], { clients }: RunData): Call[] {
  const reads = withOutcome(calls, "read", "ok");
  return [...new Map(reads.map((read) => [read.invoke.process % clients.length, read])).values()];
}

export const ECHOED: Check = checkOf("echoed", false, (calls, nodeOf) =>
  withOutcome(calls, "echo", "ok")
    .filter((call) => !same(call.invoke.value, resultOf(call)))
    .map((call) => ({
      sentence: `${nodeOf(call)} did not echo ${textOf(call.invoke.value)}.`,
      differences: [{ about: "the echo", actual: resultOf(call), expected: call.invoke.value }],
      calls: [call],
    })),
);

/**
 * Requires the final read of every node to contain all acknowledged elements. `set-full` requires that only of the very
 * last read.
 */
export const SETS_CONVERGE: Check = checkOf("converged", true, (calls, nodeOf, run) => {
  const adds = calls.filter(({ invoke, outcome }) => invoke.f !== "read" && outcome === "ok");
  const reads = new Map(finalReads(calls, run).map((read) => [nodeOf(read), read]));
  return [...reads].flatMap(([node, read]) => {
    const elements = new Set(resultOf(read) as readonly PlainJson[]);
    const missing = adds.filter(({ invoke }) => !elements.has(invoke.value));
    if (missing.length === 0) return [];
    const values = missing.slice(0, VALUES_SHOWN_MAX).map(({ invoke }) => invoke.value);
    const more = missing.length > values.length ? ` and ${missing.length - values.length} more` : "";
    const sentence = `the final read of ${node} lacks acknowledged values: ${values.join(", ")}${more}.`;
    return [{ sentence, calls: [missing[0]!, read] }];
  });
});

/**
 * Requires each final read to equal the sum of the acknowledged additions, plus any subset of the additions with
 * unknown outcomes.
 */
export const COUNTERS_CONVERGE: Check = checkOf("converged", true, (calls, nodeOf, run) => {
  const deltas = (outcome: Call["outcome"]): number[] =>
    withOutcome(calls, "add", outcome).map(({ invoke }) => Number(invoke.value));
  const certain = deltas("ok").reduce((sum, delta) => sum + delta, 0);
  const sums = new Set([certain]);
  for (const delta of deltas("info")) for (const sum of [...sums]) sums.add(sum + delta);
  const range =
    sums.size === 1
      ? ""
      : ` (those with an unknown outcome allow some sums from ${Math.min(...sums)} to ${Math.max(...sums)})`;
  return finalReads(calls, run)
    .filter((read) => !sums.has(Number(resultOf(read))))
    .map((read) => ({
      sentence: `the final read of ${nodeOf(read)} is not the sum of the additions${range}.`,
      differences: [{ about: `the counter of ${nodeOf(read)}`, actual: resultOf(read), expected: certain }],
      calls: [read],
    }));
});

/**
 * Requires that at least `share` of the operations succeed. The comparison is exact; the underlying checker counts in
 * thousandths, and only words the failure.
 */
export function availability(share: number): Check {
  const check = (run: RunData): Verdict => {
    const count = (wanted: string): number => run.history.filter(({ type }) => type === wanted).length;
    const permille = count("ok") / count("invoke") >= share ? 0 : Math.ceil(share * 1000);
    return satisfies("availability", { "ok-permille-min": permille }).check(run);
  };
  return { name: "availability", needsFinal: false, check };
}
