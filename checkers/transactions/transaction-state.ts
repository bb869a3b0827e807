/**
 * The state that the monitor keeps for each transaction, from its coordinator's records and the steps that replicas
 * have applied.
 */
import type { IsolationRecord, SpanRecord, WriteRecord } from "./record.ts";

export type TransactionState = {
  readonly id: string;
  readonly isolation: IsolationRecord;
  readonly priority: number;
  /** True if the transaction belongs to a session, and locks protect its writes. */
  readonly isLocking: boolean;
  /** The timestamp of the transaction's current snapshot. */
  timestamp: number;
  readonly reads: { readonly span: SpanRecord; readonly timestamp: number }[];
  /** The transaction's writes, or null until the application asks to commit. */
  writes: readonly WriteRecord[] | null;
  /** The highest timestamp of any transaction's snapshot at the time when this one was asked to commit. */
  snapshotBefore: number;
  /** The transaction's record can be created only before this time. */
  deadline: number;
  /** The latest expiry time that the coordinator has requested for the transaction's record. */
  askedExpiry: number;
  record: { readonly status: string; readonly timestamp: number; readonly expires: number } | null;
  /** True if the transaction's record was removed, or was found missing after the deadline for creating it. */
  isClosed: boolean;
  committedAt: number | null;
  outcome: string | null;
  /** The keys whose intents have become committed versions. */
  readonly resolved: Set<string>;
  /** The transactions whose intents have blocked this transaction's writes. */
  readonly blockers: Set<string>;
};

/** Records a violation of `rule` unless `condition` is true. */
export type RuleCheck = (condition: boolean, rule: string, message: () => string) => void;

export function newTransaction(
  id: string,
  isolation: IsolationRecord,
  priority: number,
  isLocking = false,
): TransactionState {
  return {
    id,
    isolation,
    priority,
    isLocking,
    timestamp: 0,
    reads: [],
    writes: null,
    snapshotBefore: 0,
    deadline: 0,
    askedExpiry: 0,
    record: null,
    isClosed: false,
    committedAt: null,
    outcome: null,
    resolved: new Set(),
    blockers: new Set(),
  };
}

export function holds({ start, end }: SpanRecord, key: string): boolean {
  return start <= key && (end === null || key < end);
}

export function quoted(key: string): string {
  return JSON.stringify(key);
}
