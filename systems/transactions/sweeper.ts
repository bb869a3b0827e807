/**
 * A leaseholder's background cleanup: it resolves the intents of finished transactions, aborts abandoned transactions,
 * removes their records, and garbage-collects old versions.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { spanOf } from "../ranges/keys.ts";
import { scanPending } from "../ranges/service.ts";
import type { Command } from "./commands.ts";
import { writeChecked } from "./invariants.ts";
import type { Leaseholder } from "./leaseholder.ts";
import { type Blocker, type Footprint, type Owner, recordKeyOf } from "./protocol.ts";
import { bestEffort, groupBlockers, push } from "./recovery.ts";
import { bytesOfValues, hasGarbage, isPending, type Row, type TransactionRecord } from "./rows.ts";
import { resolveIntents, resolveSpans } from "./scatter.ts";

/**
 * Maximum number of rows that one step of a sweep scans. It stops earlier after `BYTES_MAX` bytes, or `FOUND_MAX` rows
 * that need work.
 */
const ROWS_MAX = 4_096;
const BYTES_MAX = 4_194_304;
const FOUND_MAX = 256;
const STEP_PAUSE_US = 2_000;
/**
 * Maximum number of concurrent tasks that resolve or abort a transaction. The next sweep finds any that were left out.
 */
const TASKS_MAX = 256;

type Found = { garbage: Bytes[]; removable: Bytes[]; unfinished: TransactionRecord[]; intents: Blocker[] };

/**
 * Returns the lowest timestamp at which a client may still read, or `now` if that is unknown. The versions needed from
 * then on are kept.
 */
export type OldestNeeded = (now: Timestamp) => Timestamp;

export class Sweeper {
  readonly #holder: Leaseholder;
  readonly #oldestNeeded: OldestNeeded;
  /** The ids of committed transactions whose record is in this range and whose intents are all resolved. */
  readonly #resolved = new Set<Bytes>();
  readonly #tasks = new Set<string>();
  /** The key at which the current sweep continues, or null between sweeps. */
  #cursor: Bytes | null = null;
  #dueUs = 0;
  /**
   * The range's log index at the start of the last sweep, or null if that sweep found a row that will need work. No
   * sweep is needed while the index is unchanged.
   */
  #tidyIndex: number | null = null;

  constructor(holder: Leaseholder, oldestNeeded: OldestNeeded) {
    this.#holder = holder;
    this.#oldestNeeded = oldestNeeded;
  }

  /** Starts resolving the intents of a transaction that committed at `timestamp`, or was aborted if that is null. */
  finish(owner: Owner, timestamp: Timestamp | null, { keys, spans = [] }: Footprint): void {
    const { router, rows } = this.#holder.period;
    this.#start(`finish ${owner.id}`, async () => {
      await resolveIntents(router, owner.id, timestamp, keys);
      await resolveSpans(router, owner.id, timestamp, spans);
      if (timestamp !== null && rows.get(recordKeyOf(owner))?.record) this.#resolved.add(owner.id);
    });
  }

  async tick(): Promise<void> {
    const { host, index } = this.#holder.period;
    if (this.#cursor === null) {
      if (host.clock.monotonicUs() < this.#dueUs || this.#tidyIndex === index) return;
      this.#tidyIndex = index ?? null;
    }
    await this.#step();
    while (this.#cursor !== null) {
      await host.timers.sleep(STEP_PAUSE_US);
      if (!this.#holder.period.isOpen()) return;
      await this.#step();
    }
  }

  async #step(): Promise<void> {
    const { period, limits } = this.#holder;
    this.#dueUs = period.host.clock.monotonicUs() + limits.sweepUs;
    const now = period.clock.now();
    const threshold = Math.min(now - limits.retentionUs, this.#oldestNeeded(now));
    const { garbage, removable, unfinished, intents } = this.#search(now, threshold);
    for (const { owner, status, timestamp, keys, spans } of unfinished) {
      if (status === "committed") this.finish(owner, timestamp, { keys, spans });
      else this.#start(`expire ${owner.id}`, () => push(period.router, { owner, keys, timestamp }, null, null));
    }
    for (const blocking of groupBlockers(intents))
      this.#start(`recover ${blocking.owner.id}`, () => push(period.router, blocking, null, null));
    await Promise.all([
      this.#write({ kind: "remove", keys: removable }),
      this.#write({ kind: "collect", threshold, keys: garbage }),
    ]);
  }

  #search(now: Timestamp, threshold: Timestamp): Found {
    const { bounds, rows } = this.#holder.period;
    const found: Found = { garbage: [], removable: [], unfinished: [], intents: [] };
    const span = { start: this.#cursor ?? bounds.start, end: bounds.end };
    let visited = 0;
    let bytes = 0;
    this.#cursor = null;
    scanPending(rows, span, (key, row) => {
      const count = found.garbage.length + found.removable.length + found.unfinished.length + found.intents.length;
      if (visited++ === ROWS_MAX || count >= FOUND_MAX || bytes >= BYTES_MAX) this.#cursor = key;
      else this.#examine(key, row, found, now, threshold);
      bytes += bytesOfValues(row);
      return this.#cursor === null;
    });
    return found;
  }

  #examine(key: Bytes, row: Row, found: Found, now: Timestamp, threshold: Timestamp): void {
    const { history, intent, record } = row;
    if (isPending(row)) this.#tidyIndex = null;
    if (hasGarbage(history, threshold)) found.garbage.push(key);
    if (intent !== null && now >= intent.owner.expires)
      found.intents.push({ key, timestamp: intent.timestamp, owner: intent.owner });
    if (record === null || now < (record.status === "pending" ? record.expires : record.owner.expires)) return;
    const hasIntents = record.keys.length > 0 || record.spans !== undefined;
    const isDone = record.status !== "pending" && (this.#resolved.delete(record.owner.id) || !hasIntents);
    if (isDone) found.removable.push(key);
    else found.unfinished.push(record);
  }

  /**
   * Proposes a cleanup command without rechecking the rows. That is safe, because a finished transaction's record never
   * changes, and garbage stays garbage.
   */
  async #write(command: Command & { readonly keys: readonly Bytes[] }): Promise<void> {
    if (command.keys.length > 0) await writeChecked(this.#holder, command.keys.map(spanOf), () => ({ command }));
  }

  #start(name: string, work: () => Promise<unknown>): void {
    if (this.#tasks.has(name) || this.#tasks.size >= TASKS_MAX) return;
    this.#tasks.add(name);
    this.#holder.period.host.spawn("txn-sweep", async () => {
      await bestEffort(work());
      this.#tasks.delete(name);
    });
  }
}
