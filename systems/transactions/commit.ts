/**
 * The coordinator's side of a commit. Writes within one range commit in one phase. Otherwise the coordinator writes
 * intents, refreshes its reads if the timestamp moved, and commits the transaction record.
 */
import type { Timer } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { RangesError } from "../ranges/errors.ts";
import { contains, type Span } from "../ranges/keys.ts";
import type { CommitLocks } from "./commit-locks.ts";
import { type Coordinator, observeStep, WaitDeadline } from "./coordinator.ts";
import { AmbiguousCommitError, TransactionRetryError } from "./errors.ts";
import { ANCHOR_BYTES_MAX, type Blocker, type GuardedWrite, type Owner, PROTOCOL, recordKeyOf } from "./protocol.ts";
import type { Footprint, Request, Response } from "./protocol.ts";
import { bestEffort, groupBlockers, push } from "./recovery.ts";
import { batchesOf, expected, resolveSpans, scatter, send } from "./scatter.ts";
import type { Snapshot } from "./snapshot.ts";
import { sizeOfWrite } from "./write-buffer.ts";

/** Other transactions may abort a committing transaction once it has missed this many heartbeats. */
const HEARTBEATS_MISSED_MAX = 4;
/** Maximum number of key spans in the record of a large transaction, which lists spans instead of keys. */
const SPANS_MAX = 64;

export type Committing = {
  /** The transaction's writes in ascending key order. There is at least one. */
  readonly writes: readonly GuardedWrite[];
  /** The lowest timestamp at which the transaction may commit. */
  readonly timestamp: Timestamp;
  /** The snapshot whose reads must still be valid at the commit timestamp, or null if no reads need checking. */
  readonly snapshot: Snapshot | null;
  /** The locks that must still be held at the commit timestamp. Only a locking transaction has them. */
  readonly locks?: CommitLocks;
};

export class Commit {
  readonly #coordinator: Coordinator;
  readonly #writes: readonly GuardedWrite[];
  readonly #snapshot: Snapshot | null;
  readonly #locks: CommitLocks | undefined;
  #deadline: WaitDeadline;
  #timestamp: Timestamp;
  #heartbeat: Timer | null = null;
  /**
   * True once the commit has failed, or a heartbeat has found the transaction aborted. No further intents are then
   * written.
   */
  #isLost = false;

  constructor(coordinator: Coordinator, { writes, timestamp, snapshot, locks }: Committing) {
    this.#coordinator = coordinator;
    this.#writes = writes;
    this.#timestamp = timestamp;
    this.#snapshot = snapshot;
    this.#locks = locks;
    this.#deadline = new WaitDeadline(coordinator);
  }

  /**
   * Commits the transaction, and resolves with the commit timestamp. After any error other than AmbiguousCommitError,
   * the transaction can never take effect.
   */
  async run(): Promise<Timestamp> {
    const batches = batchesOf(this.#writes, sizeOfWrite, this.#coordinator.limits.requestBytesMax);
    if (batches.length > 1) return (await this.#inParts(batches)) ?? this.#inTwoPhases(batches);
    const bounds = await this.#coordinator.router.boundsOf(PROTOCOL.prefix, this.#writes[0]!.key);
    const timestamp = contains(bounds, this.#writes.at(-1)!.key) ? await this.#inOnePhase(bounds) : null;
    return timestamp ?? this.#inTwoPhases(batches);
  }

  /**
   * Tries to commit a large transaction without intents, which requires an embedded store and no reads to refresh.
   * Returns the commit timestamp, or null to fall back to two phases.
   */
  async #inParts(parts: readonly (readonly GuardedWrite[])[]): Promise<Timestamp | null> {
    const { open, self } = this.#coordinator;
    if (open === null || this.#snapshot !== null) return null;
    return open.commitInParts({ txn: self.id, parts, verify: (timestamp) => this.#locks?.forRecord(timestamp) });
  }

  /**
   * Tries a one-phase commit. Returns the commit timestamp, or null if the range declines and two phases are needed.
   */
  async #inOnePhase(bounds: Span): Promise<Timestamp | null> {
    const writes = this.#writes;
    const reads = this.#snapshot?.spans() ?? [];
    const txn = this.#coordinator.self.id;
    const locking = this.#locks && (await this.#locks.forOnePhase(bounds, this.#timestamp));
    for (; ; this.#deadline.check()) {
      const request = { kind: "one-phase", txn, timestamp: this.#timestamp, writes, reads, locking } as const;
      const response = await this.#sendDeciding(writes[0]!.key, request);
      if (response.kind === "declined") return null;
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind !== "blocked") return expected(response, "status").timestamp;
      await this.#clearBlockers(response.blockers);
    }
  }

  async #inTwoPhases(batches: readonly (readonly GuardedWrite[])[]): Promise<Timestamp> {
    const { host, router, self } = this.#coordinator;
    const footprint = footprintOf(batches);
    const anchor = this.#writes[0]!.key.slice(0, ANCHOR_BYTES_MAX);
    const isPushable = this.#snapshot === null && this.#locks === undefined;
    const owner = { ...self, anchor, expires: this.#expiry(), isPushable };
    observeStep(this.#coordinator, { kind: "prepare", expires: owner.expires });
    this.#keepAlive(owner);
    try {
      for (const batch of batches) {
        await scatter(
          router,
          batch,
          ({ key }) => key,
          (key, writes) => this.#writeIntents(owner, key, writes),
        );
        if (batches.length > 1) this.#deadline = new WaitDeadline(this.#coordinator);
      }
      host.mark("txn.prepared");
      const timestamp = await this.#commitRecord(owner, footprint);
      this.#heartbeat?.cancel();
      // Wait until a large transaction's intents are resolved. Otherwise a client could write intents faster than they
      // are resolved, and block its own next reads.
      if (footprint.spans !== undefined) await bestEffort(resolveSpans(router, owner.id, timestamp, footprint.spans));
      return timestamp;
    } catch (error) {
      this.#isLost = true;
      // Roll back even after an ambiguous commit. That is safe, because the transaction record keeps whichever outcome
      // arrives first.
      host.spawn("txn-rollback", () =>
        bestEffort(send(router, recordKeyOf(owner), { kind: "rollback", owner, ...footprint })),
      );
      throw error;
    } finally {
      this.#heartbeat?.cancel();
    }
  }

  /** Writes intents in the range that holds `key`, and returns the writes that belong to later ranges. */
  async #writeIntents(owner: Owner, key: Bytes, writes: readonly GuardedWrite[]): Promise<GuardedWrite[]> {
    for (; ; this.#deadline.check()) {
      if (this.#isLost) throw new TransactionRetryError("aborted");
      const request = { kind: "intents", owner, timestamp: this.#timestamp, writes } as const;
      const response = await send(this.#coordinator.router, key, request);
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind !== "blocked") {
        const { end, timestamp } = expected(response, "done");
        this.#timestamp = Math.max(this.#timestamp, timestamp);
        return writes.filter((write) => end !== null && write.key >= end);
      }
      await this.#clearBlockers(response.blockers);
    }
  }

  async #commitRecord(owner: Owner, footprint: Footprint): Promise<Timestamp> {
    for (let timestamp = this.#timestamp; ; this.#deadline.check()) {
      if (this.#snapshot !== null && this.#snapshot.timestamp < timestamp)
        await this.#snapshot.advance(timestamp, this.#deadline);
      if (this.#locks !== undefined) await this.#locks.forRecord(timestamp);
      const response = await this.#sendDeciding(recordKeyOf(owner), { kind: "commit", owner, timestamp, ...footprint });
      const record = expected(response, "status");
      if (record.status === "committed") return record.timestamp;
      if (record.status === "aborted") throw new TransactionRetryError("aborted");
      timestamp = record.timestamp;
    }
  }

  /**
   * Sends a request that commits the transaction if it is applied. Throws AmbiguousCommitError if its outcome is
   * unknown.
   */
  async #sendDeciding(key: Bytes, request: Request): Promise<Response> {
    try {
      return await send(this.#coordinator.router, key, request);
    } catch (error) {
      throw error instanceof RangesError && error.code === "ambiguous" ? new AmbiguousCommitError() : error;
    }
  }

  /**
   * Clears other transactions' intents that block a write: aborts their owners if those are younger, and resolves the
   * intents. Backs off if an owner is still pending.
   */
  async #clearBlockers(blockers: readonly Blocker[]): Promise<void> {
    const { router, self } = this.#coordinator;
    const pending = await Promise.all(groupBlockers(blockers).map((blocking) => push(router, blocking, self, null)));
    if (pending.some((lowest) => lowest !== null)) await this.#deadline.pause();
  }

  /**
   * Returns the time at which the transaction expires without further heartbeats, measured from the fastest clock that
   * the offset bound allows.
   */
  #expiry(): Timestamp {
    const { router, limits } = this.#coordinator;
    return router.clock.upperBound() + HEARTBEATS_MISSED_MAX * limits.heartbeatUs;
  }

  #keepAlive(owner: Owner): void {
    const { host, router, limits } = this.#coordinator;
    const beat = async (): Promise<void> => {
      const expires = this.#expiry();
      observeStep(this.#coordinator, { kind: "heartbeat", expires });
      const response = await send(router, recordKeyOf(owner), { kind: "heartbeat", owner, expires });
      if (expected(response, "status").status === "aborted") this.#isLost = true;
    };
    this.#heartbeat = host.timers.after(limits.heartbeatUs, () => {
      this.#keepAlive(owner);
      return bestEffort(beat());
    });
  }
}

function footprintOf(batches: readonly (readonly GuardedWrite[])[]): Footprint {
  if (batches.length === 1) return { keys: batches[0]!.map(({ key }) => key) };
  const groups = batchesOf(batches, () => 1, Math.ceil(batches.length / SPANS_MAX));
  return {
    keys: [],
    spans: groups.map((group) => ({ start: group[0]![0]!.key, end: `${group.at(-1)!.at(-1)!.key}\0` })),
  };
}
