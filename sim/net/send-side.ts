/**
 * The sending half of a TCP endpoint. It tracks unsent data, data in flight and the round-trip time. It schedules no
 * events and performs no I/O.
 */

import { assertInvariant } from "../invariant.ts";

/**
 * A segment that occupies sequence numbers (SYN, data or FIN), and is retransmitted until it is acknowledged. Its
 * boundaries never change.
 */
export type Unit = {
  readonly kind: "syn" | "data" | "fin";
  readonly seq: number;
  readonly length: number;
  readonly bytes: Uint8Array | null;
  /** The whole writes from which `bytes` were taken. Null if `bytes` are exactly one write. */
  readonly writes: readonly Uint8Array[] | null;
  readonly sentUs: number;
  isRetransmitted: boolean;
};

/**
 * Once this many segments are in flight, the sender waits for the peer's window to open, instead of sending a short
 * segment that fills the rest of it.
 */
const FRAGMENTS_MAX = 128;

export class SendSide {
  /**
   * Copies of the writes that have not been sent yet. The first `#unsentStart` bytes of the first write are already
   * sent.
   */
  #unsent: Uint8Array[] = [];
  #unsentStart = 0;
  #unsentBytes = 0;
  #inFlight: Unit[] = [];
  #inFlightBytes = 0;
  #nextSeq = 0;
  /** All sequence numbers below this one are acknowledged. Invariant: #ackedSeq <= #nextSeq. */
  #ackedSeq = 0;
  /** The end of the peer's receive window. The peer accepts data below this sequence number. */
  #limitSeq = 0;
  #isEnding = false;
  #isFinSent = false;
  /** The smoothed round-trip time; `#variationUs` is its variation (RFC 6298). Both are 0 before the first sample. */
  #roundTripUs = 0;
  #variationUs = 0;

  get bufferedBytes(): number {
    return this.#unsentBytes + this.#inFlightBytes;
  }

  get oldest(): Unit | undefined {
    return this.#inFlight[0];
  }

  oldestUnits(count: number): readonly Unit[] {
    return this.#inFlight.slice(0, count);
  }

  get nextSeq(): number {
    return this.#nextSeq;
  }

  get ackedSeq(): number {
    return this.#ackedSeq;
  }

  get isFinSent(): boolean {
    return this.#isFinSent;
  }

  get isFinAcked(): boolean {
    return this.#isFinSent && this.#inFlight.length === 0;
  }

  get isEnding(): boolean {
    return this.#isEnding;
  }

  /**
   * True if data is waiting, nothing is in flight, and the peer's window is closed. Only a probe can then detect that
   * the window has opened.
   */
  get isWindowClosed(): boolean {
    return this.#unsentBytes > 0 && this.#inFlight.length === 0 && this.#nextSeq >= this.#limitSeq;
  }

  /** The retransmission timeout of RFC 6298, before its lower and upper bounds are applied. */
  get retransmitTimeoutUs(): number {
    return this.#roundTripUs + 4 * this.#variationUs;
  }

  /** Queues bytes for sending. It takes ownership of the array, which the caller must not use again. */
  queue(bytes: Uint8Array): void {
    this.#unsent.push(bytes);
    this.#unsentBytes += bytes.length;
  }

  /**
   * Discards the newest unsent bytes until at most `bytesMax` bytes are buffered. Bytes in flight are never discarded.
   */
  truncate(bytesMax: number): void {
    const keptBytes = Math.max(0, bytesMax - this.#inFlightBytes);
    if (keptBytes >= this.#unsentBytes) return;
    this.#unsent = keptBytes === 0 ? [] : [this.#take(keptBytes)];
    this.#unsentStart = 0;
    this.#unsentBytes = keptBytes;
  }

  /** Marks the end of the stream. A FIN is sent after the queued data. */
  end(): void {
    this.#isEnding = true;
  }

  syn(nowUs: number): Unit {
    return this.#launch("syn", 1, null, nowUs);
  }

  /**
   * Takes the next data or FIN segment that may be sent now, or returns null if there is none. `cut` gets the largest
   * possible length of a data segment, and returns the length to use.
   */
  next(bytesMax: number, cut: (length: number) => number, nowUs: number): Unit | null {
    const room = this.#limitSeq - this.#nextSeq;
    if (this.#unsentBytes > 0) {
      const length = Math.min(bytesMax, room, this.#unsentBytes);
      if (length <= 0) return null;
      // Wait instead of sending a short segment, to avoid the silly window syndrome (RFC 9293, section 3.8.6.2.1). Each
      // acknowledgement opens the window by one segment, which `cut` may split again, so without this the segments of a
      // long transfer would shrink to one byte.
      if (this.#inFlight.length >= FRAGMENTS_MAX && room < Math.min(bytesMax, this.#unsentBytes)) return null;
      const taken = length === 1 ? 1 : cut(length);
      const writes = this.#writesOf(taken);
      const bytes = this.#take(taken);
      this.#inFlightBytes += bytes.length;
      return this.#launch("data", bytes.length, bytes, nowUs, writes);
    }
    if (!this.#isEnding || this.#isFinSent) return null;
    this.#isFinSent = true;
    return this.#launch("fin", 1, null, nowUs);
  }

  /** Processes an acknowledgement. Returns true if it acknowledges new data. */
  acknowledge(ack: number, windowBytes: number, nowUs: number): boolean {
    if (ack > this.#nextSeq || ack < this.#ackedSeq) return false;
    this.#limitSeq = Math.max(this.#limitSeq, ack + windowBytes);
    if (ack === this.#ackedSeq) return false;
    this.#ackedSeq = ack;
    let covered = 0;
    while (covered < this.#inFlight.length) {
      const unit = this.#inFlight[covered]!; // The loop condition keeps the index in range.
      if (unit.seq + unit.length > ack) break;
      if (unit.kind === "data") this.#inFlightBytes -= unit.length;
      // Karn's algorithm: do not sample the round-trip time from a retransmitted segment.
      if (!unit.isRetransmitted) this.#sample(nowUs - unit.sentUs);
      covered++;
    }
    this.#inFlight.splice(0, covered);
    return true;
  }

  /** Throws if the sequence numbers or byte counters are inconsistent with the buffered data. */
  assertSound(): void {
    assertInvariant(this.#ackedSeq <= this.#nextSeq, `${this.#ackedSeq} was sent before it was acknowledged`);
    const bytes = this.#inFlight.reduce((sum, { kind, length }) => sum + (kind === "data" ? length : 0), 0);
    assertInvariant(bytes === this.#inFlightBytes, `${this.#inFlightBytes} bytes are in flight, and not ${bytes}`);
    const unsent = this.#unsent.reduce((sum, { length }) => sum + length, 0) - this.#unsentStart;
    assertInvariant(unsent === this.#unsentBytes, `${this.#unsentBytes} bytes wait to be sent, and not ${unsent}`);
  }

  #launch(
    kind: Unit["kind"],
    length: number,
    bytes: Uint8Array | null,
    nowUs: number,
    writes: Unit["writes"] = null,
  ): Unit {
    const unit: Unit = { kind, seq: this.#nextSeq, length, bytes, writes, sentUs: nowUs, isRetransmitted: false };
    this.#nextSeq += length;
    this.#inFlight.push(unit);
    return unit;
  }

  #writesOf(length: number): Unit["writes"] {
    if (this.#unsentStart === 0 && this.#unsent[0]!.length === length) return null;
    let count = 0;
    for (let left = length + this.#unsentStart; left > 0; count++) left -= this.#unsent[count]!.length;
    return this.#unsent.slice(0, count);
  }

  /** Removes and returns the next `length` unsent bytes, which may span several writes. */
  #take(length: number): Uint8Array {
    this.#unsentBytes -= length;
    const first = this.#unsent[0]!; // There is unsent data, because the caller checked `length`.
    if (first.length === length && this.#unsentStart === 0) {
      this.#unsent.shift();
      return first;
    }
    if (first.length - this.#unsentStart > length) {
      const start = this.#unsentStart;
      this.#unsentStart += length;
      return first.subarray(start, start + length);
    }
    const taken = new Uint8Array(length);
    let filled = 0;
    let used = 0;
    while (filled < length) {
      const chunk = this.#unsent[used]!; // The chunks hold at least `length` bytes.
      const piece = chunk.subarray(this.#unsentStart, this.#unsentStart + length - filled);
      taken.set(piece, filled);
      filled += piece.length;
      this.#unsentStart += piece.length;
      if (this.#unsentStart < chunk.length) break;
      used++;
      this.#unsentStart = 0;
    }
    this.#unsent.splice(0, used);
    return taken;
  }

  #sample(roundTripUs: number): void {
    if (this.#roundTripUs === 0) {
      this.#roundTripUs = roundTripUs;
      this.#variationUs = Math.floor(roundTripUs / 2);
      return;
    }
    const deviationUs = Math.abs(this.#roundTripUs - roundTripUs);
    this.#variationUs = Math.floor((3 * this.#variationUs + deviationUs) / 4);
    this.#roundTripUs = Math.floor((7 * this.#roundTripUs + roundTripUs) / 8);
  }
}
