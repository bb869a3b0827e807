/** What the monitor knows of each transaction, from its coordinator and from the steps that replicas have applied. */
import type { IsolationRecord, SpanRecord, WriteRecord } from "./record.ts";

export type TransactionState = {
  readonly id: string;
  readonly isolation: IsolationRecord;
  readonly priority: number;
  /** It is a session's, and its locks guard its writes. */
  readonly isLocking: boolean;
  /** The timestamp of its snapshot, and the reads that the coordinator has accepted. */
  timestamp: number;
  readonly reads: { readonly span: SpanRecord; readonly timestamp: number }[];
  /** Null until the application commits. */
  writes: readonly WriteRecord[] | null;
  /** The highest timestamp at which any snapshot had been taken when the application asked it to commit. */
  snapshotBefore: number;
  /** Its record can be created only before this time. */
  deadline: number;
  /** The highest expiry that its coordinator has asked for. */
  askedExpiry: number;
  record: { readonly status: string; readonly timestamp: number; readonly expires: number } | null;
  /** Its record was removed, or found missing after the deadline. */
  isClosed: boolean;
  committedAt: number | null;
  outcome: string | null;
  /** Keys whose intents have become versions. */
  readonly resolved: Set<string>;
  /** The transactions whose intents have blocked its writes. */
  readonly blockers: Set<string>;
};

/** Notes that `rule` is broken unless the condition holds. */
export type Demand = (condition: boolean, rule: string, message: () => string) => void;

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
