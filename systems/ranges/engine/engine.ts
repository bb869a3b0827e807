/**
 * The storage engine: the LSM tree that all replicas of a node share, and the handling of its failures.
 *
 * After a failure the node exits, and leaves a marker file that makes the next boot verify every block before it starts
 * a replica. Only that verification declares the engine damaged, so a transient disk error costs a restart but no
 * replica.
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
/**
 * Size limit for values and batches in the LSM tree. The tree's default limits are too low, because one row holds all
 * versions of a key, and one batch all changes of a range.
 */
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
  /** Monotonic time of the last write, or null if a flush of the memtables has started since then. */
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

  /**
   * Creates or recovers the storage engine. If its files are corrupt, it resolves with a description of the damage
   * instead. Rejects with DiskError, or with RangeError for files of another format version.
   */
  static async open(host: Host, folder: string, settings: EngineSettings): Promise<Engine | { damage: string }> {
    const disk = { ...host.disk, ...diskWaitingForSpace(host) };
    // Disable the LSM tree's `sometimes` assertions: its own scenarios are responsible for reaching them.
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

  /**
   * True once the engine has failed and the node is about to exit. A command may be half applied, so no more rows may
   * be read or saved.
   */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Throws RetryError if the engine has failed. */
  checkHealthy(): void {
    if (this.#hasFailed) throw new RetryError("The engine has failed.");
  }

  get(key: Bytes, snapshot?: Snapshot): Uint8Array | undefined {
    return this.#read((bytes) => this.#reader.get(bytes, snapshot), arrayOfBytes(key));
  }

  /**
   * Starts a scan, and returns a function that yields the next entry on each call, or undefined at the end. That
   * function must not be called after an `await`.
   */
  scan(span: KeySpan, snapshot?: Snapshot): () => Entry | undefined {
    const scan = this.openScan(span, snapshot);
    const { pool } = this.#parts.tree;
    return () => {
      const run = this.next(scan);
      if (run === null) return undefined;
      return [pool.copy(run.keys, run.keyStart + 1, run.keyEnd), pool.copy(run.values, run.valueStart, run.valueEnd)];
    };
  }

  /** Starts a scan to be stepped with `next`. Unlike `scan`, it does not copy keys and values. */
  openScan({ start, end, isBackward = false }: KeySpan, snapshot?: Snapshot): SyncScan {
    return this.#reader.scan({ start: arrayOfBytes(start), end: arrayOfBytes(end), isReverse: isBackward }, snapshot);
  }

  next(scan: SyncScan): Run | null {
    return this.#read(nextOf, scan);
  }

  snapshot(): Snapshot {
    return this.#parts.db.snapshot();
  }

  /**
   * Writes a batch atomically. Batches are applied in the order of the calls. The promise never settles if the engine
   * fails.
   */
  async write(writes: readonly LsmWrite[], { sync }: { readonly sync: boolean }): Promise<void> {
    if (this.#hasFailed) return never();
    await this.#parts.db.write(writes, { sync }).catch(this.#stop);
    this.#writtenUs = this.#host.clock.monotonicUs();
  }

  /**
   * Runs `work`, which may read from the engine. If the engine fails, the promise never settles, since the node is
   * about to exit.
   */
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

  /**
   * Flushes the memtables when the engine is idle or the disk is nearly full. Recovery would otherwise have to write
   * that table, and could not on a full disk.
   */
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
    // Exit from a timer, because the failing read may have been called from a synchronous handler.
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

/** Reads the whole LSM tree, which verifies the checksum of every block. */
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
