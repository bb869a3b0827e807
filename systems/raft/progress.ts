/**
 * A leader's view of one follower's log, and the flow control of the messages to that follower. It has three states:
 *
 * - probe: one append at a time, to find the index at which the logs agree.
 * - replicate: appends are pipelined, with up to `inflightMax` in flight (Raft thesis, section 10.2.1).
 * - snapshot: the entries that the follower needs are compacted, so a snapshot is sent, one chunk at a time.
 */
import type { Knob } from "../kit/knob.ts";
import type { NodeId, Snapshot } from "./message.ts";

export type ProgressState = "probe" | "replicate" | "snapshot";

/** The size of the first snapshot chunk, and of the smallest, if the size of chunks adapts to the link. */
export const FIRST_CHUNK_BYTES: Knob = { value: 4_096 };
/** Chunks grow while each is acknowledged within this time. It is longer than the round trip of any usable link. */
const FAST_CHUNK_US = 400_000;

/**
 * An unacknowledged append on a TCP connection counts as lost after this many heartbeat round trips. The first
 * heartbeat may have been sent before the append. The second shows that the append has arrived, and the third that no
 * acknowledgement is on its way.
 */
const SILENT_TRIPS_MAX = 3;

export class Progress {
  readonly id: NodeId;
  // The follower has durably stored the leader's log up to `match`, and `next` is the next index to send. Invariant:
  // `match < next`, and `match` never decreases.
  match = 0;
  next: number;
  state: ProgressState = "probe";
  /** True if the follower has responded since the leader last checked its quorum. */
  isRecentlyActive = true;
  /** The time of the follower's last response to this leader, or null if it has never responded. */
  heardUs: number | null = null;
  /** The highest heartbeat round that this follower has replied to. */
  ackedRound = 0;
  /** The last commit index that was sent to the follower, capped at the entries that it has or was sent. */
  sentCommit = 0;
  /**
   * The snapshot that is being sent to the follower, or null. `snapshotOffset` is the byte offset of the current chunk.
   */
  snapshot: Snapshot | null = null;
  snapshotOffset = 0;
  /** The factor for the wait before a snapshot chunk is resent. Each retry within a transfer doubles it. */
  backoff = 1;
  /** The size of the next snapshot chunk that suits the speed of the link. */
  chunkBytes: number = FIRST_CHUNK_BYTES.value;
  /**
   * True from the start of a snapshot transfer until the follower has reached the index of the leader's newest
   * snapshot.
   */
  isCatchingUp = false;
  /**
   * The end of the pause that the follower has announced for a large snapshot. Until then, the follower counts as
   * responsive although it is silent.
   */
  excusedUntilUs = 0;
  /**
   * The current round of replication (Raft thesis, section 4.2.1), in which the follower stores the entries after
   * `from` up to `index`. It is fast if it ends before `endUs`. `before` is the number of entries in the previous
   * round, or 0 if that round was slow.
   */
  #round = { from: 0, index: 0, endUs: 0, before: 0 };
  #isProbeOut = false;
  /** The time of the last progress. Messages that are still unacknowledged long after it are considered lost. */
  #progressUs: number;
  /**
   * The number of heartbeat round trips since replication to the follower last advanced. The next round trip is
   * complete when the follower acknowledges a heartbeat round above `#tripRound`.
   */
  #silentTrips = 0;
  #tripRound = 0;
  /** The time at which the current snapshot chunk was first sent. */
  #chunkUs = 0;
  /** The last log index of each unacknowledged append, in the order of sending. */
  readonly #inflight: number[] = [];
  readonly #inflightMax: number;

  constructor(id: NodeId, next: number, inflightMax: number, nowUs: number) {
    this.id = id;
    this.next = next;
    this.#inflightMax = inflightMax;
    this.#progressUs = nowUs;
  }

  heard(nowUs: number): void {
    this.isRecentlyActive = true;
    this.heardUs = nowUs;
  }

  /** Returns true if flow control allows no further message until a reply arrives or `retry` is called. */
  isPaused(): boolean {
    return this.state === "replicate" ? this.#inflight.length >= this.#inflightMax : this.#isProbeOut;
  }

  /**
   * Returns true if the follower is in the replicate state, and at most `entries` entries behind `lastIndex`. If its
   * last round of replication took less than an election timeout, it may also lag by the size of that round, because a
   * busy leader always has that many entries in flight.
   */
  isWithin(entries: number, lastIndex: number, nowUs: number): boolean {
    const inFlight = nowUs < this.#round.endUs ? this.#round.before : 0;
    return this.state === "replicate" && this.match + entries + inFlight >= lastIndex;
  }

  /**
   * Starts the next round of replication (Raft thesis, section 4.2.1) if the follower has stored all entries of the
   * current round. The new round covers the log up to `lastIndex`, and counts as fast if it ends within `fastUs`.
   */
  advanceRound(lastIndex: number, fastUs: number, nowUs: number): void {
    const { from, index, endUs } = this.#round;
    if (this.match < index) return;
    const before = nowUs < endUs ? index - from : 0;
    this.#round = { from: this.match, index: lastIndex, endUs: nowUs + fastUs, before };
  }

  /**
   * Records that an append with the entries up to `lastIndex`, or a snapshot chunk, was sent. Without entries,
   * `lastIndex` is `next - 1`.
   */
  sent(lastIndex: number, nowUs: number): void {
    if (this.state !== "replicate") {
      this.#isProbeOut = true;
      this.#progressed(nowUs);
      return;
    }
    if (lastIndex < this.next) return;
    if (this.#inflight.length === 0) this.#progressed(nowUs);
    this.#inflight.push(lastIndex);
    this.next = lastIndex + 1;
  }

  /** Records that the follower has acknowledged the log up to `index`. Returns true if that advances `match`. */
  acknowledge(index: number, nowUs: number): boolean {
    const hasAdvanced = index > this.match;
    if (hasAdvanced) this.match = index;
    if (this.next <= index) this.next = index + 1;
    while (this.#inflight.length > 0 && this.#inflight[0]! <= index) this.#inflight.shift();
    this.#progressed(nowUs);
    const isSnapshotCovered = this.snapshot !== null && index >= this.snapshot.index;
    if (this.state === "probe" || isSnapshotCovered) {
      this.#enter("replicate");
      this.next = this.match + 1;
    }
    return hasAdvanced;
  }

  /** Enters the probe state, and continues from the index `next`, but never from an acknowledged index. */
  backTrack(next: number): void {
    this.next = Math.max(next, this.match + 1);
    this.#enter("probe");
  }

  startSnapshot(snapshot: Snapshot, nowUs: number): void {
    this.#enter("snapshot");
    this.isCatchingUp = true;
    this.backoff = 1;
    this.chunkBytes = FIRST_CHUNK_BYTES.value;
    this.#chunkUs = nowUs;
    this.snapshot = snapshot;
    this.snapshotOffset = 0;
  }

  /**
   * Adapts the size of the next chunk to the time that the last one took. The size doubles up to `bytesMax` if that was
   * less than `FAST_CHUNK_US`, and halves if it was more than twice as long. A chunk that occupies the link for seconds
   * would delay heartbeats, and make the follower's attempts to connect time out.
   */
  resizeChunks(bytesMax: number, nowUs: number): void {
    const tookUs = nowUs - this.#chunkUs;
    this.#chunkUs = nowUs;
    if (tookUs < FAST_CHUNK_US && this.chunkBytes < bytesMax) this.chunkBytes *= 2;
    else if (tookUs > 2 * FAST_CHUNK_US && this.chunkBytes > FIRST_CHUNK_BYTES.value) this.chunkBytes /= 2;
  }

  /** Records that the follower has requested the snapshot chunk at `offset`. */
  snapshotProgressed(offset: number, nowUs: number): void {
    this.snapshotOffset = offset;
    // After the last chunk, stay paused until the follower acknowledges the installed snapshot.
    this.#isProbeOut = this.snapshot !== null && offset >= this.snapshot.data.length;
    this.#progressUs = nowUs;
  }

  /**
   * Returns true if messages are outstanding and there was no progress for `timeoutUs`. The messages or their replies
   * are then presumed lost.
   */
  isStalled(nowUs: number, timeoutUs: number): boolean {
    const hasSent = this.state === "replicate" ? this.#inflight.length > 0 : this.#isProbeOut;
    return hasSent && nowUs - this.#progressUs >= timeoutUs;
  }

  /**
   * Counts a heartbeat round trip if the follower's latest reply has completed one. Call it after each heartbeat reply,
   * with the leader's latest heartbeat round.
   */
  countTrip(round: number): void {
    if (this.ackedRound <= this.#tripRound) return;
    this.#tripRound = round;
    this.#silentTrips += 1;
  }

  /**
   * True if an unacknowledged append or its reply may still be queued in a connection. A timeout cannot decide that,
   * because a loaded link may delay messages for any time, so this counts heartbeat round trips.
   */
  get mayBeQueued(): boolean {
    return this.state !== "snapshot" && this.#silentTrips < SILENT_TRIPS_MAX;
  }

  #progressed(nowUs: number): void {
    this.#progressUs = nowUs;
    this.#silentTrips = 0;
  }

  /** Treats the outstanding messages as lost, so that they are sent again. */
  retry(): void {
    if (this.state === "replicate") this.backTrack(this.match + 1);
    this.#isProbeOut = false;
    this.backoff *= 2;
    // The whole snapshot was sent, but not acknowledged. Resend the first chunk, which makes a follower that has the
    // snapshot acknowledge it again.
    if (this.snapshot !== null && this.snapshotOffset >= this.snapshot.data.length) this.snapshotOffset = 0;
  }

  #enter(state: ProgressState): void {
    this.state = state;
    this.snapshot = null;
    this.#isProbeOut = false;
    this.#inflight.length = 0;
  }
}
