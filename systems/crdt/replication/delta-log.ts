/**
 * A bounded buffer of the deltas of a replica's own updates. It keeps each delta until every peer has acknowledged it.
 *
 * Sending is pipelined: each round sends new deltas without waiting for acknowledgements. If a peer acknowledges
 * nothing for `RETRY_ROUNDS` rounds, or reports a gap, sending restarts from its last acknowledgement. A peer that
 * lacks a delta which was already evicted needs the whole state.
 */
import type { CrdtType } from "../crdt.ts";

const RETRY_ROUNDS = 3;

export type DeltaLogOptions = {
  readonly peers: readonly string[];
  /** Maximum number of deltas that are kept for unresponsive peers. */
  readonly countMax: number;
  /** The sequence number of the actor's last update before the log was created, or 0 if it has made none. */
  readonly after: number;
};

/** What to send to a peer next: nothing, one delta that joins updates `from` to `through`, or the whole state. */
export type Need<S> =
  | { readonly kind: "nothing" }
  | { readonly kind: "delta"; readonly delta: S; readonly from: number; readonly through: number }
  | { readonly kind: "state" };

type Entry<S> = { readonly delta: S; readonly bytes: number };
/**
 * The sequence numbers up to which a peer has acknowledged and been sent deltas, and the rounds since it last made
 * progress. Invariant: acked <= sent <= last.
 */
type Progress = { acked: number; sent: number; quietRounds: number };

export class DeltaLog<S, O> {
  readonly #type: CrdtType<S, O>;
  readonly #countMax: number;
  // Invariant: entry i has the sequence number #first + i. Every lower number was acknowledged by all peers, or
  // evicted.
  #entries: Entry<S>[] = [];
  #first: number;
  readonly #peers: Map<string, Progress>;

  constructor(type: CrdtType<S, O>, options: DeltaLogOptions) {
    this.#type = type;
    this.#countMax = options.countMax;
    this.#first = options.after + 1;
    this.#peers = new Map(options.peers.map((peer) => [peer, { acked: 0, sent: 0, quietRounds: 0 }]));
  }

  /** The sequence number of the actor's last update, or 0 if it has made none. */
  get last(): number {
    return this.#first + this.#entries.length - 1;
  }

  get size(): number {
    return this.#entries.length;
  }

  /**
   * Appends a delta whose encoding has `bytes` bytes, and returns its sequence number. Evicts the oldest delta if the
   * log is full.
   */
  append(delta: S, bytes: number): number {
    this.#entries.push({ delta, bytes });
    if (this.#entries.length > this.#countMax) this.#drop(1);
    return this.last;
  }

  /**
   * Records that the peer has all updates up to `through`, and drops the deltas that all peers have. Returns the peer's
   * previous acknowledgement.
   */
  acknowledge(peer: string, through: number): number {
    const progress = this.#peers.get(peer);
    if (progress === undefined) return through;
    const before = progress.acked;
    if (through > before) {
      progress.acked = Math.min(through, this.last);
      progress.sent = Math.max(progress.sent, progress.acked);
      progress.quietRounds = 0;
      let least = this.last;
      for (const { acked } of this.#peers.values()) least = Math.min(least, acked);
      this.#drop(least - this.#first + 1);
    }
    return before;
  }

  /** Resets a peer's progress after it has restarted, because it may have lost updates that it had acknowledged. */
  forget(peer: string): void {
    const progress = this.#peers.get(peer);
    if (progress !== undefined) Object.assign(progress, { acked: 0, sent: 0, quietRounds: 0 });
  }

  /** Restarts sending to the peer from its last acknowledgement. Called when the peer reports a gap. */
  rewind(peer: string): void {
    const progress = this.#peers.get(peer);
    if (progress !== undefined) progress.sent = progress.acked;
  }

  /** Returns the number of peers that have acknowledged all updates up to `through`. */
  countAcked(through: number): number {
    let count = 0;
    for (const { acked } of this.#peers.values()) if (acked >= through) count += 1;
    return count;
  }

  /**
   * Returns what to send to the peer next, and marks it as sent. It joins unsent deltas up to sequence number `limit`
   * while they fit in `bytesMax`, but at least one.
   */
  take(peer: string, bytesMax: number, limit: number): Need<S> {
    const progress = this.#peers.get(peer);
    if (progress === undefined || progress.sent >= limit) return { kind: "nothing" };
    if (progress.sent + 1 < this.#first) return { kind: "state" };
    const delta = this.#type.create();
    const from = progress.sent + 1;
    let bytes = 0;
    while (progress.sent < limit) {
      // The index is in range, because #first <= sent + 1 <= limit <= last.
      const next = this.#entries[progress.sent + 1 - this.#first]!;
      if (bytes > 0 && bytes + next.bytes > bytesMax) break;
      this.#type.merge(delta, next.delta);
      bytes += next.bytes;
      progress.sent += 1;
    }
    return { kind: "delta", delta, from, through: progress.sent };
  }

  /** True if the log still has all deltas from sequence number `from` on. */
  covers(from: number): boolean {
    return from >= this.#first;
  }

  endRound(): void {
    for (const progress of this.#peers.values()) {
      if (progress.sent === progress.acked) progress.quietRounds = 0;
      else if (++progress.quietRounds >= RETRY_ROUNDS) {
        progress.sent = progress.acked;
        progress.quietRounds = 0;
      }
    }
  }

  #drop(count: number): void {
    if (count <= 0) return;
    this.#entries = this.#entries.slice(count);
    this.#first += count;
  }
}

/** Exported so that the protocol monitor's deadlines follow any change of this constant. */
export { RETRY_ROUNDS };
