/** Converts any error thrown by a statement into the SqlError that its client receives. */
import type { Host } from "../../../sim/host.ts";
import { ClockOffsetError } from "../../ranges/errors.ts";
import {
  AmbiguousCommitError,
  LockError,
  TransactionLimitError,
  TransactionRetryError,
} from "../../transactions/index.ts";
import { LimitError, SqlError, UnsupportedError } from "../errors.ts";
import type { InternalRecord, RefusedRecord } from "../records.ts";

const LOCK_FAILURES = {
  deadlock: ["40P01", "deadlock detected"],
  nowait: ["55P03", "could not obtain lock"],
  timeout: ["55P03", "canceling statement due to lock timeout"],
} as const;

/** Returns the SqlError that corresponds to a thrown error, or null for an unexpected error, which indicates a bug. */
export function sqlErrorOf(error: unknown): SqlError | null {
  if (error instanceof SqlError) return error;
  if (error instanceof TransactionRetryError) {
    const cause = error.reason === "conflict" ? " due to read/write dependencies among transactions" : "";
    const fields = { detail: error.message, hint: "The transaction might succeed if retried." };
    return new SqlError("40001", `could not serialize access${cause}`, fields);
  }
  if (error instanceof LockError) {
    const [code, message] = LOCK_FAILURES[error.reason];
    return new SqlError(code, message);
  }
  if (error instanceof AmbiguousCommitError)
    return new SqlError("40003", "statement completion unknown", { detail: error.message });
  if (error instanceof TransactionLimitError) return new LimitError(error.message);
  if (error instanceof ClockOffsetError) return new SqlError("58000", error.message);
  if (error instanceof RangeError && error.message === "Maximum call stack size exceeded")
    return new LimitError("stack depth limit exceeded", "54001");
  return null;
}

/**
 * Returns the SqlError to send to the client for `thrown`. It also publishes unsupported features and exceeded limits
 * on "sql.refused", and logs and publishes unexpected errors on "sql.internal".
 */
export function reportFailure(host: Host, thrown: unknown, sql: string): SqlError {
  const error = sqlErrorOf(thrown);
  if (error instanceof UnsupportedError)
    host.observe("sql.refused", (): RefusedRecord => ({ kind: "unsupported", feature: error.feature, sql }));
  if (error instanceof LimitError)
    host.observe("sql.refused", (): RefusedRecord => ({ kind: "limit", feature: error.message, sql }));
  if (error !== null) return error;
  const { message, stack = message } = thrown instanceof Error ? thrown : new Error(String(thrown));
  // The statement may contain private data, so the log does not show it.
  host.log("internal error", () => ({ stack }));
  host.observe("sql.internal", (): InternalRecord => ({ message, stack, sql }));
  return new SqlError("XX000", `internal error: ${message}`);
}
