/** What became of each call. A history tells neither the phase of a call, nor whether it threw. */
import type { GivenOutcome, PlannedOperation } from "../scenario.ts";

export type CallFate = {
  readonly operation: PlannedOperation;
  /** False for a liveness or final operation. */
  readonly isOfWorkload: boolean;
  readonly startUs: number;
  endUs: number;
  /** See `noteFunction`. */
  called?: string | undefined;
  isOk?: boolean;
  hasResult?: boolean;
  isThrown?: boolean;
  error?: string;
};

/** The error of an operation that is allowed to wait. Such a liveness or final operation is not repeated. */
export const WAITS = "no result yet, which mayWait allows";

/** How an error begins that a client has caught, and returns as text. */
const CAUGHT = /^\w*Error\b/;

const functions: WeakMap<PlannedOperation, string> = new WeakMap();

/** For an operation that chooses among the user's functions. Each gets a row in the account, or one could hide another. */
export function noteFunction(operation: PlannedOperation, name: string): void {
  functions.set(operation, `${name}()`);
}

/** A late answer settles a call for the second time. */
export function settle(fate: CallFate, outcome: GivenOutcome, nowUs: number): void {
  fate.called ??= functions.get(fate.operation);
  functions.delete(fate.operation);
  fate.endUs = nowUs;
  fate.isOk = outcome.type === "ok";
  if (outcome.type === "ok") {
    const { value = fate.operation.value, result } = outcome;
    fate.hasResult = result !== undefined || value !== fate.operation.value;
  } else if (!fate.isThrown) {
    fate.error = outcome.error ?? outcome.type;
    fate.isThrown = ("isThrown" in outcome && outcome.isThrown) || CAUGHT.test(fate.error);
  }
}
