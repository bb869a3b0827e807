/** What a simulated server keeps on disk: one table, the binary log, its source and the manager's epoch. */
import type { Transaction } from "../../../checkers/mysql/record.ts";
import type { Host } from "../../../sim/host.ts";
import { Journal } from "../../kit/journal.ts";
import type { Gtid } from "../position.ts";

export type Row = readonly [id: number, value: string];

export type Change =
  | { readonly kind: "epoch"; readonly epoch: number }
  | { readonly kind: "source"; readonly source: string | null }
  /** Empties the table and the log. */
  | { readonly kind: "reset" }
  | { readonly kind: "rows"; readonly rows: readonly Row[] }
  | { readonly kind: "start"; readonly gtid: Gtid | null }
  | { readonly kind: "log"; readonly transactions: readonly Transaction[] };

/** Opens a durable, append-only list of JSON values. `values` holds the values that earlier boots appended. */
export async function openList<T>(
  host: Host,
  folder: string,
): Promise<{ values: T[]; append(value: T): Promise<void> }> {
  const values: T[] = [];
  const recordOf = (value: T, index: number): Uint8Array => new TextEncoder().encode(JSON.stringify([index, value]));
  const journal = await Journal.open(host, {
    ...{ folder, name: "mysql", bytesMax: Number.MAX_SAFE_INTEGER },
    // Skip duplicates by index: after a crash during a boot, several of the journal's files may hold the same records.
    absorb: (record) => {
      const [index, value] = JSON.parse(new TextDecoder().decode(record)) as [number, T];
      if (index === values.length) values.push(value);
      return index < values.length;
    },
    snapshot: () => values.map(recordOf),
  });
  let count = values.length;
  return { values, append: (value) => journal.append(recordOf(value, count++)) };
}

/** Runs tasks one after the other. */
export function queue(): <T>(task: () => Promise<T>) => Promise<T> {
  let tail: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = tail.then(task);
    tail = result.catch(() => {});
    return result;
  };
}

export function isSame(a: Gtid | null, b: Gtid | null): boolean {
  return a?.server === b?.server && a?.sequence === b?.sequence;
}

export class Data {
  epoch = 0;
  source: string | null = null;
  rows: Map<number, string> = new Map();
  /** The GTID of the last transaction before the binary log begins, or null if there is none. */
  start: Gtid | null = null;
  log: Transaction[] = [];
  /** The number of transactions in the log that have been applied to `rows`. */
  committed = 0;
  #append: (change: Change) => Promise<void> = async () => {};

  /**
   * Loads a server's data from disk. Like MySQL's crash recovery, it commits all logged transactions, even
   * unacknowledged ones.
   */
  static async open(host: Host): Promise<Data> {
    const { values, append } = await openList<Change>(host, "/mysql");
    const data = new Data();
    for (const change of values) {
      data.#apply(change);
      data.commit(data.log.length);
    }
    data.#append = append;
    return data;
  }

  /** Makes a change durable, and then applies it in memory. */
  async store(change: Change): Promise<void> {
    await this.#append(change);
    this.#apply(change);
  }

  #apply(change: Change): void {
    if (change.kind === "epoch") this.epoch = change.epoch;
    else if (change.kind === "source") this.source = change.source;
    else if (change.kind === "reset") Object.assign(this, { rows: new Map(), start: null, log: [], committed: 0 });
    else if (change.kind === "rows") for (const [id, value] of change.rows) this.rows.set(id, value);
    else if (change.kind === "start") this.start = change.gtid;
    else this.log.push(...change.transactions);
  }

  /** Makes the first `count` transactions of the log visible. */
  commit(count: number): void {
    for (; this.committed < count; this.committed++)
      for (const [id, value] of this.log[this.committed]!.writes) {
        if (value === null) this.rows.delete(id);
        else this.rows.set(id, value);
      }
  }

  /** The position after the first `count` transactions of the log. */
  gtidAfter(count: number = this.log.length): Gtid | null {
    return this.log[count - 1]?.gtid ?? this.start;
  }

  /**
   * Returns the number of log transactions up to and including `gtid`, or null if the log does not contain that
   * position.
   */
  countUpTo(gtid: Gtid | null): number | null {
    const count = (gtid?.sequence ?? 0) - (this.start?.sequence ?? 0);
    return count >= 0 && count <= this.log.length && isSame(this.gtidAfter(count), gtid) ? count : null;
  }

  history(): readonly Gtid[] {
    const last = new Map(this.start === null ? [] : [[this.start.server, this.start]]);
    for (const { gtid } of this.log) last.set(gtid.server, gtid);
    return [...last.values()];
  }
}
