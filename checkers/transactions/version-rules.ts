/**
 * The rules about timestamps. They compare every read with a model of all committed versions, in which a transaction
 * appears at once when its commit is applied, and from which nothing is collected.
 */
import { type Demand, holds, type TransactionState, quoted } from "./transaction-state.ts";
import type { ServedRecord, SpanRecord } from "./record.ts";

/** `order` counts the commits before this one. */
type Version = {
  readonly txn: string;
  readonly timestamp: number;
  readonly value: string | null;
  readonly order: number;
};
/** `highest` is the highest timestamp of this read and of all before it. */
type Read = { readonly txn: string; readonly span: SpanRecord; readonly timestamp: number; readonly highest: number };

export class VersionRules {
  readonly #demand: Demand;
  /** Oldest first. */
  readonly #versions = new Map<string, Version[]>();
  readonly #reads: Read[] = [];
  /** For each snapshot, by transaction and limit: the number of commits before it was taken. */
  readonly #snapshots = new Map<string, number>();
  #commits = 0;

  constructor(demand: Demand) {
    this.#demand = demand;
  }

  snapshot(txn: string, limit: number): void {
    const name = `${txn} ${limit}`;
    if (!this.#snapshots.has(name)) this.#snapshots.set(name, this.#commits);
  }

  /** A read returns the model's state, and misses no commit that came before its snapshot in real time. */
  read({ txn, span, timestamp, limit, rows }: Extract<ServedRecord, { kind: "read" }>): void {
    const before = this.#snapshots.get(`${txn} ${limit}`) ?? 0;
    const served = new Map(rows.map(({ key, value }) => [key, value]));
    for (const [key, versions] of this.#within(span)) {
      const wanted = versions.findLast((version) => version.timestamp <= timestamp)?.value ?? null;
      const got = served.get(key) ?? null;
      served.delete(key);
      this.#demand(got === wanted, "reads-match-versions", () => {
        return `${txn} read ${JSON.stringify(got)} from ${quoted(key)} at ${timestamp}, where ${JSON.stringify(wanted)} is committed.`;
      });
      const missed = versions.findLast(({ order }) => order < before);
      this.#demand(missed === undefined || missed.timestamp <= timestamp, "no-stale-read", () => {
        return `${txn} read ${quoted(key)} at ${timestamp} and missed ${missed!.txn} at ${missed!.timestamp}, which had committed before the snapshot was taken.`;
      });
    }
    this.#demand(served.size === 0, "reads-match-versions", () => {
      return `${txn} read ${[...served.keys()].map(quoted).join(", ")}, which no transaction has committed in that span.`;
    });
    this.#noteRead(txn, span, timestamp);
  }

  /** A read at `from` now counts as one at `timestamp`. */
  refresh(txn: string, span: SpanRecord, from: number, timestamp: number): void {
    if (timestamp === from) return;
    for (const [key, versions] of this.#within(span)) {
      const other = between(versions, txn, from, timestamp);
      this.#demand(other === undefined, "reads-still-hold", () => {
        return `${txn} moved its read of ${quoted(key)} from ${from} to ${timestamp}, past a write of ${other!.txn} at ${other!.timestamp}.`;
      });
    }
    this.#noteRead(txn, span, timestamp);
  }

  /** All reads of the transaction count as reads at `timestamp`. */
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
      this.#demand(read === undefined, "no-commit-below-read", () => {
        return `${txn} committed ${quoted(key)} at ${timestamp}, after ${read!.txn} had read it at ${read!.timestamp}.`;
      });
      const versions = this.#versions.get(key) ?? [];
      const newest = versions.at(-1);
      const isAbove = (bound: number): boolean => newest !== undefined && newest.timestamp > bound;
      this.#demand(!isAbove(timestamp - 1), "versions-ascend", () => {
        return `${txn} committed ${quoted(key)} at ${timestamp}, after ${newest!.txn} had done so at ${newest!.timestamp}.`;
      });
      this.#demand(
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
