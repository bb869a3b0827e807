/**
 * A bounded buffer of the operations that a replica has applied, both its own and other actors'. It keeps each
 * operation until all peers have acknowledged it.
 *
 * The log is in causal order. The replica sends its own operations at once. It relays another actor's operation only if
 * a peer still lacks it after `RELAY_ROUNDS` rounds, because the originator normally sends it but may be down. Sending
 * is pipelined, and restarts from the last acknowledgement after `RETRY_ROUNDS` rounds without progress, or when a peer
 * reports a gap.
 */
import { type Actor, Clock } from "../causal/clock.ts";
import type { OperationRecord } from "./record.ts";

const RELAY_ROUNDS = 4;
const RETRY_ROUNDS = 3;

export type OpLogOptions = {
  readonly peers: readonly string[];
  readonly own: Actor;
  /** Maximum number of operations that are kept for unresponsive peers. */
  readonly countMax: number;
};

type Entry = { readonly record: OperationRecord; readonly bytes: number; readonly round: number };
/**
 * The progress of one peer. `known` is the version vector that it has acknowledged as durable, `sent` covers the
 * operations sent since the last retry, and `quietRounds` counts rounds without progress.
 */
type Progress = { known: Clock; sent: Clock; quietRounds: number };

export class OpLog {
  readonly #options: OpLogOptions;
  // Invariant: the entries are in causal order. For each actor, they include all operations from `first` to `last` in
  // #firsts.
  #entries: Entry[] = [];
  readonly #firsts: Map<Actor, { first: number; last: number }> = new Map();
  readonly #peers: Map<string, Progress>;
  #round = 0;

  constructor(options: OpLogOptions) {
    this.#options = options;
    this.#peers = new Map(
      options.peers.map((peer) => [peer, { known: new Clock(), sent: new Clock(), quietRounds: 0 }]),
    );
  }

  get size(): number {
    return this.#entries.length;
  }

  /**
   * Appends an operation that was just applied, whose encoding has `bytes` bytes. Evicts the oldest operation if the
   * log is full.
   */
  append(record: OperationRecord, bytes: number): void {
    this.#entries.push({ record, bytes, round: this.#round });
    const range = this.#firsts.get(record.actor);
    // A state transfer delivers operations without logging them, which leaves a gap. Start a new range for the actor
    // then.
    if (range === undefined || range.last + 1 !== record.sequence)
      this.#firsts.set(record.actor, { first: record.sequence, last: record.sequence });
    else range.last = record.sequence;
    if (this.#entries.length > this.#options.countMax) this.#drop(1);
  }

  /**
   * Records that the peer holds the updates in `durable` on disk. Returns the peer's previously acknowledged version
   * vector.
   */
  acknowledge(peer: string, durable: Clock): Clock {
    const progress = this.#peers.get(peer);
    if (progress === undefined) return durable;
    const before = progress.known.copy();
    if (before.covers(durable)) return before;
    progress.known.merge(durable);
    progress.quietRounds = 0;
    this.#dropKnown();
    return before;
  }

  /** Resets a peer's progress after it has restarted, because it may have lost updates that it had acknowledged. */
  forget(peer: string): void {
    const progress = this.#peers.get(peer);
    if (progress !== undefined) Object.assign(progress, { known: new Clock(), sent: new Clock(), quietRounds: 0 });
  }

  /** Restarts sending to the peer from its last acknowledgement. Called when the peer reports a gap. */
  rewind(peer: string): void {
    const progress = this.#peers.get(peer);
    if (progress !== undefined) Object.assign(progress, { sent: new Clock(), quietRounds: 0 });
  }

  /** Returns the number of peers that have acknowledged the operation as durable. */
  countAcked({ actor, sequence }: { readonly actor: Actor; readonly sequence: number }): number {
    let count = 0;
    for (const { known } of this.#peers.values()) if (known.get(actor) >= sequence) count += 1;
    return count;
  }

  /**
   * Returns unsent operations that the peer lacks, in causal order, and marks them as sent. It takes as many as fit in
   * `bytesMax`, but at least one. The replica's own operations are included only up to sequence number `ownMax`.
   */
  take(
    peer: string,
    bytesMax: number,
    ownMax: number,
  ): { readonly entries: OperationRecord[]; readonly bytes: number } {
    const entries: OperationRecord[] = [];
    let bytes = 0;
    const progress = this.#peers.get(peer);
    if (progress === undefined) return { entries, bytes };
    const { known, sent } = progress;
    for (const entry of this.#entries) {
      const { actor, sequence } = entry.record;
      const isOwn = actor === this.#options.own;
      if (sequence <= Math.max(known.get(actor), sent.get(actor))) continue;
      if (isOwn ? sequence > ownMax : entry.round + RELAY_ROUNDS > this.#round) continue;
      if (bytes > 0 && bytes + entry.bytes > bytesMax) break;
      entries.push(entry.record);
      bytes += entry.bytes;
      sent.raise(actor, sequence);
    }
    return { entries, bytes };
  }

  /**
   * True if the peer lacks an update in `seen` that this log cannot supply, so that it needs a transfer of the whole
   * state.
   */
  needsState(peer: string, seen: Clock): boolean {
    const known = this.#peers.get(peer)?.known;
    if (known === undefined) return false;
    return seen.some((actor, count) => {
      const next = known.get(actor) + 1;
      if (next > count) return false;
      const range = this.#firsts.get(actor);
      // An update after `range.last` arrived here in a state transfer, so it is not in the log.
      return range === undefined || next < range.first || next > range.last;
    });
  }

  endRound(): void {
    this.#round += 1;
    this.#dropKnown(); // Peers may have acknowledged an operation before it arrived here.
    for (const progress of this.#peers.values()) {
      if (progress.known.covers(progress.sent)) progress.quietRounds = 0;
      else if (++progress.quietRounds >= RETRY_ROUNDS) Object.assign(progress, { sent: new Clock(), quietRounds: 0 });
    }
  }

  #dropKnown(): void {
    const isEverywhere = ({ record }: Entry): boolean => this.countAcked(record) === this.#peers.size;
    let count = 0;
    while (count < this.#entries.length && isEverywhere(this.#entries[count]!)) count += 1;
    this.#drop(count);
  }

  #drop(count: number): void {
    if (count === 0) return;
    for (const { record } of this.#entries.slice(0, count)) {
      const range = this.#firsts.get(record.actor)!; // Every entry is in or before its actor's range.
      if (record.sequence < range.first) continue;
      if (record.sequence === range.last) this.#firsts.delete(record.actor);
      else range.first = record.sequence + 1;
    }
    this.#entries = this.#entries.slice(count);
  }
}

/** Exported so that the protocol monitor's deadlines follow any change of these constants. */
export { RELAY_ROUNDS, RETRY_ROUNDS };
