/**
 * Checks the timestamps of reads and commits against a model of all committed versions. In the model, a transaction's
 * writes appear atomically when its commit is applied, and no version is ever collected.
 */
import { type RuleCheck, holds, type TransactionState, quoted } from "./transaction-state.ts";
import type { ServedRecord, SpanRecord } from "./record.ts";

/** A committed version of a key. `order` is the number of commits that were applied before its own. */
type Version = {
  readonly txn: string;
  readonly timestamp: number;
  readonly value: string | null;
  readonly order: number;
};
/** A served read. `highest` is the highest timestamp of this read and all earlier ones. */
type Read = { readonly txn: string; readonly span: SpanRecord; readonly timestamp: number; readonly highest: number };

export class VersionRules {
  readonly #check: RuleCheck;
  /** The committed versions of each key, oldest first. */
  readonly #versions = new Map<string, Version[]>();
  readonly #reads: Read[] = [];
  /** The number of commits that preceded each snapshot, keyed by its transaction and uncertainty limit. */
  readonly #snapshots = new Map<string, number>();
  #commits = 0;

  constructor(check: RuleCheck) {
    this.#check = check;
  }

  snapshot(txn: string, limit: number): void {
    const name = `${txn} ${limit}`;
    if (!this.#snapshots.has(name)) this.#snapshots.set(name, this.#commits);
  }

  /**
   * Checks that a read returned the committed values at its timestamp, and missed no commit that preceded its snapshot
   * in real time.
   */
  read({ txn, span, timestamp, limit, rows }: Extract<ServedRecord, { kind: "read" }>): void {
    const before = this.#snapshots.get(`${txn} ${limit}`) ?? 0;
    const served = new Map(rows.map(({ key, value }) => [key, value]));
    for (const [key, versions] of this.#within(span)) {
      const wanted = versions.findLast((version) => version.timestamp <= timestamp)?.value ?? null;
      const got = served.get(key) ?? null;
      served.delete(key);
      this.#check(got === wanted, "reads-match-versions", () => {
        return `${txn} read ${JSON.stringify(got)} from ${quoted(key)} at ${timestamp}, where ${JSON.stringify(wanted)} is committed.`;
      });
      const missed = versions.findLast(({ order }) => order < before);
      this.#check(missed === undefined || missed.timestamp <= timestamp, "no-stale-read", () => {
        return `${txn} read ${quoted(key)} at ${timestamp} and missed ${missed!.txn} at ${missed!.timestamp}, which had committed before the snapshot was taken.`;
      });
    }
    this.#check(served.size === 0, "reads-match-versions", () => {
      return `${txn} read ${[...served.keys()].map(quoted).join(", ")}, which no transaction has committed in that span.`;
    });
    this.#noteRead(txn, span, timestamp);
  }

  /**
   * Moves a read from timestamp `from` to `timestamp`, and checks that no other transaction wrote its key span in
   * between.
   */
  refresh(txn: string, span: SpanRecord, from: number, timestamp: number): void {
    if (timestamp === from) return;
    for (const [key, versions] of this.#within(span)) {
      const other = between(versions, txn, from, timestamp);
      this.#check(other === undefined, "reads-still-hold", () => {
        return `${txn} moved its read of ${quoted(key)} from ${from} to ${timestamp}, past a write of ${other!.txn} at ${other!.timestamp}.`;
      });
    }
    this.#noteRead(txn, span, timestamp);
  }

  /** Moves all reads of the transaction to `timestamp`, and checks that they are still valid there. */
  advance({ id, reads }: TransactionState, timestamp: number): void {
    for (const read of reads) this.refresh(id, read.span, read.timestamp, timestamp);
  }

  commit(known: TransactionState, timestamp: number): void {
    const { id: txn, isolation } = known;
    if (isolation === "serializable") this.advance(known, timestamp);
    const recent = this.#reads.slice(this.#reads.findLastIndex(({ highest }) => highest < timestamp) + 1);
    const later = recent.filter((read) => read.timestamp > (read.txn === txn ? timestamp : timestamp - 1));
    for (const { key, value } of known.writes ?? []) {
      const read = later.find(({ span }) => holds(span, key));
      this.#check(read === undefined, "no-commit-below-read", () => {
        return `${txn} committed ${quoted(key)} at ${timestamp}, after ${read!.txn} had read it at ${read!.timestamp}.`;
      });
      const versions = this.#versions.get(key) ?? [];
      const newest = versions.at(-1);
      const isAbove = (bound: number): boolean => newest !== undefined && newest.timestamp > bound;
      this.#check(!isAbove(timestamp - 1), "versions-ascend", () => {
        return `${txn} committed ${quoted(key)} at ${timestamp}, after ${newest!.txn} had done so at ${newest!.timestamp}.`;
      });
      this.#check(
        isolation !== "snapshot" || known.isLocking || !isAbove(known.timestamp),
        "first-committer-wins",
        () => {
          return `${txn}, with a snapshot at ${known.timestamp}, replaced what ${newest!.txn} wrote to ${quoted(key)} at ${newest!.timestamp}.`;
        },
      );
      versions.push({ txn, timestamp, value, order: this.#commits });
      this.#versions.set(key, versions);
    }
    this.#commits += 1;
  }

  #noteRead(txn: string, span: SpanRecord, timestamp: number): void {
    this.#reads.push({ txn, span, timestamp, highest: Math.max(timestamp, this.#reads.at(-1)?.highest ?? 0) });
  }

  #within(span: SpanRecord): (readonly [string, readonly Version[]])[] {
    if (span.end === `${span.start}\0`) return [[span.start, this.#versions.get(span.start) ?? []]];
    return [...this.#versions].filter(([key]) => holds(span, key));
  }
}

function between(versions: readonly Version[], txn: string, from: number, to: number): Version | undefined {
  return versions.findLast((version) => version.txn !== txn && version.timestamp > from && version.timestamp <= to);
}
