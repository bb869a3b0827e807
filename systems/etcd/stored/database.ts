/**
 * One LSM database that holds the entries of an etcd store. The default column family has the entries themselves.
 * "outlines" has each event without its value, and "own" has the head record and the journal.
 *
 * A commit that exceeds one batch is first written to the journal, in parts. Writing a head that counts those parts is
 * the commit point. A boot that finds such a head applies the parts again.
 */
import { diskWaitingForSpace } from "../../kit/waiting-disk.ts";
import { BLOB, BYTES, decode, encode, listOf, nullable, type Shape, struct, UINT } from "../../kit/shape.ts";
import type { LsmHost } from "../../lsm/files.ts";
import { openLsm } from "../../lsm/lsm.ts";
import type { Tuning } from "../../lsm/options.ts";
import type { Lsm, LsmWrite, Snapshot } from "../../lsm/types.ts";
import type { EngineEntry, EngineWrite } from "../../storage/engine.ts";
import { arrayOfBytes, type Bytes, bytesOfArray } from "../bytes.ts";
import { isEventKey } from "../event-keys.ts";
import { entryOfOutline, outlineOf } from "./outline.ts";

export type DiskSettings = Partial<Tuning> & {
  /**
   * Maximum size of one write batch, counting each entry as its value plus 400 bytes. The default and maximum is 12
   * MiB.
   */
  readonly batchBytes?: number;
  /**
   * Number of entries that a scan, a boot or a compaction handles between two pauses. Default: 256 to 10,000, depending
   * on the task.
   */
  readonly pageEntries?: number;
  /** Number of bytes of a snapshot to process at a time. Default: 64 KiB when sending, and 1 MiB when receiving. */
  readonly pieceBytes?: number;
};

export type Head = {
  /** Raft's encoded log position of this state. Null in a new database. */
  readonly position: Uint8Array | null;
  /** The total size of all keys and values, in bytes. */
  readonly size: number;
  /** An upper bound on the keys of the stored events. */
  readonly lastEvent: Bytes;
  /** The number of journal parts that must be applied to complete this state. 0 if none. */
  readonly journal: number;
};

export type Span = { readonly from: Bytes; readonly to: Bytes; readonly isOutline?: boolean | undefined };

export const BATCH_BYTES: number = 12_582_912;
export const EMPTY_HEAD: Head = { position: null, size: 0, lastEvent: "", journal: 0 };
/**
 * Bytes that each entry adds to the size of a batch, so that a batch of many small entries does not block the thread
 * for long.
 */
const ENTRY_WEIGHT = 400;
const PAGE_ENTRIES = 256;
export const OUTLINES = "outlines";
export const OWN = "own";
export const HEAD_KEY = "head";
export const HEAD: Shape<Head> = struct<Head>({
  position: nullable(BLOB),
  size: UINT,
  lastEvent: BYTES,
  journal: UINT,
});
const PART = listOf(struct<Pick<EngineWrite, "key" | "value">>({ key: BYTES, value: nullable(BLOB) }));

/** An open LSM database of the store. Its methods reject with StorageError if the storage fails. */
export class Database {
  readonly lsm: Lsm;
  head: Head = EMPTY_HEAD;
  readonly #host: LsmHost;
  readonly #batchBytes: number;
  readonly #pageEntries: number;

  private constructor(host: LsmHost, lsm: Lsm, batchBytes: number, pageEntries: number) {
    this.#host = host;
    this.lsm = lsm;
    this.#batchBytes = batchBytes;
    this.#pageEntries = pageEntries;
  }

  /** Opens the database. Unless it is opened read-only, this also completes an interrupted commit. */
  static async open(host: LsmHost, directory: string, settings: DiskSettings, isReadOnly: boolean): Promise<Database> {
    const { batchBytes = BATCH_BYTES, pageEntries = PAGE_ENTRIES, pieceBytes = 1, ...tuning } = settings;
    if (![pageEntries, pieceBytes].every((size) => Number.isSafeInteger(size) && size >= 1))
      throw new RangeError("pageEntries and pieceBytes must be positive integers.");
    if (!(batchBytes >= 1 && batchBytes <= BATCH_BYTES))
      throw new RangeError(`batchBytes is ${batchBytes}: it has to be from 1 to ${BATCH_BYTES}.`);
    const patient: LsmHost = {
      disk: diskWaitingForSpace(host),
      timers: host.timers,
      channel: (kind) => host.channel(kind),
      mark: (name) => host.mark(name),
      // Drop the LSM tree's `sometimes` conditions. Its own scenarios are responsible for reaching those states.
      sometimes: () => undefined,
      always: (...given) => host.always?.(...given),
    };
    const lsm = await openLsm(
      patient,
      directory,
      { ...tuning, families: { [OUTLINES]: {}, [OWN]: {} } },
      { isReadOnly },
    );
    const database = new Database(host, lsm, batchBytes, pageEntries);
    const head = await lsm.family(OWN).get(HEAD_KEY);
    if (head !== undefined) database.head = decode(HEAD, head);
    if (database.head.journal > 0) host.mark("etcd.journal-found");
    if (database.head.journal > 0 && !isReadOnly) await database.#redo();
    return database;
  }

  /**
   * Writes the entries and the head atomically, and resolves once they are durable. Each key may appear only once in
   * `writes`.
   */
  async commit(writes: readonly EngineWrite[], head: Head): Promise<void> {
    const parts = this.#partsOf(writes);
    if (parts.length <= 1) return await this.#setHead(head, changesOf(writes));
    for (const [i, part] of parts.entries()) {
      await this.lsm.family(OWN).put(`journal-${i}`, encode(PART, part));
      await this.#host.timers.sleep(0);
    }
    await this.#setHead({ ...head, journal: parts.length }, []);
    this.#host.mark("etcd.journal-written");
    await this.#redo();
  }

  /**
   * Writes entries in batches, neither atomically nor durably. Used to fill a new database and to apply the journal.
   */
  async fill(writes: readonly EngineWrite[]): Promise<void> {
    for (const part of this.#partsOf(writes)) {
      await this.lsm.write(changesOf(part));
      await this.#host.timers.sleep(0);
    }
  }

  async *journal(): AsyncGenerator<readonly EngineWrite[]> {
    // Every part of the journal exists, because the parts are written before the head that counts them.
    for (let i = 0; i < this.head.journal; i++) yield decode(PART, (await this.lsm.family(OWN).get(`journal-${i}`))!);
  }

  /**
   * Yields the entries of a key range in pages, as of `snapshot` or else as of the first read. Lets other events run
   * between pages.
   */
  async *pages({ from, to, isOutline }: Span, snapshot?: Snapshot): AsyncGenerator<readonly EngineEntry[]> {
    const family = isOutline === true ? this.lsm.family(OUTLINES) : this.lsm;
    const cursor = family.iterator({ gte: arrayOfBytes(from), lt: arrayOfBytes(to) }, { snapshot });
    try {
      for (
        let page = await cursor.nextMany(this.#pageEntries);
        page.length > 0;
        page = await cursor.nextMany(this.#pageEntries)
      ) {
        yield page.map(([key, value]) =>
          isOutline === true ? entryOfOutline(bytesOfArray(key), value) : { key: bytesOfArray(key), value },
        );
        await this.#host.timers.sleep(0);
      }
    } finally {
      cursor.close();
    }
  }

  async #redo(): Promise<void> {
    for await (const part of this.journal()) await this.fill(part);
    const removals = Array.from({ length: this.head.journal }, (_, i) => ({
      family: OWN,
      key: `journal-${i}`,
      value: null,
    }));
    await this.#setHead({ ...this.head, journal: 0 }, removals);
  }

  async #setHead(head: Head, changes: LsmWrite[]): Promise<void> {
    changes.push({ family: OWN, key: HEAD_KEY, value: encode(HEAD, head) });
    await this.lsm.write(changes, { sync: true });
    this.head = head;
  }

  #partsOf(writes: readonly EngineWrite[]): readonly (readonly EngineWrite[])[] {
    const parts: EngineWrite[][] = [];
    let freeBytes = -1;
    for (const write of writes) {
      const weight = ENTRY_WEIGHT + (write.value?.length ?? 0);
      if (weight > freeBytes) {
        parts.push([]);
        freeBytes = this.#batchBytes;
      }
      parts.at(-1)!.push(write);
      freeBytes -= weight;
    }
    return parts;
  }
}

function changesOf(writes: readonly EngineWrite[]): LsmWrite[] {
  const changes: LsmWrite[] = [];
  for (const { key: name, value } of writes) {
    const key = arrayOfBytes(name);
    changes.push({ key, value });
    if (isEventKey(name)) changes.push({ family: OUTLINES, key, value: value === null ? null : outlineOf(value) });
  }
  return changes;
}
