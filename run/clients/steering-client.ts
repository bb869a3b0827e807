/** The members with which the client of a ready workload steers how its operations are invoked. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Client, PlannedOperation } from "../scenario.ts";

export type SteeringClient = Client & {
  /** Returns the argument to record in the history in place of the planned `value`. Called right before `invoke`. */
  argumentOf?(operation: PlannedOperation): PlainJson;
  /** Returns the operation to try next when one that must succeed has ended with this error. */
  nextAttempt?(operation: PlannedOperation, error: string | null): PlannedOperation;
  /**
   * How work is spread over clients: `peers` receive the operations that this client refuses, `renew` gives a forwarded
   * operation a new `value`, and `callsMax` limits concurrent calls.
   */
  readonly load?: { peers: readonly string[]; renew: ((value: PlainJson) => PlainJson) | undefined; callsMax: number };
};
