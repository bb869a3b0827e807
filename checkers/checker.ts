/** The interface of the history checkers, which `seedbed check --model <name>` and `checkHistory` select by name. */
import type { Budget } from "./budget.ts";
import type { RecordedHistory } from "./formats/read-history.ts";
import { type Operation, pairOperations, type PlainJson } from "./history.ts";
import type { Hint } from "./linearizability/guided.ts";
import type { Verdict } from "./verdict.ts";

export type CheckOptions = {
  /** Option values by name. Numbers, words and booleans may also be given as command-line text. */
  readonly options: Readonly<Record<string, PlainJson>>;
  readonly budget: Budget;
  /** Whether to minimize the evidence of an invalid history. Default: true; false is faster. */
  readonly isShrinking: boolean;
  /**
   * Candidate orders of the operations. If the search for a linearization exhausts the budget, the checker tries these
   * orders and two built-in ones, with a second budget.
   */
  readonly hints?: readonly Hint[];
  /** Receives the longest valid order of a history that is not linearizable. Finding it may take another search. */
  readonly onLongestOrder?: (order: LongestOrder) => void;
};

/** The longest order of one key's operations that respects both real time and the model. */
export type LongestOrder = {
  readonly operations: readonly Operation[];
  /** Describes the model's state after this many of the operations. */
  readonly stateAfter: (count: number) => string;
  /** The operation that must come next, but cannot. */
  readonly failing: Operation;
  /** False if the search ran out of its budget, so that a longer order may exist. */
  readonly isProven: boolean;
};

export type HistoryChecker = {
  /** The name that selects this checker, as in `seedbed check --model <name>`. */
  readonly name: string;
  /** A one-line description, which `seedbed list` prints. */
  readonly summary: string;
  /** A description of each option, by name. */
  readonly options: Readonly<Record<string, string>>;
  /** Options whose command-line text is parsed as JSON. */
  readonly jsonOptions?: readonly string[];
  /** True if the model can check a history in which every operation failed. */
  readonly judgesFailures?: boolean;
  /** Returns the verdict for a history. Throws HistoryError if the history does not fit this model. */
  check(history: RecordedHistory, options: CheckOptions): Verdict;
};

/**
 * Returns the operations of a history. If the format records events, pairs invocations with completions, and throws
 * HistoryError if they do not match.
 */
export function operationsOf(history: RecordedHistory): readonly Operation[] {
  return history.operations ?? pairOperations(history.events);
}

/** Thrown for an unknown model, option or format, or if the model cannot be detected from the file. */
export class CheckUsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "CheckUsageError";
  }
}
