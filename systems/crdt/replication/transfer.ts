/**
 * State transfer in pieces. A state that exceeds one round's byte budget is sent over several rounds, at the receiver's
 * pace.
 *
 * The receiver sends "want" to request the bytes from an offset. The sender keeps one fixed encoding per peer, and
 * replies with one piece that fits its remaining budget. The receiver requests a lost piece again in its next round.
 * Either side drops a transfer after `IDLE_ROUNDS_MAX` rounds without activity. Pieces of different encodings are never
 * mixed, because each transfer has a new number, and every message names the boots of both sides.
 */
import { concatenate } from "../../kit/bytes.ts";
import type { Part } from "./message.ts";

const IDLE_ROUNDS_MAX = 8;

type Outgoing = { readonly transfer: number; readonly bytes: Uint8Array; idleRounds: number };

/** The outgoing state transfers of a replica, at most one per peer. */
export class Outbox {
  readonly #transfers: Map<string, Outgoing> = new Map();
  #last = 0;

  /**
   * Starts a transfer of `bytes` to the peer, replacing any earlier transfer to it. Returns the new transfer's number.
   */
  begin(peer: string, bytes: Uint8Array): number {
    this.#last += 1;
    this.#transfers.set(peer, { transfer: this.#last, bytes, idleRounds: 0 });
    return this.#last;
  }

  /**
   * Returns the piece of a transfer that starts at `offset`, with at most `bytesMax` bytes. Returns null if there is no
   * such transfer or offset, or if `bytesMax` is 0.
   */
  piece(peer: string, transfer: number, offset: number, bytesMax: number): Part | null {
    const found = this.#transfers.get(peer);
    if (found === undefined || found.transfer !== transfer || offset >= found.bytes.length || bytesMax <= 0)
      return null;
    found.idleRounds = 0;
    const bytes = found.bytes.slice(offset, offset + bytesMax);
    return { type: "part", transfer, offset, total: found.bytes.length, bytes };
  }

  has(peer: string, transfer: number): boolean {
    return this.#transfers.get(peer)?.transfer === transfer;
  }

  isSending(peer: string): boolean {
    return this.#transfers.has(peer);
  }

  /** Cancels the transfer to a peer. Called when that peer has restarted. */
  forget(peer: string): void {
    this.#transfers.delete(peer);
  }

  endRound(): void {
    for (const [peer, transfer] of this.#transfers) {
      transfer.idleRounds += 1;
      if (transfer.idleRounds > IDLE_ROUNDS_MAX) this.#transfers.delete(peer);
    }
  }
}

type Incoming = {
  readonly transfer: number;
  readonly total: number;
  readonly parts: Uint8Array[];
  length: number;
  idleRounds: number;
};

/**
 * The incoming state transfers of a replica, at most one per peer. A transfer of more than `bytesMax` bytes is ignored.
 */
export class Inbox {
  readonly #transfers: Map<string, Incoming> = new Map();
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Adds a received piece. Returns the whole state's bytes once the transfer is complete, and null otherwise. An
   * out-of-order piece is dropped, and will be requested again.
   */
  add(peer: string, part: Part): Uint8Array | null {
    if (part.total > this.#bytesMax) return null;
    let found = this.#transfers.get(peer);
    if (found === undefined || found.transfer < part.transfer) {
      found = { transfer: part.transfer, total: part.total, parts: [], length: 0, idleRounds: 0 };
      this.#transfers.set(peer, found);
    }
    if (found.transfer !== part.transfer || part.offset !== found.length || part.total !== found.total) return null;
    found.parts.push(part.bytes);
    found.length += part.bytes.length;
    found.idleRounds = 0;
    if (found.length < found.total) return null;
    this.#transfers.delete(peer);
    return concatenate(found.parts);
  }

  /** Drops the transfers that have been idle too long. For each remaining one, returns the offset to request next. */
  endRound(): { readonly peer: string; readonly transfer: number; readonly offset: number }[] {
    const unfinished: { readonly peer: string; readonly transfer: number; readonly offset: number }[] = [];
    for (const [peer, found] of this.#transfers) {
      found.idleRounds += 1;
      if (found.idleRounds > IDLE_ROUNDS_MAX) this.#transfers.delete(peer);
      else unfinished.push({ peer, transfer: found.transfer, offset: found.length });
    }
    return unfinished;
  }

  /** Returns the number and next missing offset of the transfer from the peer, or null if none is in progress. */
  next(peer: string): { readonly transfer: number; readonly offset: number } | null {
    const found = this.#transfers.get(peer);
    return found === undefined ? null : { transfer: found.transfer, offset: found.length };
  }

  get isBusy(): boolean {
    return this.#transfers.size > 0;
  }

  forget(peer: string): void {
    this.#transfers.delete(peer);
  }
}

/** Exported so that the protocol monitor's deadlines follow any change of this constant. */
export { IDLE_ROUNDS_MAX };
