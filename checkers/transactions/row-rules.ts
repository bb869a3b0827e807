/**
 * Checks the stored rows: a key has at most one intent, intents are resolved according to their transaction's record,
 * and only obsolete versions are collected.
 */
import { type RuleCheck, type TransactionState, quoted } from "./transaction-state.ts";
import type { TxnStep, WriteRecord } from "./record.ts";

type Intent = { readonly txn: string; readonly timestamp: number; readonly value: string | null };
type Stored = { readonly timestamp: number; readonly isDeletion: boolean };

export class RowRules {
  readonly intents: Map<string, Intent> = new Map();
  readonly #check: RuleCheck;
  readonly #retentionUs: number;
  /** For each key, the versions that have not been garbage-collected, newest first. */
  readonly #stored = new Map<string, Stored[]>();

  constructor(check: RuleCheck, retentionUs: number) {
    this.#check = check;
    this.#retentionUs = retentionUs;
  }

  /** Returns a key that still has an obsolete version or a tombstone to collect, or undefined if there is none. */
  keyWithGarbage(): string | undefined {
    return [...this.#stored].find(([, versions]) => versions.length > 1 || versions[0]?.isDeletion)?.[0];
  }

  writeIntents(txn: string, timestamp: number, writes: readonly WriteRecord[]): void {
    for (const { key, value } of writes) {
      this.#checkNoIntent(txn, key);
      this.intents.set(key, { txn, timestamp, value });
    }
  }

  commitInOnePhase(known: TransactionState, timestamp: number, writes: readonly WriteRecord[]): void {
    const textOf = (list: readonly WriteRecord[]): string => JSON.stringify(list.map(({ key, value }) => [key, value]));
    this.#check(textOf(writes) === textOf(known.writes ?? []), "atomicity", () => {
      return `${known.id} committed other writes than the application made.`;
    });
    for (const { key, value } of writes) {
      this.#checkNoIntent(known.id, key);
      this.#store(key, timestamp, value);
    }
  }

  /** Checks that every write of a committing transaction has its intent, at or below the commit timestamp. */
  commitRecord({ id, writes }: TransactionState, timestamp: number): void {
    for (const { key, value } of writes ?? []) {
      const intent = this.intents.get(key);
      this.#check(intent?.txn === id && intent.value === value && intent.timestamp <= timestamp, "atomicity", () => {
        return `${id} committed at ${timestamp} without its intent on ${quoted(key)} at or below that timestamp.`;
      });
    }
  }

  resolve(known: TransactionState, key: string, timestamp: number | null): void {
    const { id, committedAt } = known;
    const intent = this.intents.get(key);
    const hasEnded = committedAt !== null || known.isClosed || known.record?.status === "aborted";
    const wanted = known.resolved.has(key) ? null : committedAt;
    this.#check(intent?.txn === id && hasEnded && timestamp === wanted, "atomicity", () => {
      const done = timestamp === null ? "discarded" : `made a version at ${timestamp}`;
      const status = committedAt === null ? (hasEnded ? "is aborted" : "is pending") : `committed at ${committedAt}`;
      return `the intent of ${id} on ${quoted(key)} was ${done}, but ${id} ${status}.`;
    });
    this.intents.delete(key);
    if (timestamp === null) return;
    known.resolved.add(key);
    this.#store(key, timestamp, intent?.value ?? null);
  }

  /**
   * Checks a garbage collection: it may drop only versions that were replaced or deleted at least `retentionUs` ago.
   */
  collect({ key, threshold, kept }: Extract<TxnStep, { kind: "collected" }>, at: number): void {
    this.#check(threshold <= at - this.#retentionUs, "justified-collection", () => {
      return `versions of ${quoted(key)} up to ${threshold} were collected at ${at}, before the retention time was over.`;
    });
    const versions = this.#stored.get(key) ?? [];
    const visible = versions.find(({ timestamp }) => timestamp <= threshold);
    const needed = versions.filter((each) => each.timestamp > threshold || (each === visible && !each.isDeletion));
    const lost = needed.find(({ timestamp }) => !kept.includes(timestamp));
    this.#check(lost === undefined, "justified-collection", () => {
      return `the version of ${quoted(key)} at ${lost!.timestamp} was collected, but reads from ${threshold} on need it.`;
    });
    this.#stored.set(
      key,
      versions.filter(({ timestamp }) => kept.includes(timestamp)),
    );
  }

  #checkNoIntent(txn: string, key: string): void {
    const other = this.intents.get(key);
    this.#check(other === undefined, "atomicity", () => `${txn} wrote ${quoted(key)} over an intent of ${other!.txn}.`);
  }

  #store(key: string, timestamp: number, value: string | null): void {
    this.#stored.set(key, [{ timestamp, isDeletion: value === null }, ...(this.#stored.get(key) ?? [])]);
  }
}
