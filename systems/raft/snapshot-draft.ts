/**
 * A snapshot that is being taken or received. Its blocks go to a temporary file as they arrive, while the node keeps
 * writing its log. Recovery ignores and removes that file, so only `commit` has any effect that survives a crash. Data
 * of up to one block stays in memory, and needs no such file.
 */
import type { File } from "../../sim/host.ts";
import { closing, type DiskHost, isDiskFull, removeFile, waitForRoom, withoutWaiting, writeAt } from "../kit/files.ts";
import { Chunks } from "./chunks.ts";
import type { Snapshot } from "./message.ts";
import { FiledData, type SnapshotData } from "./snapshot-data.ts";
import { encodeHeader, HEADER_BYTES, snapshotName } from "./snapshot-file.ts";

/** The folder in which a node keeps its snapshots, and the size of the blocks in which it writes them. */
export type SnapshotFolder = { readonly host: DiskHost; readonly directory: string; readonly blockBytes: number };

type Write = { readonly offset: number; readonly bytes: Uint8Array };

/** Maximum number of unsynced blocks of a snapshot. It bounds memory, and how long a sync delays the log's writes. */
export const BACKLOG_BLOCKS_MAX: number = 16;

export class SnapshotDraft {
  /** True once `finish` has been called. */
  isFinished: boolean = false;
  readonly #folder: SnapshotFolder;
  readonly #path: string;
  readonly #data: FiledData;
  /** The added bytes that do not fill a block yet. */
  #rest: Chunks = new Chunks([]);
  /** The blocks whose write has not begun. */
  readonly #writes: Write[] = [];
  #syncedBytes = 0;
  #hasFile = false;
  /** The promise of the latest `flush`. Flushes run in order, and after one has failed, all later ones fail too. */
  #work: Promise<void> = Promise.resolve();
  #discarded: Promise<void> | null = null;

  /** No other draft of the folder may have the same `name` until this one is committed or discarded. */
  constructor(folder: SnapshotFolder, name: string) {
    // A discarded draft stops waiting for space, because its file may be what fills the disk.
    this.#folder = { ...folder, host: withoutWaiting(folder.host, () => this.#discarded !== null) };
    this.#path = `${folder.directory}/${name}.tmp`;
    this.#data = new FiledData(folder.blockBytes);
  }

  /** The number of bytes that were added, and are not on the disk yet. */
  get unsyncedBytes(): number {
    return this.#data.length + this.#rest.length - this.#syncedBytes;
  }

  /** True if a call of `flush` would write something. */
  get hasBlocks(): boolean {
    return this.#writes.length > 0;
  }

  /** True if the caller should wait for `flush` before it adds more. */
  get isBacklogged(): boolean {
    return this.unsyncedBytes > BACKLOG_BLOCKS_MAX * this.#folder.blockBytes;
  }

  /** Appends bytes, which must not change afterwards. It does no I/O, and queues no microtask. */
  add(bytes: Uint8Array): void {
    const { blockBytes } = this.#folder;
    this.#rest = new Chunks([...this.#rest.parts, bytes]);
    while (this.#rest.length > blockBytes) this.#cutBlock();
  }

  /** Ends the data, and returns it. */
  finish(): SnapshotData {
    this.isFinished = true;
    if (this.#data.length === 0) return this.#rest;
    this.#cutBlock();
    return this.#data;
  }

  #cutBlock(): void {
    const { blockBytes } = this.#folder;
    const bytes = this.#rest.read(0, blockBytes);
    this.#rest = this.#rest.slice(blockBytes);
    this.#writes.push({ offset: HEADER_BYTES + this.#data.length, bytes });
    this.#data.add(bytes);
  }

  /** Writes and syncs the complete blocks. If the disk fails, this call and all later calls reject with DiskError. */
  flush(): Promise<void> {
    this.#work = this.#work.then(() =>
      this.#write().catch((error: unknown) => {
        if (this.#discarded === null || !isDiskFull(error)) throw error;
      }),
    );
    return this.#work;
  }

  async #write(): Promise<void> {
    const { host } = this.#folder;
    if (!this.hasBlocks || this.#discarded !== null) return;
    // Only the first write may create the file. If the file is lost later, a new one would lack the earlier blocks.
    const create = !this.#hasFile;
    this.#hasFile = true;
    const file = await waitForRoom(host, () => host.disk.open(this.#path, { create }));
    await closing(file, async () => {
      if (create) await file.truncate(0);
      await this.#writeTo(file, this.#writes.splice(0));
    });
  }

  async #writeTo(file: File, writes: readonly Write[]): Promise<void> {
    const { host } = this.#folder;
    // Submit the writes together. If they were sequential, each could wait behind another sync of the log.
    await Promise.all(writes.map(({ offset, bytes }) => writeAt(host, file, offset, bytes)));
    host.mark("raft.snapshot-block-written");
    await file.sync();
    for (const { bytes } of writes) this.#syncedBytes += bytes.length;
  }

  /** Completes the temporary file with the header of `snapshot`, whose data must be the result of `finish`. */
  async seal(snapshot: Snapshot): Promise<void> {
    if (snapshot.data !== this.#data || this.#discarded !== null)
      throw new Error(`${this.#path} is not the draft of snapshot ${snapshot.index}.`);
    this.#writes.push({ offset: 0, bytes: encodeHeader(snapshot) });
    await this.flush();
  }

  /** Durably renames the sealed file to the file of `snapshot`. */
  async commit(snapshot: Snapshot): Promise<void> {
    const { host, directory } = this.#folder;
    await host.disk.rename(this.#path, `${directory}/${snapshotName(snapshot.index)}`);
    this.#hasFile = false;
    await host.disk.syncDir(directory);
  }

  /** Removes the temporary file, if there is one, after any write in progress. */
  discard(): Promise<void> {
    const remove = (): Promise<void> | undefined =>
      this.#hasFile ? removeFile(this.#folder.host.disk, this.#path) : undefined;
    this.#discarded ??= this.#work.then(remove, remove);
    return this.#discarded;
  }
}
