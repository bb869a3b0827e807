/** The errors of transactions and locks. */
import { RangesError } from "../ranges/errors.ts";

/**
 * The reason why a transaction was aborted and may be retried:
 * - `conflict`: another transaction changed a key that this transaction read or wrote.
 * - `aborted`: an older transaction needed its keys, or its heartbeats did not arrive.
 * - `timeout`: it waited for other transactions for longer than `timeoutUs`.
 * - `too-old`: versions that it needs may have been garbage-collected.
 * - `overloaded`: a key that it writes has too many recent versions.
 * - `unavailable`: a range did not respond.
 * - `lock-lost`: one of its locks has expired, or the lock's leaseholder has changed.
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

/** Thrown when a transaction is aborted. It has had no effect and never will, and running it again may succeed. */
export class TransactionRetryError extends Error {
  readonly reason: RetryReason;
  constructor(reason: RetryReason) {
    super(`The transaction was aborted: ${EXPLANATIONS[reason]}.`);
    this.name = "TransactionRetryError";
    this.reason = reason;
  }
}

/**
 * Thrown when a commit was sent but got no response. The transaction may still take effect, even later: entirely, and
 * at most once.
 */
export class AmbiguousCommitError extends Error {
  constructor() {
    super("The commit was not answered: the transaction may or may not take effect.");
    this.name = "AmbiguousCommitError";
  }
}

/**
 * Thrown when a call is invalid, exceeds a limit, or is not allowed in the current state. The call has had no effect.
 */
export class TransactionUsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "TransactionUsageError";
  }
}

/** Thrown when a key, a value, or a transaction's writes or locks would exceed their limit. */
export class TransactionLimitError extends TransactionUsageError {}

/**
 * The reason why a lock was not granted:
 * - `deadlock`: the session waited for another session that, directly or indirectly, was waiting for it.
 * - `nowait`: the key was locked, and the call specified `wait: "nowait"`.
 * - `timeout`: the key was still locked after `timeoutUs`.
 */
export type LockFailure = "deadlock" | "nowait" | "timeout";

const LOCK_FAILURES: { readonly [Reason in LockFailure]: string } = {
  deadlock: "waiting for it is a deadlock",
  nowait: "another session holds it",
  timeout: "another session held it for too long",
};

/** Thrown when a lock is not granted. Only that call fails: the transaction stays usable, and keeps its other locks. */
export class LockError extends Error {
  readonly reason: LockFailure;
  constructor(reason: LockFailure) {
    super(`A lock was not granted: ${LOCK_FAILURES[reason]}.`);
    this.name = "LockError";
    this.reason = reason;
  }
}

/**
 * Converts an unavailable or ambiguous RangesError to a TransactionRetryError, and returns other errors unchanged. Use
 * it only for requests that cannot commit the transaction.
 */
export function asFailure(error: unknown): unknown {
  return error instanceof RangesError && error.code !== "invalid" ? new TransactionRetryError("unavailable") : error;
}
