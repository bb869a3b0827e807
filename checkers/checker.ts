/**
 * What a named checker is: `seedbed check --model <name>`, and the same from a program.
 */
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
  /** If the search for a linearization spends the budget, these orders and two usual ones get a second budget. */
  readonly hints?: readonly Hint[];
};

export type HistoryChecker = {
  /** The value of --model. */
  readonly name: string;
  /** One line for `seedbed list`. */
  readonly summary: string;
  /** A description of each option, by name. */
  readonly options: Readonly<Record<string, string>>;
  /** Options whose command-line text is parsed as JSON. */
  readonly jsonOptions?: readonly string[];
  /** True if the model can check a history in which every operation failed. */
  readonly judgesFailures?: boolean;
  /** Throws HistoryError if the history does not fit this model. */
  check(history: RecordedHistory, options: CheckOptions): Verdict;
};

/** Operations of a history, paired from its events where the format has events. Throws HistoryError. */
export function operationsOf(history: RecordedHistory): readonly Operation[] {
  return history.operations ?? pairOperations(history.events);
}

/** An unknown model, option or format, or a model that cannot be detected from the file. */
export class CheckUsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "CheckUsageError";
  }
}
