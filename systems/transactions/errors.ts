/** How a transaction can fail. */
import { RangesError } from "../ranges/errors.ts";

/**
 * - `conflict`: another transaction changed a key that this one read or wrote.
 * - `aborted`: an older transaction needed its keys, or its heartbeats did not arrive.
 * - `timeout`: it waited for other transactions for longer than `timeoutUs`.
 * - `too-old`: versions that it needs may have been collected.
 * - `overloaded`: a key that it writes has too many recent versions.
 * - `unavailable`: a range did not answer.
 * - `lock-lost`: a lock that it had taken has expired, or its leaseholder has changed.
 */
export type RetryReason = "conflict" | "aborted" | "timeout" | "too-old" | "overloaded" | "unavailable" | "lock-lost";

const EXPLANATIONS: { readonly [Reason in RetryReason]: string } = {
  conflict: "another transaction changed a key that it read or wrote",
  aborted: "an older transaction needed its keys, or its heartbeats did not arrive",
  timeout: "it waited too long for other transactions",
  "too-old": "its snapshot is older than the store's retention time",
  overloaded: "a key that it writes has too many recent versions",
  unavailable: "a range did not answer",
  "lock-lost": "one of its locks was lost",
};

/** The transaction has had no effect and never will. Running it again may succeed. */
export class TransactionRetryError extends Error {
  readonly reason: RetryReason;
  constructor(reason: RetryReason) {
    super(`The transaction was aborted: ${EXPLANATIONS[reason]}.`);
    this.name = "TransactionRetryError";
    this.reason = reason;
  }
}

/** The commit was sent and not answered. The transaction may take effect, also later: entirely, and at most once. */
export class AmbiguousCommitError extends Error {
  constructor() {
    super("The commit was not answered: the transaction may or may not take effect.");
    this.name = "AmbiguousCommitError";
  }
}

/** A call was invalid, exceeded a limit, or came at the wrong time. The call has had no effect. */
export class TransactionUsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "TransactionUsageError";
  }
}

/** A key, a value, or a transaction's writes or locks would exceed their limit. */
export class TransactionLimitError extends TransactionUsageError {}

/**
 * - `deadlock`: the session waited for a session that, directly or not, waited for it.
 * - `nowait`: the key was locked, and the call was not to wait.
 * - `timeout`: the key was still locked after `timeoutUs`.
 */
export type LockFailure = "deadlock" | "nowait" | "timeout";

const LOCK_FAILURES: { readonly [Reason in LockFailure]: string } = {
  deadlock: "waiting for it is a deadlock",
  nowait: "another session holds it",
  timeout: "another session held it for too long",
};

/** Only the call has failed. The transaction goes on, and keeps its locks. */
export class LockError extends Error {
  readonly reason: LockFailure;
  constructor(reason: LockFailure) {
    super(`A lock was not granted: ${LOCK_FAILURES[reason]}.`);
    this.name = "LockError";
    this.reason = reason;
  }
}

/** An unanswered request that cannot commit the transaction only aborts it. */
export function asFailure(error: unknown): unknown {
  return error instanceof RangesError && error.code !== "invalid" ? new TransactionRetryError("unavailable") : error;
}
