/**
 * Building blocks for a scenario's checks: constructors of verdicts, and functions that apply a history checker within
 * the run's budget. This file imports no model; named-checks.ts does.
 */
import type { Insight } from "../checkers/linearizability/plain/checker.ts";
import { applyChecker } from "../checkers/apply.ts";
import type { HistoryChecker } from "../checkers/checker.ts";
import { type Comparison, compare, type Mismatch } from "../checkers/differences.ts";
import { checkDurability } from "../checkers/durability.ts";
import {
  HistoryError,
  type HistoryEvent,
  type Operation,
  type PlainJson,
  pairOperations,
} from "../checkers/history.ts";
import { type Verdict, withComparison, withMismatch } from "../checkers/verdict.ts";
import type { Check, RunData } from "./scenario.ts";

/** Maximum memory, in bytes, that a history checker may use in one run. */
const BYTES_MAX = 200_000_000;

export type ModelOptions = { readonly [name: string]: PlainJson };

/** Returns the check "linearizable" for a checker from checkers/linearizability/registers.ts. */
export function linearizableAs(checker: HistoryChecker): Check {
  return { name: "linearizable", needsFinal: false, check: (run) => checkRun(run, checker, {}) };
}

export function checkRun(run: RunData, checker: HistoryChecker, options: ModelOptions): Verdict {
  const model = checker.name;
  const history = {
    format: "history-jsonl",
    events: run.history,
    operations: undefined,
    model,
    init: undefined,
  } as const;
  try {
    const budget = { stepsMax: run.stepsMax, bytesMax: BYTES_MAX };
    return applyChecker(checker, history, {
      options,
      budget,
      hints: (run.insight as Insight | undefined)?.hints ?? [],
    });
  } catch (error) {
    // The scenario's client recorded a malformed history. That says nothing about the system, so the verdict is
    // unknown.
    if (error instanceof HistoryError)
      return unknownVerdict(model, run.history.length, `the history is contradictory: ${error.message}`);
    throw error;
  }
}

/** Returns a verdict that this many operations were checked and found correct. */
export function validVerdict(checker: string, operations: number): Verdict {
  return { kind: "valid", checker, operations };
}

/**
 * Reports a violation. `lines` explain it, most important first; at most ten are shown. `proof` lists the operations
 * involved, from `pairOperations`, which the report shows as a table. `mismatch` names the objects, with their actual
 * and expected values.
 */
export function invalidVerdict(
  property: string,
  operations: number,
  lines: readonly string[],
  proof: readonly Operation[] = [],
  mismatch: Mismatch = {},
): Verdict {
  const evidence = withMismatch({ property, lines, proof }, mismatch);
  return { kind: "invalid", checker: property, operations, evidence };
}

/**
 * Builds the invalid verdict of a monitor. `sentence` describes the first violation, without the time and counts that
 * `lines` add.
 */
export function violatedVerdict(
  property: string,
  operations: number,
  sentence: string,
  lines: readonly string[],
  comparison: Comparison = compare({}),
): Verdict {
  const evidence = withComparison({ property, sentence, lines, proof: [] }, comparison);
  return { kind: "invalid", checker: property, operations, evidence };
}

/** Returns a verdict that the check could not decide. A run with such a verdict does not pass. */
export function unknownVerdict(checker: string, operations: number, reason: string): Verdict {
  return {
    kind: "unknown",
    checker,
    operations,
    reason,
    progress: { operationsPassed: 0, steps: 0, bytes: 0, widest: 0 },
  };
}

/**
 * Returns the check "durable-writes": the reads at the end of the history must find every acknowledged write, or a
 * later write of the same key. See checkers/durability.ts.
 */
export function durableWrites(): Check {
  return { name: "durable-writes", needsFinal: true, check: ({ history }) => verifyDurability(history) };
}

function verifyDurability(history: readonly HistoryEvent[]): Verdict {
  const values = new Map<string, PlainJson>();
  for (let i = history.length - 1; i >= 0 && history[i]!.f === "get"; i--) {
    const { type, key, value } = history[i]!;
    if (type === "ok" && key !== undefined && !values.has(key)) values.set(key, value);
  }
  // A run that ended before its final reads has failed for another reason, and gives no evidence about durability.
  const written = new Set(history.filter(({ f }) => f !== "get").map(({ key }) => key ?? ""));
  if ([...written].some((key) => !values.has(key))) {
    return unknownVerdict("durable-writes", history.length, "the final reads did not take place");
  }
  return checkDurability(pairOperations(history), { values });
}
