/**
 * The LSM tree that all replicas of a node share, and what happens when it fails.
 *
 * A failure ends the boot, and leaves a file that makes the next boot read every block before it starts a replica. Only
 * that check declares the engine damaged, so a passing error of the disk costs a restart and no replica.
 */
import { DiskError, type Host } from "../../../sim/host.ts";
import { arrayOfBytes, type Bytes } from "../../kit/byte-string.ts";
import { hasRoom, listFolder, removeFile } from "../../kit/files.ts";
import { never } from "../../kit/nested-life.ts";
import { diskWaitingForSpace } from "../../kit/waiting-disk.ts";
import { type LsmParts, openLsmParts } from "../../lsm/lsm.ts";
import type { Run } from "../../lsm/read/run.ts";
import { SyncReader, type SyncScan } from "../../lsm/read/sync-reader.ts";
import type { LsmWrite, Snapshot } from "../../lsm/types.ts";
import { type Entry, StorageError } from "../../storage/store.ts";
import { RetryError } from "../errors.ts";
import { Prefetched, RowCache, Unsaved } from "./budgets.ts";
import type { EngineSettings } from "./options.ts";

export type KeySpan = { readonly start: Bytes; readonly end: Bytes; readonly isBackward?: boolean };

const SUSPECT = "SUSPECT";
/** A row has all versions of a key, and one batch all changes of a range, so the tree's own limits are too low. */
const BYTES_MAX = 1_073_741_824;
/** The free space that flushes and compactions may need after a save. */
const MARGIN_BYTES = 67_108_864;
const IDLE_US = 5_000_000;

const nextOf = (scan: SyncScan): Run | null => scan.next();

export class Engine {
  readonly settings: EngineSettings;
  readonly cache: RowCache;
  readonly prefetched: Prefetched = new Prefetched();
  readonly unsaved: Unsaved;
  readonly #host: Host;
  readonly #folder: string;
  readonly #parts: LsmParts;
  readonly #reader: SyncReader;
  #hasFailed = false;
  /** Of the last write, unless that is in a table. */
  #writtenUs: number | null = null;

  private constructor(host: Host, folder: string, settings: EngineSettings, parts: LsmParts) {
    this.settings = settings;
    this.cache = new RowCache(settings.cacheBytes);
    this.unsaved = new Unsaved(host.timers, settings.unsavedBytes);
    this.#host = host;
    this.#folder = folder;
    this.#parts = parts;
    this.#reader = new SyncReader(parts.tree);
  }

  /** Creates or recovers the engine. Rejects with DiskError, and with RangeError for the files of another version. */
  static async open(host: Host, folder: string, settings: EngineSettings): Promise<Engine | { damage: string }> {
    const disk = { ...host.disk, ...diskWaitingForSpace(host) };
    // The tree's rare paths are for its own scenarios to reach.
    const own = { ...host, disk, sometimes: () => undefined };
    const isSuspect = (await listFolder(host.disk, folder))?.includes(SUSPECT) === true;
    try {
      const parts = await openLsmParts(own, folder, settings.lsm, { checksum: settings.checksum, bytesMax: BYTES_MAX });
      if (isSuspect) {
        await readAll(parts);
        await removeFile(host.disk, `${folder}/${SUSPECT}`);
        host.mark("ranges.engine-verified");
      }
      return new Engine(host, folder, settings, parts);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.code === "CORRUPTION") return { damage: error.message };
      throw error.cause instanceof DiskError ? error.cause : new RangeError(error.message);
    }
  }

  /** The boot is about to end. A command may be half applied, so no row may be read or saved any more. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Throws RetryError once the engine has failed, as the reads do. */
  checkHealthy(): void {
    if (this.#hasFailed) throw new RetryError("The engine has failed.");
  }

  get(key: Bytes, snapshot?: Snapshot): Uint8Array | undefined {
    return this.#read((bytes) => this.#reader.get(bytes, snapshot), arrayOfBytes(key));
  }

  /** Each call of the result gives the next entry. It must not be used after an `await`. */
  scan(span: KeySpan, snapshot?: Snapshot): () => Entry | undefined {
    const scan = this.openScan(span, snapshot);
    const { pool } = this.#parts.tree;
    return () => {
      const run = this.next(scan);
      if (run === null) return undefined;
      return [pool.copy(run.keys, run.keyStart + 1, run.keyEnd), pool.copy(run.values, run.valueStart, run.valueEnd)];
    };
  }

  /** As `scan`, for `next`, which copies nothing. */
  openScan({ start, end, isBackward = false }: KeySpan, snapshot?: Snapshot): SyncScan {
    return this.#reader.scan({ start: arrayOfBytes(start), end: arrayOfBytes(end), isReverse: isBackward }, snapshot);
  }

  next(scan: SyncScan): Run | null {
    return this.#read(nextOf, scan);
  }

  snapshot(): Snapshot {
    return this.#parts.db.snapshot();
  }

  /** Atomic, and in the order of the calls. It never settles if the engine fails. */
  async write(writes: readonly LsmWrite[], { sync }: { readonly sync: boolean }): Promise<void> {
    if (this.#hasFailed) return never();
    await this.#parts.db.write(writes, { sync }).catch(this.#stop);
    this.#writtenUs = this.#host.clock.monotonicUs();
  }

  /** Runs work that reads. It never settles if the engine fails. */
  async guard<T>(work: () => T | Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (!this.#hasFailed) throw error;
      return never();
    }
  }

  hasRoomFor(bytes: number): boolean {
    return hasRoom(this.#host.disk, 2 * bytes + MARGIN_BYTES);
  }

  /** Recovery moves the tree's log into a table. Doing that now lets the node restart on a full disk. */
  tick(): void {
    const { disk, clock } = this.#host;
    if (this.#writtenUs === null || disk.freeBytes === undefined) return;
    if (clock.monotonicUs() - this.#writtenUs < IDLE_US && this.hasRoomFor(this.settings.unsavedBytes)) return;
    this.#writtenUs = null;
    void this.#parts.flushMemtables().catch(this.#stop);
  }

  #read<Input, T>(work: (input: Input) => T, input: Input): T {
    this.checkHealthy();
    try {
      return work(input);
    } catch (error) {
      void this.#stop(error);
      throw new RetryError("The engine has failed.");
    }
  }

  readonly #stop = (error: unknown): Promise<never> => {
    if (!(error instanceof StorageError)) throw error;
    // A timer, because a read may come from a synchronous handler.
    if (!this.#hasFailed) this.#host.timers.after(0, () => this.#exit(error));
    this.#hasFailed = true;
    return never();
  };

  async #exit({ message }: StorageError): Promise<void> {
    const host = this.#host;
    host.mark("ranges.engine-failed");
    try {
      await (await host.disk.open(`${this.#folder}/${SUSPECT}`, { create: true })).close();
      await host.disk.syncDir(this.#folder);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
    host.exit(`The storage engine failed, and is verified at the next start: ${message}`);
  }
}

/** Every block is verified when it is read. */
async function readAll({ db }: LsmParts): Promise<void> {
  const cursor = db.iterator();
  try {
    while ((await cursor.nextMany(1_024)).length > 0);
  } catch (error) {
    await db.close().catch(() => undefined);
    throw error;
  } finally {
    cursor.close();
  }
}
