/**
 * Records the timing and result of each operation of a run. The history shows neither an operation's phase, nor whether
 * it threw.
 */
import type { GivenOutcome, PlannedOperation } from "../scenario.ts";

export type CallRecord = {
  readonly operation: PlannedOperation;
  /** True for an operation of the planned workload; false for one that tests liveness or reads the final state. */
  readonly isOfWorkload: boolean;
  readonly startUs: number;
  endUs: number;
  /** The user's function that the operation called, such as "put()", if `noteFunction` has recorded one. */
  called?: string | undefined;
  isOk?: boolean;
  hasResult?: boolean;
  isThrown?: boolean;
  error?: string;
};

/**
 * The error text of an operation that is blocked and is allowed to be. A liveness or final operation with this error is
 * not retried.
 */
export const WAITS = "no result yet, which mayWait allows";

/** Matches the text of an exception that a client caught and returned as its error, such as "TypeError: …". */
const CAUGHT = /^\w*Error\b/;

const functions: WeakMap<PlannedOperation, string> = new WeakMap();

/**
 * Records which of the user's functions an operation chose to call. Each function gets its own row in the counts of
 * what was tested, so that the successes of one cannot hide the failures of another.
 */
export function noteFunction(operation: PlannedOperation, name: string): void {
  functions.set(operation, `${name}()`);
}

/** Stores an operation's outcome and end time in its record. It is called again if a reply arrives after a timeout. */
export function settle(record: CallRecord, outcome: GivenOutcome, nowUs: number): void {
  record.called ??= functions.get(record.operation);
  functions.delete(record.operation);
  record.endUs = nowUs;
  record.isOk = outcome.type === "ok";
  if (outcome.type === "ok") {
    const { value = record.operation.value, result } = outcome;
    record.hasResult = result !== undefined || value !== record.operation.value;
  } else if (!record.isThrown) {
    record.error = outcome.error ?? outcome.type;
    record.isThrown = ("isThrown" in outcome && outcome.isThrown) || CAUGHT.test(record.error);
  }
}
