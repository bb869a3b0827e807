/**
 * One attempt of a transaction, as the application sees it. The isolation levels differ only here.
 *
 * The protocol:
 * - Reads return the newest version at or below the snapshot's timestamp. The leaseholder records them in its timestamp
 *   cache, and places later writes above them. After a lease change, split or merge, the new cache starts above
 *   everything that was read before.
 * - A version up to the maximum clock offset above the snapshot is uncertain, and causes a refresh, which revalidates
 *   earlier reads at a later timestamp (snapshot.ts). What a node wrote after the snapshot first visited it is not
 *   uncertain.
 * - A commit within one range takes one round of consensus. If its timestamp has to move and it has read other ranges,
 *   it falls back to two phases.
 * - A large commit in an embedded store with one range needs no intents, unless it is serializable and has read
 *   something (commit-in-parts.ts).
 * - Any other commit writes intents to all ranges in parallel, refreshes its reads if it is serializable and the
 *   timestamp has moved, and commits its record (commit.ts). The record's leaseholder then turns the intents into
 *   versions.
 * - A transaction that encounters an intent queries the record of the intent's owner (serve-records.ts). An older
 *   writer aborts the owner, and an older reader pushes it to a later timestamp. Any reader may push an owner that
 *   needs no refresh. Otherwise the younger transaction waits, so there is no deadlock.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { spanOf } from "../ranges/keys.ts";
import { Commit } from "./commit.ts";
import { type Coordinator, noteOutcome, observeStep, WaitDeadline } from "./coordinator.ts";
import { decodeText, type Encoding, encodeKey, encodeValue, type ScanOptions, spanOfScan } from "./encoding.ts";
import { AmbiguousCommitError, asFailure, TransactionRetryError, TransactionUsageError } from "./errors.ts";
import type { Entry } from "./protocol.ts";
import { type Reading, Snapshot } from "./snapshot.ts";
import { ALL_KEYS, overlaid, WriteBuffer } from "./write-buffer.ts";

/**
 * The isolation level of a transaction:
 * - `serializable`: the result is as if the transactions ran one at a time.
 * - `snapshot`: all reads see one snapshot, and of two concurrent writers of a key at most one commits.
 * - `read-committed`: each read sees a new snapshot, and a write overwrites any value committed in the meantime.
 */
export type Isolation = "serializable" | "snapshot" | "read-committed";

/**
 * The reads and writes of a transaction. Reads see the transaction's own writes, and may run concurrently. A read that
 * rejects with TransactionRetryError ends the transaction. Any method fails with TransactionUsageError for an invalid
 * argument.
 */
export type Operations = {
  readonly isolation: Isolation;
  /** Returns the key's value, or null if it has none. */
  get(key: string): Promise<string | null>;
  scan(options?: ScanOptions): Promise<{ readonly key: string; readonly value: string }[]>;
  /** Writes a key. Writes are buffered in the client until the commit. */
  put(key: string, value: string): void;
  delete(key: string): void;
  /**
   * Reads a key, writes the result of `change`, and returns that result. Null means no value. At every isolation level,
   * the commit fails if another transaction writes the key after this read.
   */
  update(key: string, change: (value: string | null) => string | null): Promise<string | null>;
};

export type Transaction = Operations & {
  /**
   * Commits the transaction, and resolves with the commit timestamp. Rejects with TransactionRetryError or
   * AmbiguousCommitError.
   */
  commit(): Promise<Timestamp>;
  /** Discards the transaction's writes. Does nothing once `commit` has been called or the transaction has ended. */
  rollback(): void;
};

const ISOLATIONS: readonly Isolation[] = ["serializable", "snapshot", "read-committed"];

export class Attempt implements Transaction {
  readonly isolation: Isolation;
  readonly #coordinator: Coordinator;
  readonly #encoding: Encoding;
  /** The transaction's snapshot. Null under read committed, where each read takes its own. */
  readonly #snapshot: Snapshot | null;
  readonly #writes = new WriteBuffer();
  #readsRunning = 0;
  #isOpen = true;
  /** The error of the failed read that ended the transaction, or null. Later calls rethrow it. */
  #failure: unknown = null;

  constructor(coordinator: Coordinator, isolation: Isolation, encoding: Encoding) {
    this.isolation = isolation;
    this.#coordinator = coordinator;
    this.#encoding = encoding;
    coordinator.open?.add(coordinator.self);
    observeStep(coordinator, { kind: "begin", isolation, priority: coordinator.self.priority });
    this.#snapshot = isolation === "read-committed" ? null : new Snapshot(coordinator);
  }

  async get(key: string): Promise<string | null> {
    const { value } = await this.#readKey(encodeKey(key, this.#encoding));
    return this.#decode(value);
  }

  async scan(options: ScanOptions = {}): Promise<{ readonly key: string; readonly value: string }[]> {
    this.#requireOpen();
    const span = spanOfScan(options, this.#encoding);
    const { limit = Number.MAX_SAFE_INTEGER } = options;
    const isBackward = Boolean(options.isBackward);
    if (limit === 0 || (span.end !== null && span.end <= span.start)) return [];
    const writes = this.#writes.within(span);
    const deletions = writes.filter(({ value }) => value === null).length;
    const entriesMax = Math.min(limit + deletions, Number.MAX_SAFE_INTEGER);
    const entries = overlaid((await this.#read({ span, entriesMax, isBackward })).entries, writes);
    return (isBackward ? entries.reverse() : entries)
      .slice(0, limit)
      .map(({ key, value }) => ({ key: decodeText(key, this.#encoding), value: decodeText(value, this.#encoding) }));
  }

  put(key: string, value: string): void {
    this.#write(encodeKey(key, this.#encoding), encodeValue(value, this.#encoding), null);
  }

  delete(key: string): void {
    this.#write(encodeKey(key, this.#encoding), null, null);
  }

  async update(key: string, change: (value: string | null) => string | null): Promise<string | null> {
    const bytes = encodeKey(key, this.#encoding);
    const read = await this.#readKey(bytes);
    // A concurrent call may have written the key during the read.
    const next = change(this.#decode((this.#writes.get(bytes) ?? read).value));
    this.#write(bytes, next === null ? null : encodeValue(next, this.#encoding), read.since);
    return next;
  }

  async commit(): Promise<Timestamp> {
    this.#requireOpen();
    if (this.#readsRunning > 0) throw new TransactionUsageError("Await every read before the commit.");
    this.#isOpen = false;
    try {
      const timestamp = await this.#commitWrites();
      this.#coordinator.router.clock.update(timestamp);
      noteOutcome(this.#coordinator, "committed", timestamp);
      return timestamp;
    } catch (error) {
      const outcome = error instanceof AmbiguousCommitError ? "ambiguous" : "aborted";
      noteOutcome(this.#coordinator, outcome, 0);
      throw asFailure(error);
    }
  }

  rollback(): void {
    if (this.#isOpen) noteOutcome(this.#coordinator, "aborted", 0);
    this.#isOpen = false;
  }

  async #commitWrites(): Promise<Timestamp> {
    const snapshot = this.#snapshot;
    const timestamp = snapshot?.timestamp ?? this.#coordinator.router.clock.now();
    const buffered = this.#writes.within(ALL_KEYS);
    observeStep(this.#coordinator, { kind: "commit", writes: buffered });
    if (buffered.length === 0) return timestamp;
    // Under snapshot isolation the first committer of a key wins.
    const writes = this.isolation === "snapshot" ? buffered.map((write) => ({ ...write, since: timestamp })) : buffered;
    const mustRefresh = this.isolation === "serializable" && snapshot!.spans().length > 0;
    const { open, self } = this.#coordinator;
    const lowest = Math.max(timestamp, open?.commitFloor(self) ?? 0);
    if (mustRefresh && lowest > timestamp) await snapshot!.advance(lowest, new WaitDeadline(this.#coordinator));
    return new Commit(this.#coordinator, { writes, timestamp: lowest, snapshot: mustRefresh ? snapshot : null }).run();
  }

  #write(key: Bytes, value: Bytes | null, since: Timestamp | null): void {
    this.#requireOpen();
    this.#writes.set(key, value, since);
  }

  /**
   * Reads one key. The returned `since` is the timestamp of the read, or null if the value is the transaction's own
   * write.
   */
  async #readKey(key: Bytes): Promise<{ readonly value: Bytes | null; readonly since: Timestamp | null }> {
    this.#requireOpen();
    const own = this.#writes.get(key);
    if (own !== undefined) return { value: own.value, since: null };
    const { entries, timestamp } = await this.#read({ span: spanOf(key), entriesMax: 1, isBackward: false });
    return { value: entries[0]?.value ?? null, since: timestamp };
  }

  async #read(reading: Reading): Promise<{ readonly entries: Entry[]; readonly timestamp: Timestamp }> {
    const deadline = new WaitDeadline(this.#coordinator);
    this.#readsRunning += 1;
    try {
      for (; ; deadline.check()) {
        const snapshot = this.#snapshot ?? new Snapshot(this.#coordinator);
        try {
          return { entries: await snapshot.read(reading, deadline), timestamp: snapshot.timestamp };
        } catch (error) {
          // Under read committed, restart a scan whose refresh hit a conflict, since no other read depends on its
          // snapshot.
          if (this.#snapshot !== null || !(error instanceof TransactionRetryError && error.reason === "conflict"))
            throw error;
        }
      }
    } catch (error) {
      this.#failure ??= asFailure(error);
      this.rollback();
      throw this.#failure;
    } finally {
      this.#readsRunning -= 1;
    }
  }

  #decode(value: Bytes | null): string | null {
    return value === null ? null : decodeText(value, this.#encoding);
  }

  #requireOpen(): void {
    if (!this.#isOpen) throw this.#failure ?? new TransactionUsageError("The transaction has ended.");
  }
}

/**
 * Returns the isolation level from a transaction's options (default: "serializable"). Throws TransactionUsageError for
 * an unknown level or option.
 */
export function isolationOf(options: { readonly isolation?: Isolation }): Isolation {
  refuseUnknown("A transaction", options, { names: "isolation" }, (text) => new TransactionUsageError(text));
  const { isolation = "serializable" } = options;
  if (ISOLATIONS.includes(isolation)) return isolation;
  throw new TransactionUsageError(`isolation must be one of ${ISOLATIONS.join(", ")}.`);
}
