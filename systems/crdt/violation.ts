/**
 * The reasons for which validation rejects an operation or a state, and the error that reports them.
 *
 * Validation is separate from `apply` and `merge`. A replica that trusts its peers may skip it. Other replicas use it
 * to distinguish a harmless duplicate, a gap (wait for the missing operations) and invalid input (reject the peer).
 */
import { recognizeCopies } from "../../sim/copies.ts";

export type ViolationCode =
  /** The operation depends on operations that have not arrived. Retry it later. */
  | "missing-dots"
  /** One dot identifies two different updates, because an actor reused its counter. */
  | "double-spent-dot"
  /** Two different values have the same timestamp and actor. */
  | "conflicting-marker"
  /** A timestamp is too far ahead of the local clock. */
  | "clock-abuse"
  /** The call or operation refers to a member, key, item or node that the state does not contain. */
  | "unknown-member"
  /** An actor of a bounded counter decrements or transfers more than the rights that it holds. */
  | "insufficient-rights"
  /** An argument, counter, position or value has the wrong type or is outside its valid range. */
  | "out-of-range"
  /** The parts of an operation or of two states contradict each other. */
  | "inconsistent"
  /** A read context or a cursor was used on a different key or field than the one that it came from. */
  | "foreign-context";

export type Violation = { readonly code: ViolationCode; readonly message: string };

export function violation(code: ViolationCode, message: string): Violation {
  return { code, message };
}

/** Thrown when an operation cannot be prepared, and by `applyValidated` and `mergeValidated`. */
export class CrdtError extends Error {
  static {
    recognizeCopies(CrdtError, "CrdtError");
  }

  /** The kind of violation. */
  readonly code: ViolationCode;
  /** The violation that this error reports, with its code and message. */
  readonly violation: Violation;
  constructor(found: Violation) {
    super(`${found.code}: ${found.message}`);
    this.name = "CrdtError";
    this.code = found.code;
    this.violation = found;
  }
}

/**
 * Throws CrdtError "out-of-range" unless the value is an integer from `min` to 2^53 - 1. `what` names the value in the
 * message.
 */
export function assertWhole(value: number, min: number, what: string): void {
  if (Number.isSafeInteger(value) && value >= min) return;
  const found = typeof value === "number" ? value : `of type ${typeof value}`;
  throw new CrdtError(violation("out-of-range", `${what} is ${found}, expected an integer from ${min} to 2^53 - 1.`));
}
