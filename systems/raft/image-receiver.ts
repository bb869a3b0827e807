/**
 * Receives a snapshot for a DurableMachine, bypassing the Raft core. Each chunk is written to the machine and then
 * acknowledged. At the end, the core gets only a marker (the snapshot's metadata) as a snapshot of one chunk, and
 * decides whether to install it.
 */
import type { Host } from "../../sim/host.ts";
import { concatenate } from "../kit/bytes.ts";
import { crc32 } from "../kit/checksum.ts";
import { orExit } from "../kit/files.ts";
import { Chunks } from "./chunks.ts";
import type { RaftCore } from "./core.ts";
import type { DurableMachine, IncomingImage } from "./durable-machine.ts";
import type { Message, Snapshot, SnapshotChunk } from "./message.ts";
import { isSameTransfer, partOf } from "./snapshot-assembly.ts";
import { decodeImage, HEAD_BYTES_MAX } from "./snapshot-image.ts";
import { markerOf } from "./stored-state.ts";

export type ReceiverInit = {
  readonly host: Host;
  readonly core: RaftCore;
  readonly machine: DurableMachine;
  readonly send: (message: Message) => void;
  /** Passes a snapshot chunk to the Raft core. Returns true if the core has decided to install the snapshot. */
  readonly deliver: (chunk: SnapshotChunk) => boolean;
};

type Transfer = {
  readonly first: SnapshotChunk;
  readonly image: IncomingImage;
  received: number;
  checksum: number;
  /** The first bytes of the snapshot, buffered until they are enough to decode its metadata. */
  head: Uint8Array;
  marker: Snapshot | null;
};

export class ImageReceiver {
  /**
   * The completely received state that the core is installing, or null. The node resets this after the installation.
   */
  complete: IncomingImage | null = null;
  readonly #init: ReceiverInit;
  #transfer: Transfer | null = null;
  #isBusy = false;

  constructor(init: ReceiverInit) {
    this.#init = init;
  }

  /**
   * Handles a snapshot chunk. Returns false if the chunk should go to the core instead, which replies to it or ignores
   * it without reading its data.
   */
  take(chunk: SnapshotChunk): boolean {
    const { id, term, commit, log } = this.#init.core;
    const isCovered = chunk.snapshotIndex <= commit || log.termAt(chunk.snapshotIndex) === chunk.snapshotTerm;
    if (chunk.to !== id || chunk.term < term || isCovered || this.complete !== null) return false;
    this.#work(() => this.#add(chunk));
    return true;
  }

  /** Discards a partly received snapshot if the commit index has reached its index. Call this periodically. */
  review(): void {
    if (this.#transfer !== null && this.#transfer.first.snapshotIndex <= this.#init.core.commit)
      this.#work(() => this.#discard());
  }

  /** Runs `work` in a later event, or drops it if other work is in progress. The leader resends a dropped chunk. */
  #work(work: () => Promise<void>): void {
    if (this.#isBusy) return;
    const { host } = this.#init;
    this.#isBusy = true;
    host.timers.after(0, async () => {
      await orExit(host, work);
      this.#isBusy = false;
    });
  }

  async #add(chunk: SnapshotChunk): Promise<void> {
    const transfer = await this.#transferOf(chunk);
    if (transfer === null) return this.#reply(chunk, 0);
    if (chunk.offset === transfer.received) await write(transfer, chunk.data);
    const { received, marker } = transfer;
    if (received < chunk.totalBytes && marker !== null) this.#init.host.mark("raft.image-streaming");
    if (received < chunk.totalBytes || marker === null) return this.#reply(chunk, received);
    if (transfer.checksum !== chunk.snapshotChecksum) {
      this.#init.host.mark("raft.snapshot-damaged");
      await this.#discard();
      return this.#reply(chunk, 0);
    }
    this.#reply(chunk, received);
    if (!this.#init.deliver({ ...chunk, ...partOf(marker, { offset: 0, chunkBytes: marker.data.length }) }))
      return await this.#discard();
    this.#transfer = null;
    this.complete = transfer.image;
  }

  /**
   * Returns the transfer that a chunk belongs to, and starts a new transfer for a first chunk. Returns null if the
   * sender must restart from offset 0.
   */
  async #transferOf(chunk: SnapshotChunk): Promise<Transfer | null> {
    if (chunk.offset + chunk.data.length > chunk.totalBytes) return null;
    if (this.#transfer !== null && isSameTransfer(this.#transfer.first, chunk)) return this.#transfer;
    if (chunk.offset !== 0) return null;
    await this.#discard();
    const image = this.#init.machine.receive();
    this.#transfer = { first: chunk, image, received: 0, checksum: 0, head: new Uint8Array(0), marker: null };
    return this.#transfer;
  }

  async #discard(): Promise<void> {
    const transfer = this.#transfer;
    this.#transfer = null;
    if (transfer?.marker != null) this.#init.host.mark("raft.image-discarded");
    await transfer?.image.discard();
  }

  #reply({ from: to, to: from, term, snapshotIndex }: SnapshotChunk, nextOffset: number): void {
    this.#init.send({ kind: "snapshot-reply", from, to, term, snapshotIndex, nextOffset });
  }
}

async function write(transfer: Transfer, bytes: Uint8Array): Promise<void> {
  transfer.received += bytes.length;
  transfer.checksum = crc32(bytes, transfer.checksum);
  if (transfer.marker !== null) return await transfer.image.write(bytes);
  const { snapshotIndex: index, snapshotTerm: term, totalBytes } = transfer.first;
  transfer.head = concatenate([transfer.head, bytes]);
  if (transfer.received < Math.min(totalBytes, HEAD_BYTES_MAX)) return;
  const { state, ...head } = decodeImage(new Chunks([transfer.head]));
  transfer.marker = markerOf({ index, term }, head);
  for (const part of state) await transfer.image.write(part);
}
