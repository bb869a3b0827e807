/** The coordinator's side of a commit: one phase within one range; otherwise intents, a refresh, and the record. */
import type { Timer } from "../../sim/host.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { RangesError } from "../ranges/errors.ts";
import { contains } from "../ranges/keys.ts";
import { type Coordinator, observeStep, Patience } from "./coordinator.ts";
import { AmbiguousCommitError, TransactionRetryError } from "./errors.ts";
import { ANCHOR_BYTES_MAX, type Blocker, type GuardedWrite, type Owner, PROTOCOL, recordKeyOf } from "./protocol.ts";
import type { Request, Response } from "./protocol.ts";
import { bestEffort, obstaclesOf, push } from "./recovery.ts";
import { expected, scatter, send } from "./scatter.ts";
import type { Snapshot } from "./snapshot.ts";

/** Others may abort a transaction once it has missed this many. */
const HEARTBEATS_MISSED_MAX = 4;

export type Committing = {
  /** Ascending, and at least one. */
  readonly writes: readonly GuardedWrite[];
  /** The lowest timestamp for the commit. */
  readonly timestamp: Timestamp;
  /** Its reads must still hold at the timestamp of the commit. */
  readonly snapshot: Snapshot | null;
};

export class Commit {
  readonly #coordinator: Coordinator;
  readonly #writes: readonly GuardedWrite[];
  readonly #snapshot: Snapshot | null;
  readonly #patience: Patience;
  #timestamp: Timestamp;
  #heartbeat: Timer | null = null;
  /** It has failed, or a heartbeat has found its record aborted: no further intent is worth writing. */
  #isLost = false;

  constructor(coordinator: Coordinator, { writes, timestamp, snapshot }: Committing) {
    this.#coordinator = coordinator;
    this.#writes = writes;
    this.#timestamp = timestamp;
    this.#snapshot = snapshot;
    this.#patience = new Patience(coordinator);
  }

  /** Resolves with the timestamp of the commit. After any error but AmbiguousCommitError, it can never take effect. */
  async run(): Promise<Timestamp> {
    const bounds = await this.#coordinator.router.boundsOf(PROTOCOL.prefix, this.#writes[0]!.key);
    const timestamp = contains(bounds, this.#writes.at(-1)!.key) ? await this.#inOnePhase() : null;
    return timestamp ?? this.#inTwoPhases();
  }

  /** Null if the range declines. */
  async #inOnePhase(): Promise<Timestamp | null> {
    const writes = this.#writes;
    const reads = this.#snapshot?.spans() ?? [];
    const txn = this.#coordinator.self.id;
    for (; ; this.#patience.check()) {
      const request = { kind: "one-phase", txn, timestamp: this.#timestamp, writes, reads } as const;
      const response = await this.#sendDeciding(writes[0]!.key, request);
      if (response.kind === "declined") return null;
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind !== "blocked") return expected(response, "status").timestamp;
      await this.#getPast(response.blockers);
    }
  }

  async #inTwoPhases(): Promise<Timestamp> {
    const { host, router, self } = this.#coordinator;
    const keys = this.#writes.map(({ key }) => key);
    const anchor = keys[0]!.slice(0, ANCHOR_BYTES_MAX);
    const owner = { ...self, anchor, expires: this.#expiry(), isPushable: this.#snapshot === null };
    observeStep(this.#coordinator, { kind: "prepare", expires: owner.expires });
    this.#keepAlive(owner);
    try {
      await scatter(
        router,
        this.#writes,
        ({ key }) => key,
        (key, writes) => this.#writeIntents(owner, key, writes),
      );
      host.mark("txn.prepared");
      return await this.#commitRecord(owner, keys);
    } catch (error) {
      this.#isLost = true;
      // After an ambiguous commit too: the record takes whichever comes first.
      host.spawn("txn-rollback", () => bestEffort(send(router, recordKeyOf(owner), { kind: "rollback", owner, keys })));
      throw error;
    } finally {
      this.#heartbeat?.cancel();
    }
  }

  /** Returns the writes that lie beyond the range of `key`. */
  async #writeIntents(owner: Owner, key: Bytes, writes: readonly GuardedWrite[]): Promise<GuardedWrite[]> {
    for (; ; this.#patience.check()) {
      if (this.#isLost) throw new TransactionRetryError("aborted");
      const request = { kind: "intents", owner, timestamp: this.#timestamp, writes } as const;
      const response = await send(this.#coordinator.router, key, request);
      if (response.kind === "refused") throw new TransactionRetryError(response.reason);
      if (response.kind !== "blocked") {
        const { end, timestamp } = expected(response, "done");
        this.#timestamp = Math.max(this.#timestamp, timestamp);
        return writes.filter((write) => end !== null && write.key >= end);
      }
      await this.#getPast(response.blockers);
    }
  }

  async #commitRecord(owner: Owner, keys: readonly Bytes[]): Promise<Timestamp> {
    for (let timestamp = this.#timestamp; ; this.#patience.check()) {
      if (this.#snapshot !== null && this.#snapshot.timestamp < timestamp)
        await this.#snapshot.advance(timestamp, this.#patience);
      const response = await this.#sendDeciding(recordKeyOf(owner), { kind: "commit", owner, timestamp, keys });
      const record = expected(response, "status");
      if (record.status === "committed") return record.timestamp;
      if (record.status === "aborted") throw new TransactionRetryError("aborted");
      timestamp = record.timestamp;
    }
  }

  /** Sends a request that commits the transaction if it is applied. */
  async #sendDeciding(key: Bytes, request: Request): Promise<Response> {
    try {
      return await send(this.#coordinator.router, key, request);
    } catch (error) {
      throw error instanceof RangesError && error.code === "ambiguous" ? new AmbiguousCommitError() : error;
    }
  }

  /** Resolves the intents, after aborting their owners if those are younger, or else pauses. */
  async #getPast(blockers: readonly Blocker[]): Promise<void> {
    const { router, self } = this.#coordinator;
    const pending = await Promise.all(obstaclesOf(blockers).map((obstacle) => push(router, obstacle, self, null)));
    if (pending.some((lowest) => lowest !== null)) await this.#patience.pause();
  }

  /** On the fastest clock there can be. */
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
