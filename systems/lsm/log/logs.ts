/** The write-ahead logs: one for each memtable. Only one `create`, `append` or `sync` may be in progress. */
import type { File } from "../../../sim/host.ts";
import { concatenate } from "../../kit/bytes.ts";
import { type Context, closeQuietly, type FileKind, numberedPath } from "../files.ts";
import { Mutex } from "../waiting.ts";
import { encodeSlot, LOG_HEADER, SLOT_BYTES } from "./header.ts";
import { createReceipt } from "./receipts.ts";

type Log = {
  readonly number: number;
  readonly file: File;
  kind: FileKind;
  bytes: number;
  hasUnsyncedFrames: boolean;
  nextSlot: number;
};

export class Logs {
  readonly #context: Context;
  /** The open logs, oldest first. */
  readonly #logs: Log[] = [];
  /** Keeps a log from being removed while it is synced. */
  readonly #mutex = new Mutex();
  /**
   * The number of the last obsolete log, whose receipt file is kept although the log is deleted. 0 if there is none.
   */
  #lastObsolete: number;

  /** `logNumber` is the manifest's `logNumber` after recovery: all lower-numbered logs are obsolete. */
  constructor(context: Context, logNumber: number) {
    this.#context = context;
    this.#lastObsolete = logNumber - 1;
  }

  get bytes(): number {
    return this.#logs.reduce((sum, log) => sum + log.bytes, 0);
  }

  get newestNumber(): number | undefined {
    return this.#logs.at(-1)?.number;
  }

  /**
   * Creates a new log. It does not sync the previous log, whose memtable is usually flushed before a sync is requested.
   */
  async create(number: number): Promise<void> {
    const { host, directory, settings } = this.#context;
    const file = await host.disk.open(numberedPath(directory, number, "new"), { create: true, exclusive: true });
    this.#logs.push({ number, file, kind: "new", bytes: LOG_HEADER, hasUnsyncedFrames: false, nextSlot: 0 });
    const slot = encodeSlot({ syncedSequence: 0, isParanoid: settings.paranoid });
    await file.write(0, concatenate([slot, slot]));
    await host.disk.syncDir(directory);
    await createReceipt(this.#context, number);
  }

  append(frames: Uint8Array): Promise<void> {
    const log = this.#logs.at(-1)!;
    const offset = log.bytes;
    log.bytes += frames.length;
    log.hasUnsyncedFrames = true;
    return log.file.write(offset, frames);
  }

  /** Makes all appended frames durable, and records `sequence`, their last sequence number, in the log's header. */
  sync(sequence: number): Promise<void> {
    return this.#mutex.run(async () => {
      const { host, directory, settings } = this.#context;
      const unsynced = this.#logs.filter((log) => log.hasUnsyncedFrames);
      const newest = unsynced.at(-1);
      if (newest === undefined) return;
      host.sometimes(unsynced.length > 1, "lsm: a sync covers several logs");
      for (const log of unsynced) {
        await log.file.sync();
        log.hasUnsyncedFrames = false;
      }
      if (newest.kind === "new") {
        const { number } = newest;
        await host.disk.rename(numberedPath(directory, number, "new"), numberedPath(directory, number, "log"));
        newest.kind = "log";
        await host.disk.syncDir(directory);
      }
      const slot = encodeSlot({ syncedSequence: sequence, isParanoid: settings.paranoid });
      await newest.file.write(newest.nextSlot * SLOT_BYTES, slot);
      newest.nextSlot = 1 - newest.nextSlot;
      if (settings.paranoid) await newest.file.sync();
    });
  }

  /** Deletes the logs numbered below `number`, which a durable manifest must have made obsolete. */
  removeBefore(number: number): Promise<void> {
    return this.#mutex.run(async () => {
      const { host, directory } = this.#context;
      while (this.#logs.length > 0 && this.#logs[0]!.number < number) {
        const log = this.#logs.shift()!;
        await closeQuietly(log.file);
        await host.disk.unlink(numberedPath(directory, log.number, log.kind));
        if (this.#lastObsolete > 0) await host.disk.unlink(numberedPath(directory, this.#lastObsolete, "receipt"));
        this.#lastObsolete = log.number;
      }
    });
  }

  async close(): Promise<void> {
    for (const log of this.#logs) await closeQuietly(log.file);
  }
}
