/** Helpers for the Jepsen-style checkers: pairs events into calls, and turns violations into a verdict. */
import { BudgetSpent } from "../budget.ts";
import { type HistoryEvent, HistoryError, type Operation, type PlainJson, show } from "../history.ts";
import { numberOf } from "../marked-values.ts";
import type { NamedChecker } from "../named-checker.ts";
import { isQuery } from "../results.ts";
import { canonicalText } from "../values.ts";
import { namedLoss, violatingOperation, thin, type Verdict } from "../verdict.ts";

export type Outcome = "ok" | "fail" | "info";

export type Call = {
  readonly id: number;
  readonly invoke: HistoryEvent;
  /** The event that completed the call, or undefined if it never completed. */
  completion: HistoryEvent | undefined;
  outcome: Outcome;
};

/**
 * Pairs invocations with completions. Throws HistoryError if indexes do not increase, a process invokes twice, or a
 * completion has no invocation. A completion without a process (a negative number) completes the oldest matching open
 * call.
 */
export function pairCalls(history: readonly HistoryEvent[]): Call[] {
  const calls: Call[] = [];
  const open = new Map<number, Call[]>();
  let last = Number.NEGATIVE_INFINITY;
  for (const event of history) {
    if (!(event.index > last)) throw new HistoryError(0, `an index above ${last}`, `${event.index}`);
    last = event.index;
    const pending = open.get(event.process) ?? [];
    if (event.type === "invoke") {
      if (event.process >= 0 && pending.length > 0) {
        throw new HistoryError(0, "the completion of the previous operation", `a second invoke (entry ${event.index})`);
      }
      const call: Call = { id: calls.length, invoke: event, completion: undefined, outcome: "info" };
      calls.push(call);
      open.set(event.process, [...pending, call]);
      continue;
    }
    const call =
      pending.find((candidate) => fits(candidate, event)) ?? pending.find(({ invoke }) => invoke.f === event.f);
    if (call === undefined) {
      throw new HistoryError(0, `an invocation of ${show(event.f)}`, `its ${event.type} alone (entry ${event.index})`);
    }
    call.completion = event;
    call.outcome = event.type;
    open.set(
      event.process,
      pending.filter((other) => other !== call),
    );
  }
  return calls;
}

function fits({ invoke }: Call, completion: HistoryEvent): boolean {
  return invoke.f === completion.f && (invoke.value === null || same(invoke.value, completion.value));
}

/** True if two JSON values are structurally equal. */
export function same(left: PlainJson, right: PlainJson): boolean {
  return left === right || textOf(left) === textOf(right);
}

/** Returns the canonical text of a value, for use as a key in a Map or Set. */
export function textOf(value: PlainJson): string {
  return canonicalText(value);
}

/**
 * Returns the completion's value, or the invocation's if that is null or missing. For a read whose value only repeats
 * its argument, returns the completion's `result`.
 */
export function valueOfCall({ invoke, completion }: Call): PlainJson {
  const value = completion?.value ?? invoke.value;
  const result = completion?.result;
  return result !== undefined && isQuery(invoke.f) && same(value, invoke.value) ? result : value;
}

export function operationOfCall(call: Call): Operation {
  const done = call.outcome === "ok" ? call.completion : undefined;
  return {
    id: call.id,
    process: call.invoke.process,
    f: call.invoke.f,
    key: call.invoke.key,
    input: call.invoke.value,
    output: done === undefined ? null : (done.result ?? done.value),
    isPending: done === undefined,
    call: call.invoke.index,
    return: done?.index ?? Number.POSITIVE_INFINITY,
    callUs: call.invoke.timeUs,
    returnUs: done?.timeUs ?? -1,
  };
}

export type Violation = {
  readonly sentence: string;
  /**
   * A short, fixed description of the anomaly, by which campaigns group failures. Users store it, so do not reword it.
   */
  readonly kind?: string;
  /** The calls that demonstrate the violation. */
  readonly calls: readonly Call[];
  /** If the violation is a lost element: that element, which the first of `calls` wrote. */
  readonly lost?: PlainJson;
};

export type Conclusion = {
  readonly checker: string;
  readonly property: string;
  readonly calls: readonly Call[];
  /**
   * The violations found. If there are none, the verdict is `valid`, or `unknown` if the field `unknown` gives a
   * reason.
   */
  readonly violations: readonly Violation[];
  readonly unknown?: string | undefined;
  readonly details: PlainJson;
};

const LINES_MAX = 10;
const PROOF_MAX = 32;

export function conclude({ checker, property, calls, violations, unknown, details }: Conclusion): Verdict {
  const operations = calls.length;
  if (violations.length > 0) {
    const proof = new Map<number, Operation>();
    for (const violation of violations.slice(0, LINES_MAX)) {
      for (const call of violation.calls) if (proof.size < PROOF_MAX) proof.set(call.id, operationOfCall(call));
    }
    const shown = violations.length > LINES_MAX ? LINES_MAX - 1 : LINES_MAX;
    const lines = violations.slice(0, shown).map((violation) => violation.sentence);
    if (violations.length > shown) lines.push(`... and ${violations.length - shown} more.`);
    const inOrder = [...proof.values()].sort((left, right) => left.id - right.id);
    const kinds = [...new Set(violations.flatMap(({ kind }) => kind ?? []))];
    const named = violations.every(({ kind }) => kind !== undefined) && { kinds };
    const { lost, calls: own } = violations[0]!;
    const entries = own.map(({ invoke }) => invoke.index);
    const loss = lost !== undefined && { named: namedLoss(lost, own[0]?.invoke.key, entries) };
    // The proof has the calls of several violations, but the first line describes only the first violation.
    const blamed = violatingOperation({ property, lines, ...loss, proof: own.map(operationOfCall) });
    const evidence = {
      property,
      lines,
      ...named,
      ...loss,
      ...(blamed && { entry: blamed.return }),
      proof: inOrder,
      details,
    };
    return { kind: "invalid", checker, operations, evidence };
  }
  if (unknown !== undefined) return thin(unknownOf(checker, operations, unknown));
  return { kind: "valid", checker, operations, details };
}

export function unknownOf(checker: string, operations: number, reason: string): Verdict {
  const progress = { operationsPassed: operations, steps: 0, bytes: 0, widest: 0 };
  return { kind: "unknown", checker, operations, reason, progress };
}

/**
 * Pairs a history's events into calls, and runs a check on them. The verdict is `unknown` if the history is malformed,
 * no call has a definite outcome, or the budget runs out.
 */
export function onCalls(
  checker: string,
  history: readonly HistoryEvent[],
  run: (calls: readonly Call[]) => Verdict,
): Verdict {
  try {
    const calls = pairCalls(history);
    const hasAnswer = calls.some((call) => call.outcome !== "info");
    if (!hasAnswer) return thin(unknownOf(checker, calls.length, "no operation completed"));
    return run(calls);
  } catch (error) {
    if (error instanceof HistoryError) return unknownOf(checker, 0, `the history is malformed: ${error.message}`);
    if (error instanceof BudgetSpent) return unknownOf(checker, 0, error.message);
    throw error;
  }
}

/** Returns the list that a read returned. Throws HistoryError if its value is not a list. */
export function listRead(call: Call): readonly PlainJson[] {
  const value = valueOfCall(call);
  if (Array.isArray(value)) return value as readonly PlainJson[];
  throw new HistoryError(0, `a list from ${show(call.invoke.f)} (entry ${call.completion?.index})`, show(value));
}

/**
 * Returns `value`, an argument or result of the call, as a number. Throws HistoryError if it is not a finite number.
 */
export function numberIn(call: Call, value: PlainJson): number {
  const number = numberOf(value);
  if (number !== undefined && Number.isFinite(number)) return number;
  throw new HistoryError(0, `a number in ${show(call.invoke.f)} (entry ${call.invoke.index})`, show(value));
}

/**
 * Returns the sum of two numbers. Throws HistoryError if either, or the sum, reaches a magnitude of 2^53, where
 * rounding could hide a violation.
 */
export function exactSum(left: number, right: number): number {
  const sum = left + right;
  const largest = Math.max(Math.abs(left), Math.abs(right), Math.abs(sum));
  if (largest > Number.MAX_SAFE_INTEGER) throw new HistoryError(0, "amounts and sums below 2^53", `about ${largest}`);
  return sum;
}

/**
 * Wraps a checker so that `valid` becomes `unknown` if no read completed but an unrecognized function did, which may be
 * the read under another name. A history of writes alone stays valid, as in Jepsen.
 */
export function needingReads(checker: NamedChecker, reads: readonly string[], writes: readonly string[]): NamedChecker {
  return {
    ...checker,
    check(history, options, budget) {
      const verdict = checker.check(history, options, budget);
      const others = history.filter(({ type, f }) => type === "ok" && !writes.includes(f));
      if (verdict.kind !== "valid" || others.length === 0 || others.some(({ f }) => reads.includes(f))) return verdict;
      const reason = `no ${reads.join(" or ")} completed, and ${show(others[0]!.f)} is not a function of this model`;
      return unknownOf(checker.name, verdict.operations, reason);
    },
  };
}

/** Returns the name of a call for messages, such as "the read of entry 12". */
export function nameCall(call: Call): string {
  return `the ${call.invoke.f} of entry ${call.completion?.index ?? call.invoke.index}`;
}
