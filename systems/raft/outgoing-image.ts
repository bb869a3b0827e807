/**
 * Reads the stored state (image) of a DurableMachine as the chunks of a snapshot, with only one chunk in memory at a
 * time.
 */
import type { Timers } from "../../sim/host.ts";
import { crc32 } from "../kit/checksum.ts";
import { blocksOf } from "./chunks.ts";
import type { StoredImage } from "./durable-machine.ts";
import type { Snapshot, SnapshotPart } from "./message.ts";
import { chunksOf } from "./snapshot-data.ts";

export type Part = Omit<SnapshotPart, "from" | "to" | "term">;

type OutgoingInit = {
  readonly timers: Timers;
  readonly marker: Snapshot;
  readonly image: StoredImage;
  readonly chunkBytes: number;
};

export class OutgoingImage {
  readonly index: number;
  /** The byte offset of the most recent request for a chunk. */
  offset: number = 0;
  readonly #init: OutgoingInit;
  /**
   * The size and checksum of the whole snapshot, or null until they are computed. Every chunk carries both, so
   * computing them takes an extra pass over the state.
   */
  #whole: { readonly totalBytes: number; readonly snapshotChecksum: number } | null = null;
  #chunks: AsyncGenerator<Uint8Array> | null = null;
  /** The chunk that `#chunks` yielded last, with its byte offset. */
  #chunk: { readonly offset: number; readonly data: Uint8Array } | null = null;
  #onRead: ((part: Part) => void) | null = null;
  #isClosed = false;

  constructor(init: OutgoingInit) {
    this.index = init.marker.index;
    this.#init = init;
  }

  /** True if the requested offset is at the end of the snapshot, so that no chunk is left to send. */
  get isSent(): boolean {
    return this.#whole !== null && this.offset >= this.#whole.totalBytes;
  }

  /**
   * Reads the chunk that contains `offset`, and passes it to `onRead` in a later event. `onRead` is not called if the
   * offset is at the end, or if a later request replaces this request.
   */
  request(offset: number, onRead: (part: Part) => void): void {
    if (this.#onRead === null) this.#init.timers.after(0, () => this.#read());
    this.offset = offset;
    this.#onRead = onRead;
  }

  close(): void {
    this.#isClosed = true;
    if (this.#onRead === null) this.#init.timers.after(0, () => this.#release());
  }

  async #read(): Promise<void> {
    this.#whole ??= await this.#measure();
    while (!this.#isClosed && !this.isSent && !this.#hasChunk()) await this.#advance();
    if (this.#isClosed) return await this.#release();
    const onRead = this.#onRead!; // `request` has set it.
    this.#onRead = null;
    const { index: snapshotIndex, term: snapshotTerm } = this.#init.marker;
    if (!this.isSent) onRead({ snapshotIndex, snapshotTerm, ...this.#whole, ...this.#chunk! });
  }

  #hasChunk(): boolean {
    const chunk = this.#chunk;
    return chunk !== null && chunk.offset <= this.offset && this.offset < chunk.offset + chunk.data.length;
  }

  async #advance(): Promise<void> {
    if (this.#chunk === null || this.offset < this.#chunk.offset) {
      await this.#chunks?.return(undefined);
      this.#chunks = blocksOf(this.#pieces(), this.#init.chunkBytes);
      this.#chunk = null;
    }
    const next = await this.#chunks!.next();
    if (this.#isClosed) return;
    if (next.done === true) throw new Error("The state machine's image is shorter than at its first reading.");
    this.#chunk = { offset: this.#chunk === null ? 0 : this.#chunk.offset + this.#chunk.data.length, data: next.value };
  }

  async #measure(): Promise<{ totalBytes: number; snapshotChecksum: number }> {
    const whole = { totalBytes: 0, snapshotChecksum: 0 };
    for await (const piece of this.#pieces()) {
      whole.totalBytes += piece.length;
      whole.snapshotChecksum = crc32(piece, whole.snapshotChecksum);
    }
    return whole;
  }

  async *#pieces(): AsyncGenerator<Uint8Array> {
    yield* chunksOf(this.#init.marker).parts;
    for await (const piece of this.#init.image.read()) {
      yield piece;
      await this.#init.timers.sleep(0);
      if (this.#isClosed) return;
    }
  }

  async #release(): Promise<void> {
    await this.#chunks?.return(undefined);
    this.#init.image.close();
  }
}
