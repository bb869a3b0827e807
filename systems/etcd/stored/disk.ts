/** The databases of a store on disk: opens the current one, fills new ones from images, and removes those that are replaced. */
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

/** Of an image, at a time. */
const SLICE_BYTES = 1_048_576;

export type Incoming = {
  write(bytes: Uint8Array): Promise<void>;
  /** Makes it the current database, durably. The caller loads it, and then calls the result's `done`. */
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
  /** The open databases. Being current, or being filled, counts as one use. */
  readonly #open: Map<Database, { readonly number: number; uses: number }> = new Map();
  #current: Database | null = null;
  #lastNumber = 0;
  /** Those that an earlier boot has left. They stay until another one is known to be current. */
  #leftovers: readonly number[] = [];

  constructor(host: LsmHost, settings: DiskSettings, fail: (error: unknown) => Promise<never>) {
    this.#host = host;
    this.settings = settings;
    const retain = (database: Database): (() => void) => {
      this.#open.get(database)!.uses += 1; // the engine has only the current one
      return () => this.#release(database);
    };
    this.engine = new StoredEngine({ timers: host.timers, fail, retain });
  }

  /** The current database; null if there is none. Rejects with DiskError, StorageError or DecodeError. */
  async open(isReadOnly: boolean = false): Promise<Database | null> {
    this.#leftovers = await listDatabases(this.#host);
    this.#lastNumber = Math.max(0, ...this.#leftovers);
    const number = await readCurrent(this.#host);
    if (number === null) return null;
    // The name may come from a boot that ended before it was durable.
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
    const held = this.#open.get(database)!; // it has a use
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

  /** In the background. What fails is left for the next boot. */
  #tidy(work: () => Promise<void>): void {
    this.#host.timers.after(0, () =>
      work().catch((error: unknown) => {
        if (!(error instanceof StorageError || error instanceof DiskError)) throw error;
        this.#host.mark("etcd.removal-failed");
      }),
    );
  }
}
