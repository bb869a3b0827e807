/**
 * Checks sequential consistency of registers (Lamport, 1979): some order of all operations must preserve each process's
 * order and explain every result. Real time is ignored.
 *
 * Unlike linearizability, the property is not local, so all keys are checked together. The problem is NP-complete
 * (Gibbons and Korach, 1997), and the verdict is unknown if the budget runs out.
 */
import { type Budget, BudgetSpent, Meter } from "../budget.ts";
import { NO_PROCESS } from "../formats/processes.ts";
import { HistoryError, type Operation, type PlainJson } from "../history.ts";
import { kvModel } from "../linearizability/models/register.ts";
import type { Verdict } from "../verdict.ts";
import { type Access, accessesOf } from "./accesses.ts";
import { searchInterleaving } from "./search.ts";
import { findValueViolation } from "./value-order.ts";

const CHECKER = "sequential";
const OPERATIONS_SHOWN_MAX = 9;

/**
 * Checks register operations, given in order of invocation, for sequential consistency. `checkLinearizable` is tried
 * first with half of the steps, because it is faster and linearizability implies sequential consistency. Throws
 * HistoryError if an operation has no process.
 */
export function checkSequential(
  operations: readonly Operation[],
  init: PlainJson,
  budget: Budget,
  checkLinearizable?: (budget: Budget) => Verdict,
): Verdict {
  const nameless = operations.find(({ process }) => process === NO_PROCESS);
  if (nameless !== undefined)
    throw new HistoryError(0, "a process, which sequential consistency needs", `none (operation ${nameless.id})`);
  const common = { checker: CHECKER, operations: operations.length };
  const accesses = accessesOf(operations, init);
  const violation = findValueViolation(accesses);
  if (violation !== undefined) return invalid(operations.length, violation.sentence, violation.accesses);
  const half = { ...budget, stepsMax: Math.ceil(budget.stepsMax / 2) };
  if (followsRealTime(operations) && checkLinearizable?.(half).kind === "valid") return { kind: "valid", ...common };
  const meter = new Meter(half);
  try {
    const result = searchInterleaving(accesses, meter);
    if ("order" in result)
      return { kind: "valid", ...common, details: { order: result.order.map(({ operation }) => operation.id) } };
    const sentence = `no interleaving of the processes explains every result; the search placed at most ${result.longest} operations, and then none of these could follow`;
    return invalid(operations.length, sentence, result.blocked);
  } catch (error) {
    if (!(error instanceof BudgetSpent)) throw error;
    const progress = { operationsPassed: 0, steps: meter.steps, bytes: meter.bytes, widest: 0 };
    return { kind: "unknown", ...common, reason: error.message, progress };
  }
}

/**
 * True if each process's operations are also ordered in real time. They can overlap in `jsonl-ops`, if a return and the
 * next call have the same time.
 */
function followsRealTime(operations: readonly Operation[]): boolean {
  const lastReturn = new Map<number, number>();
  for (const operation of operations) {
    if (operation.call <= (lastReturn.get(operation.process) ?? Number.NEGATIVE_INFINITY)) return false;
    if (!operation.isPending) lastReturn.set(operation.process, operation.return);
  }
  return true;
}

function invalid(operations: number, sentence: string, accesses: readonly Access[]): Verdict {
  const proof = accesses.map(({ operation }) => operation).sort((left, right) => left.id - right.id);
  const { describe } = kvModel();
  const shown = proof
    .slice(0, OPERATIONS_SHOWN_MAX)
    .map((operation) => `${describe(operation)} (operation ${operation.id}, process ${operation.process})`);
  const evidence = { property: "sequential consistency", lines: [sentence, ...shown], proof };
  return { kind: "invalid", checker: CHECKER, operations, evidence };
}
