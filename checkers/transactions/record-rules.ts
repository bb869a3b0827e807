/** Checks a transaction's record: its status transitions, and that each push, abort and removal is justified. */
import type { RuleCheck, TransactionState } from "./transaction-state.ts";
import type { TxnStep } from "./record.ts";

type RecordStep = Extract<TxnStep, { kind: "record" }>;

/**
 * Checks a write of a transaction's record. `by` is the transaction that requested it, and `at` is the leaseholder's
 * clock.
 */
export function checkRecord(
  check: RuleCheck,
  known: TransactionState,
  step: RecordStep,
  by: TransactionState | undefined,
  at: number,
): void {
  const { id } = known;
  const before = known.record ?? { status: "pending", timestamp: 0, expires: known.deadline };
  check(!known.isClosed && (known.record !== null || at < known.deadline), "record-status", () => {
    return `the record of ${id} was created at ${at}, when it counted as aborted or had been removed.`;
  });
  check(before.status === "pending", "record-status", () => {
    return `the record of ${id} was written as ${step.status} after it was ${before.status}.`;
  });
  check(step.timestamp >= before.timestamp && step.expires >= before.expires, "record-status", () => {
    return `the record of ${id} went from timestamp ${before.timestamp} and expiry ${before.expires} to ${step.timestamp} and ${step.expires}.`;
  });
  check(step.expires <= known.askedExpiry, "record-status", () => {
    return `the record of ${id} lives until ${step.expires}, which its coordinator never asked for.`;
  });
  if (step.status === "aborted") {
    const isWounded = by?.blockers.has(id) === true && isOlder(by, known);
    const causes = { rollback: known.outcome !== null, wound: isWounded, expired: at >= before.expires };
    check(causes[step.cause as keyof typeof causes] === true, "justified-abort", () => {
      return `${id} was aborted (${step.cause}) at ${at} without that cause; it expires at ${before.expires}.`;
    });
  }
  if (step.status === "pending" && step.timestamp > before.timestamp) {
    const mustRefresh = known.isLocking || (known.isolation === "serializable" && known.reads.length > 0);
    check(by !== undefined && (!mustRefresh || isOlder(by, known)), "justified-abort", () => {
      return `${id} was pushed to ${step.timestamp}, though not by an older transaction, and has reads to refresh.`;
    });
  }
  known.record = step;
}

/**
 * Checks a leaseholder's reply that a transaction is aborted because it has no record. That is valid only after the
 * deadline for creating one.
 */
export function checkMissing(check: RuleCheck, known: TransactionState, at: number): void {
  check(known.record === null && at >= known.deadline, "justified-abort", () => {
    return `${known.id} counted as aborted at ${at}, but it has a record or may create one until ${known.deadline}.`;
  });
  known.isClosed = true;
}

export function checkRemoval(check: RuleCheck, known: TransactionState, at: number): void {
  const { id, record, deadline } = known;
  check(record !== null && record.status !== "pending" && at >= deadline, "justified-removal", () => {
    return `the record of ${id} was removed at ${at} while ${record?.status ?? "missing"}; it can be created until ${deadline}.`;
  });
  check(known.committedAt === null || known.resolved.size === known.writes?.length, "justified-removal", () => {
    return `the record of the committed ${id} was removed before all its intents were resolved.`;
  });
  known.record = null;
  known.isClosed = true;
}

function isOlder(a: TransactionState, b: TransactionState): boolean {
  return a.priority === b.priority ? a.id < b.id : a.priority < b.priority;
}
