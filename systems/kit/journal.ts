/**
 * Stores records durably in a pair of files with the same number: a snapshot, and a journal of the records since that
 * snapshot. Each record is a frame with a checksum.
 *
 * Each boot starts a new pair, so nothing is ever appended after a torn write. The old pair is removed once the new
 * pair and its directory entries are durable. journal-files.ts has the format, and journal-damage.ts handles files
 * that are damaged or have vanished.
 *
 * EIO and ENOSPC are handled as in files.ts: reads are retried, and records queue up while the disk is full. Any other
 * disk error exits the process, because the file's contents are unknown after a failed sync. The next boot loads what
 * is on the disk.
 *
 * A snapshot that does not fit is removed and postponed, and the journal file grows meanwhile. A boot that has no room
 * for its snapshot continues the stored pair instead, provided that the pair is sealed and undamaged.
 */
import type { File, Host } from "../../sim/host.ts";
import { concatenate } from "./bytes.ts";
import {
  commitTemporary,
  type DiskHost,
  makeFolder,
  orExit,
  removeFile,
  replaceFile,
  waitForRoom,
  whenFull,
  writeAt,
  writeTemporaryIfRoom,
} from "./files.ts";
import { frame } from "./frame.ts";
import { type Loaded, loadProtected, type Protection } from "./journal-damage.ts";
import {
  FORMAT,
  hasJournal,
  namesOf,
  numbersOf,
  readPair,
  recordsBefore,
  type StoredPair,
  sealOf,
} from "./journal-files.ts";

export type JournalOptions = {
  /** The folder of the journal's files. It must be directly below the root. */
  readonly folder: string;
  /** The prefix of the marks that the journal reports, such as "crdt" in "crdt.torn-file". */
  readonly name: string;
  /**
   * The journal file is compacted into a snapshot when it is larger than both this number of bytes and the last
   * snapshot.
   */
  readonly bytesMax: number;
  /** Applies one stored record during loading. Returns false if it cannot, because it depends on a missing record. */
  absorb(record: Uint8Array): boolean;
  /** Called when all stored records have been absorbed. */
  onLoaded?(): void;
  /**
   * Returns records that rebuild the whole state: everything that was loaded, and everything passed to `append`, even
   * if it is not durable yet.
   */
  snapshot(): Iterable<Uint8Array>;
  /**
   * Called before each snapshot. If it returns false, the journal is not compacted this time. The snapshot at boot is
   * attempted regardless.
   */
  beforeSnapshot?(): boolean | Promise<boolean>;
  /**
   * If set, the files get sync markers, and these options decide whether damaged files may be opened. Otherwise a file
   * is loaded up to its first broken record, which suits only systems that run in simulation alone.
   */
  readonly protection?: Protection;
};

/**
 * After a snapshot did not fit, the next attempt is made when the journal has grown by this share of the snapshot's size,
 * or of the free space if that is less. That bounds the wasted work, and notices in time that the state has shrunk.
 */
const RETRY_SHARE = 1 / 8;

type Waiting = { readonly bytes: Uint8Array; readonly done: () => void };

export class Journal {
  readonly #host: Host;
  readonly #options: JournalOptions;
  #pair: Pair;
  /** The records that wait to be written, in the order of their `append` calls. */
  #waiting: Waiting[] = [];
  #isWriting = false;
  /** True until the folder is added to `disk.markers`, from which a later boot can tell that files have vanished. */
  #needsMarker: boolean;

  private constructor(host: Host, options: JournalOptions, pair: Pair) {
    this.#host = host;
    this.#options = options;
    this.#pair = pair;
    this.#needsMarker = options.protection !== undefined;
  }

  #setMarker(): void {
    if (this.#needsMarker) this.#host.disk.markers?.add(this.#options.folder);
    this.#needsMarker = false;
  }

  /**
   * Loads the stored records, and writes a snapshot into a new pair of files. Everything that was loaded is thus
   * durable when this resolves. Rejects with DataLossError if the only copy of the records is damaged or has vanished.
   */
  static open(host: Host, options: JournalOptions): Promise<Journal> {
    return orExit(host, async () => {
      const { folder, protection } = options;
      await makeFolder(host, folder);
      const names = await host.disk.list(folder);
      const numbers = numbersOf(names);
      const { count, intact } = await (protection === undefined
        ? loadPrefix(host, names, options)
        : loadProtected(host, names, options, protection));
      options.onLoaded?.();
      if (protection !== undefined) {
        // Invariant: a journal file is durable before the first sealed snapshot is. A sealed snapshot without any
        // journal therefore proves that data was lost.
        if (!hasJournal(names)) {
          await (await createJournal(host, folder, 0)).close();
          numbers.unshift(0);
        }
        await host.disk.syncDir(folder);
      }
      const isReady = options.beforeSnapshot?.();
      if (typeof isReady === "object") await isReady;
      const last = numbers.at(-1) ?? 0;
      const bytes = encodeSnapshot(options, last + 1);
      if (intact === null) await replaceFile(host, { folder, name: namesOf(last + 1)[0] }, bytes);
      const pair =
        intact === null || (await storeIfRoom(host, folder, last + 1, bytes))
          ? await beginPair(host, options, last + 1, bytes.length)
          : await resumePair(host, folder, last, intact);
      await removePairs(
        host,
        folder,
        numbers.filter((number) => number < pair.number),
      );
      const journal = new Journal(host, options, pair);
      if (count > 0) journal.#setMarker();
      return journal;
    });
  }

  /**
   * Appends a record, and resolves once it is durable. Calls resolve in order. Records that arrive during a write share
   * the next sync.
   */
  append(record: Uint8Array): Promise<void> {
    return new Promise((done) => {
      this.#waiting.push({ bytes: frame(record), done });
      if (!this.#isWriting) this.#host.spawn("journal", () => orExit(this.#host, () => this.#writeWaiting()));
    });
  }

  async #writeWaiting(): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      const { bytes, snapshotBytes, retryBytes = 0 } = this.#pair;
      const isLarge = bytes > Math.max(this.#options.bytesMax, snapshotBytes, retryBytes);
      const answer = isLarge && (this.#options.beforeSnapshot?.() ?? true);
      const isDue = typeof answer === "object" ? await answer : answer;
      this.#setMarker();
      const batch = this.#waiting;
      this.#waiting = [];
      // A snapshot includes the waiting records, so they need not be written to the journal too.
      const isCompacted = isDue && (await this.#compact());
      if (!isCompacted) await this.#write(concatenate(batch.map((waiting) => waiting.bytes)));
      for (const { done } of batch) done();
    }
    this.#isWriting = false;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const { file, bytes: offset, seal } = this.#pair;
    await writeAt(this.#host, file, offset, bytes);
    await file.sync();
    if (seal.length > 0) await writeAt(this.#host, file, offset + bytes.length, seal);
    this.#pair.bytes += bytes.length + seal.length;
  }

  /** Replaces the pair of files. Resolves with false, and keeps the pair, if the snapshot does not fit on the disk. */
  async #compact(): Promise<boolean> {
    const { folder, name } = this.#options;
    const { file, number } = this.#pair;
    const bytes = encodeSnapshot(this.#options, number + 1);
    if (!(await storeIfRoom(this.#host, folder, number + 1, bytes))) {
      const freeBytes = this.#host.disk.freeBytes?.() ?? Infinity;
      this.#pair.retryBytes = this.#pair.bytes + RETRY_SHARE * Math.min(bytes.length, freeBytes);
      this.#host.mark(`${name}.snapshot-postponed`);
      return false;
    }
    this.#pair = await beginPair(this.#host, this.#options, number + 1, bytes.length);
    await file.close();
    await removePairs(this.#host, folder, [number]);
    this.#host.mark(`${name}.journal-replaced`);
    return true;
  }
}

type Pair = {
  readonly number: number;
  /** The open journal file. */
  readonly file: File;
  readonly snapshotBytes: number;
  /** The frame that is appended after each sync of the journal. Empty for a journal without `protection`. */
  readonly seal: Uint8Array;
  /** The size of the journal file. Between writes, all of it except the last seal is synced. */
  bytes: number;
  /** The size of the journal file up to which no snapshot is attempted, because the last one did not fit. */
  retryBytes?: number;
};

async function loadPrefix(host: Host, names: readonly string[], options: JournalOptions): Promise<Loaded> {
  const pair = await readPair(host, options.folder, names);
  if (pair === null) return { count: 0, intact: null };
  if (pair.isTorn) host.mark(`${options.name}.torn-file`);
  const records = [pair.snapshot, pair.journal].flatMap((file) => recordsBefore(file, file.intactBytes));
  for (const record of records) options.absorb(record);
  return { count: records.length, intact: null };
}

function sealFor({ protection }: JournalOptions, number: number): Uint8Array {
  return protection === undefined ? new Uint8Array(0) : sealOf(number);
}

function encodeSnapshot(options: JournalOptions, number: number): Uint8Array {
  const format = options.protection === undefined ? [] : [frame(new TextEncoder().encode(FORMAT))];
  return concatenate([...format, ...Array.from(options.snapshot(), frame), sealFor(options, number)]);
}

/** Stores the snapshot of a new pair durably. Resolves with false, and leaves no file, if it does not fit. */
async function storeIfRoom(host: Host, folder: string, number: number, bytes: Uint8Array): Promise<boolean> {
  const place = { folder, name: namesOf(number)[0] };
  if (!(await writeTemporaryIfRoom(host, place, bytes))) return false;
  await commitTemporary(host, place);
  return true;
}

/** Creates the journal file of a pair whose snapshot is durable. */
async function beginPair(host: Host, options: JournalOptions, number: number, snapshotBytes: number): Promise<Pair> {
  const { folder, protection } = options;
  const seal = sealFor(options, number);
  // If the snapshot has taken the last free space, remove its predecessor first. The earlier journal file must stay until
  // the new one is durable.
  const earlier = `${folder}/${namesOf(number - 1)[0]}`;
  const makingRoom = whenFull(host, () => void removeFile(host.disk, earlier).catch(() => undefined));
  const file = await createJournal(makingRoom, folder, number);
  await host.disk.syncDir(folder);
  // Begin the journal with a seal (sync marker), which identifies format 2 even if the snapshot file is later truncated
  // to nothing. A boot would otherwise accept that file, because an empty snapshot is valid in format 1.
  const beginsWithSeal = protection !== undefined && protection.isJson !== true;
  if (beginsWithSeal) await writeAt(makingRoom, file, 0, seal);
  return { number, file, seal, snapshotBytes, bytes: beginsWithSeal ? seal.length : 0 };
}

/**
 * Continues the pair of an earlier boot. It cuts off a torn write, and writes the bytes from the last seal on again,
 * because a read may have returned them from dirty pages whose sync has failed.
 */
async function resumePair(host: Host, folder: string, number: number, stored: StoredPair): Promise<Pair> {
  const { bytes, sealedBytes, intactBytes } = stored.journal;
  const seal = sealOf(number);
  const start = Math.max(0, sealedBytes - seal.length);
  const file = await host.disk.open(`${folder}/${namesOf(number)[1]}`);
  await file.truncate(intactBytes);
  if (intactBytes > start) await writeAt(host, file, start, bytes!.subarray(start, intactBytes));
  await file.sync();
  return { number, file, seal, snapshotBytes: stored.snapshot.intactBytes, bytes: intactBytes };
}

function createJournal(host: DiskHost, folder: string, number: number): Promise<File> {
  return waitForRoom(host, () => host.disk.open(`${folder}/${namesOf(number)[1]}`, { create: true, exclusive: true }));
}

async function removePairs(host: Host, folder: string, numbers: readonly number[]): Promise<void> {
  for (const name of numbers.flatMap(namesOf)) await removeFile(host.disk, `${folder}/${name}`);
}
