/**
 * Manages the databases of an on-disk store: opens the current one, fills new ones from snapshots, and deletes replaced
 * ones.
 */
import { DiskError } from "../../../sim/host.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { StreamFrames } from "../../kit/frame.ts";
import type { LsmHost } from "../../lsm/files.ts";
import { StorageError } from "../../storage/store.ts";
import { entriesOf } from "../checkpoint.ts";
import { isEventKey } from "../event-keys.ts";
import { Database, type DiskSettings, EMPTY_HEAD } from "./database.ts";
import { folderOf, listDatabases, readCurrent, removeDatabase, writeCurrent } from "./directory.ts";
import { StoredEngine } from "./engine.ts";

/** Default number of bytes of an incoming snapshot to process at a time. */
const SLICE_BYTES = 1_048_576;

export type Incoming = {
  write(bytes: Uint8Array): Promise<void>;
  /**
   * Durably makes the received database the current one. The caller must load it, and then call `done` to release the
   * previous database.
   */
  commit(position: Uint8Array | null): Promise<{ readonly database: Database; done(): void }>;
  discard(): Promise<void>;
};

export function isDamage(error: unknown): error is Error {
  return error instanceof DecodeError || (error instanceof StorageError && error.code === "CORRUPTION");
}

export class StoreDisk {
  readonly engine: StoredEngine;
  readonly #host: LsmHost;
  readonly settings: DiskSettings;
  /**
   * The open databases with their reference counts. Being the current database, or being filled, counts as one
   * reference.
   */
  readonly #open: Map<Database, { readonly number: number; uses: number }> = new Map();
  #current: Database | null = null;
  #lastNumber = 0;
  /**
   * The numbers of databases that earlier boots left behind. They are deleted only once another database is known to be
   * current.
   */
  #leftovers: readonly number[] = [];

  constructor(host: LsmHost, settings: DiskSettings, fail: (error: unknown) => Promise<never>) {
    this.#host = host;
    this.settings = settings;
    const retain = (database: Database): (() => void) => {
      this.#open.get(database)!.uses += 1; // the engine retains only the current database, which is open
      return () => this.#release(database);
    };
    this.engine = new StoredEngine({ timers: host.timers, fail, retain });
  }

  /**
   * Opens the current database, or returns null if there is none. Rejects with DiskError, StorageError or DecodeError.
   */
  async open(isReadOnly: boolean = false): Promise<Database | null> {
    this.#leftovers = await listDatabases(this.#host);
    this.#lastNumber = Math.max(0, ...this.#leftovers);
    const number = await readCurrent(this.#host);
    if (number === null) return null;
    // Write the file `current` again, because the boot that last wrote it may have ended before it was durable.
    if (!isReadOnly) await writeCurrent(this.#host, number);
    this.#current = await this.#openDatabase(number, isReadOnly);
    if (isReadOnly) return this.#current;
    this.#leftovers = this.#leftovers.filter((each) => each !== number);
    this.#removeLeftovers();
    return this.#current;
  }

  receive(): Incoming {
    const number = ++this.#lastNumber;
    const frames = new StreamFrames(Number.POSITIVE_INFINITY);
    let opening: Promise<Database> | null = null;
    const open = (): Promise<Database> => (opening ??= this.#openDatabase(number, false));
    const { pieceBytes = SLICE_BYTES } = this.settings;
    let { size, lastEvent } = EMPTY_HEAD;
    return {
      write: async (bytes) => {
        for (let at = 0; at < bytes.length; at += pieceBytes) {
          const entries = frames.push(bytes.subarray(at, at + pieceBytes)).flatMap(entriesOf);
          for (const { key, value } of entries) size += key.length + value.length;
          lastEvent = entries.findLast(({ key }) => isEventKey(key))?.key ?? lastEvent;
          await (await open()).fill(entries);
        }
      },
      commit: async (position) => {
        const database = await open();
        await database.commit([], { position, size, lastEvent, journal: 0 });
        this.#host.mark("etcd.database-filled");
        await writeCurrent(this.#host, number);
        const replaced = this.#current;
        this.#current = database;
        this.#removeLeftovers();
        return { database, done: () => void (replaced !== null && this.#release(replaced)) };
      },
      discard: async () => void (opening !== null && this.#release(await opening)),
    };
  }

  async #openDatabase(number: number, isReadOnly: boolean): Promise<Database> {
    const database = await Database.open(this.#host, folderOf(number), this.settings, isReadOnly);
    this.#open.set(database, { number, uses: 1 });
    return database;
  }

  #release(database: Database): void {
    const held = this.#open.get(database)!; // a referenced database is open
    if (--held.uses > 0) return;
    this.#open.delete(database);
    this.#tidy(async () => {
      await database.lsm.close();
      await removeDatabase(this.#host, held.number);
    });
  }

  #removeLeftovers(): void {
    if (this.#leftovers.length > 0) this.#host.mark("etcd.leftover-found");
    for (const number of this.#leftovers) this.#tidy(() => removeDatabase(this.#host, number));
    this.#leftovers = [];
  }

  /** Runs a cleanup in the background. If it fails, the files are left for the next boot to delete. */
  #tidy(work: () => Promise<void>): void {
    this.#host.timers.after(0, () =>
      work().catch((error: unknown) => {
        if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
        this.#host.mark("etcd.removal-failed");
      }),
    );
  }
}
