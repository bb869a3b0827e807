/**
 * Sends the chunks of snapshots whose data is only in a file. The core decides which chunk is due, and this file reads
 * its bytes. A transfer keeps its file open, so that it can finish after a newer snapshot has replaced that file.
 */
import { DiskError, type Host } from "../../sim/host.ts";
import type { RaftCore } from "./core.ts";
import type { Message, NodeId, RepairChunk, Snapshot, SnapshotChunk } from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { FiledData } from "./snapshot-data.ts";
import type { SnapshotFolder } from "./snapshot-draft.ts";
import { SnapshotReader } from "./snapshot-reader.ts";

export type SnapshotSenderInit = {
  readonly host: Host;
  readonly folder: SnapshotFolder;
  readonly core: RaftCore;
  readonly options: RaftOptions;
  readonly send: (message: Message) => void;
  /** Called if the snapshot that is being sent to a peer cannot be read. That transfer must not be continued. */
  readonly onUnreadable: (to: NodeId, snapshot: Snapshot, error: DiskError) => void;
};

type Transfer = {
  readonly snapshot: Snapshot;
  readonly reader: SnapshotReader;
  /** The latest chunk that was requested, and the time of that request. */
  chunk: SnapshotChunk | RepairChunk;
  requestedUs: number;
  /** True if the data for `chunk` has yet to be read and sent. A later request overwrites `chunk`. */
  isDue: boolean;
};

/** Number of election timeouts without a request after which the file of a transfer is closed. */
const IDLE_TIMEOUTS = 8;

export class SnapshotSender {
  readonly #init: SnapshotSenderInit;
  readonly #transfers: Map<NodeId, Transfer> = new Map();
  /** The transfers that have ended, and whose files have yet to be closed. */
  readonly #ended: Transfer[] = [];
  /** The promise of the latest call of `#serve`. The calls run one after another. */
  #work: Promise<void> = Promise.resolve();

  constructor(init: SnapshotSenderInit) {
    this.#init = init;
  }

  /**
   * Sends a chunk of `snapshot`. Data in a file is read and sent in a later event. So this call queues no microtask,
   * and is safe in a callback that was registered with `sync: true`.
   */
  send(chunk: SnapshotChunk | RepairChunk, snapshot: Snapshot): void {
    const { host, folder, send } = this.#init;
    if (!(snapshot.data instanceof FiledData)) {
      send(chunk);
      return;
    }
    const request = { chunk, requestedUs: host.clock.monotonicUs(), isDue: true };
    const known = this.#transfers.get(chunk.to);
    if (known?.snapshot === snapshot) Object.assign(known, request);
    else {
      if (known !== undefined) this.#ended.push(known);
      const reader = new SnapshotReader(folder.host, folder.directory, snapshot.index, snapshot.data);
      this.#transfers.set(chunk.to, { snapshot, reader, ...request });
    }
    this.#serveSoon();
  }

  /** Closes the files of the transfers that are complete or idle. Call it after each input of the core. */
  review(): void {
    if (this.#transfers.size === 0) return;
    const { host, core, options } = this.#init;
    const idleUs = host.clock.monotonicUs() - IDLE_TIMEOUTS * options.electionTimeoutUsMax;
    for (const transfer of this.#transfers.values()) {
      const { chunk, snapshot, requestedUs, isDue } = transfer;
      const isOver = chunk.kind === "snapshot-chunk" && core.snapshotSentTo(chunk.to) !== snapshot;
      if (!isOver && (isDue || requestedUs > idleUs)) continue;
      this.#end(transfer);
      this.#serveSoon();
    }
  }

  /** Ends all transfers, and resolves when their files are closed. */
  close(): Promise<void> {
    for (const transfer of this.#transfers.values()) this.#end(transfer);
    return this.#serveNext();
  }

  #isCurrent(transfer: Transfer): boolean {
    return this.#transfers.get(transfer.chunk.to) === transfer;
  }

  #end(transfer: Transfer): void {
    this.#transfers.delete(transfer.chunk.to);
    this.#ended.push(transfer);
  }

  #serveSoon(): void {
    this.#init.host.timers.after(0, () => this.#serveNext());
  }

  #serveNext(): Promise<void> {
    this.#work = this.#work.then(() => this.#serve());
    return this.#work;
  }

  async #serve(): Promise<void> {
    for (const transfer of [...this.#transfers.values()]) if (transfer.isDue) await this.#sendChunk(transfer);
    // Ignore errors on closing. These files were only read, so no data can be lost.
    for (const { reader } of this.#ended.splice(0)) await reader.close().catch(() => undefined);
  }

  async #sendChunk(transfer: Transfer): Promise<void> {
    const { host, send, onUnreadable } = this.#init;
    const { chunk, reader, snapshot } = transfer;
    try {
      const data = await reader.read(chunk.offset, chunk.offset + chunk.data.length);
      transfer.isDue = transfer.chunk !== chunk;
      if (!this.#isCurrent(transfer)) return;
      host.mark("raft.snapshot-chunk-read");
      send({ ...chunk, data });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!this.#isCurrent(transfer)) return;
      this.#end(transfer);
      onUnreadable(chunk.to, snapshot, error);
    }
  }
}
