/**
 * The receiving half of a TCP endpoint. It puts segments in order, and buffers their bytes until the process reads
 * them. It schedules no events.
 */

type OutOfOrderSegment = { readonly length: number; readonly bytes: Uint8Array | null; readonly isFin: boolean };

export class ReceiveSide {
  #expectedSeq = 0;
  /** The segments that arrived out of order and wait for a gap to be filled, by sequence number. */
  readonly #outOfOrder: Map<number, OutOfOrderSegment> = new Map();
  #ready: Uint8Array[] = [];
  #readyBytes = 0;
  #hasFin = false;
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get expectedSeq(): number {
    return this.#expectedSeq;
  }

  get windowBytes(): number {
    return this.#bytesMax - this.#readyBytes;
  }

  get readyBytes(): number {
    return this.#readyBytes;
  }

  /** True once the peer's FIN, and all data before it, has arrived. */
  get hasFin(): boolean {
    return this.#hasFin;
  }

  /**
   * Processes an incoming segment. Returns true if it is the next one in sequence. Returns false if it is a duplicate,
   * lies beyond the window, or is out of order, in which case it is kept for later.
   */
  accept(seq: number, length: number, bytes: Uint8Array | null, isFin: boolean): boolean {
    if (seq < this.#expectedSeq) return false;
    // Drop data beyond the window. Only a sender that ignores the advertised window can send such data.
    if (seq + length > this.#expectedSeq + this.windowBytes + 1) return false;
    if (seq > this.#expectedSeq) {
      this.#outOfOrder.set(seq, { length, bytes, isFin });
      return false;
    }
    this.#append(length, bytes, isFin);
    for (
      let next = this.#outOfOrder.get(this.#expectedSeq);
      next !== undefined;
      next = this.#outOfOrder.get(this.#expectedSeq)
    ) {
      this.#outOfOrder.delete(this.#expectedSeq);
      this.#append(next.length, next.bytes, next.isFin);
    }
    return true;
  }

  /** Ends the stream after `lastBytes`, whatever the peer has sent. */
  end(lastBytes: Uint8Array | null): void {
    if (!this.#hasFin) this.#append((lastBytes?.length ?? 0) + 1, lastBytes, true);
  }

  /** Removes and returns all bytes that have arrived in order, as one chunk. */
  read(): Uint8Array {
    const ready = this.#ready;
    this.#ready = [];
    const length = this.#readyBytes;
    this.#readyBytes = 0;
    if (ready.length === 1) return ready[0]!; // The list has exactly one element.
    const merged = new Uint8Array(length);
    let filled = 0;
    for (const chunk of ready) {
      merged.set(chunk, filled);
      filled += chunk.length;
    }
    return merged;
  }

  #append(length: number, bytes: Uint8Array | null, isFin: boolean): void {
    this.#expectedSeq += length;
    if (isFin) this.#hasFin = true;
    if (bytes === null) return;
    this.#ready.push(bytes);
    this.#readyBytes += length;
  }
}
