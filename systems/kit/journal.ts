/**
 * Stores records durably in a pair of files with the same number: a snapshot, and a journal of the records since that
 * snapshot. Each record is a frame with a checksum.
 *
 * Each boot starts a new pair, so nothing is ever appended after a torn write. The old pair is removed once the new
 * pair and its directory entries are durable. A file is loaded only up to its first checksum failure, with a warning.
 * That suits a replica, whose peers have the rest. sealed-journal.ts handles data that has no other copy.
 *
 * EIO and ENOSPC are handled as in files.ts: reads are retried, and records queue up while the disk is full. Any other
 * disk error exits the process, because the file's contents are unknown after a failed sync. The next boot loads what
 * is on the disk.
 */
import type { File, Host } from "../../sim/host.ts";
import { concatenate } from "./bytes.ts";
import { orExit, makeFolder, readFile, removeFile, replaceFile, waitForRoom, writeAt } from "./files.ts";
import { frame, readFrames } from "./frame.ts";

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
  /**
   * Applies one stored record during loading. Returns false if the record depends on missing data, and the rest of its
   * file is then discarded.
   *
   * Files whose removal was not durable are loaded too, oldest first, so a snapshot may follow any part of older
   * records. Unless records only add to the state, a snapshot must therefore begin with a record that clears the state.
   */
  absorb?(record: Uint8Array): boolean;
  /**
   * Returns records that rebuild the whole state: everything that was loaded, and everything passed to `append`, even
   * if it is not durable yet.
   */
  snapshot(): Iterable<Uint8Array>;
  /**
   * Called before each snapshot. If it returns false, the journal is not compacted this time. The snapshot at boot is
   * written regardless.
   */
  beforeSnapshot?(): boolean | Promise<boolean>;
  /**
   * If set, loads the files in place of the default loading through `absorb`. It gets the names in the folder. If it
   * rejects, the files stay unchanged.
   */
  load?(names: readonly string[]): Promise<void>;
  /**
   * Returns the seal of the file pair with this number: a frame that is written at the end of the snapshot, and to the
   * journal after each sync. A seal shows that the data before it was completely written.
   */
  sealOf?(number: number): Uint8Array;
};

type Waiting = { readonly bytes: Uint8Array; readonly done: () => void };

export class Journal {
  readonly #host: Host;
  readonly #options: JournalOptions;
  #pair: Pair;
  /** The records that wait to be written, in the order of their `append` calls. */
  #waiting: Waiting[] = [];
  #isWriting = false;

  private constructor(host: Host, options: JournalOptions, pair: Pair) {
    this.#host = host;
    this.#options = options;
    this.#pair = pair;
  }

  /**
   * Loads the stored records, and writes a snapshot into a new pair of files. Everything that was loaded is thus
   * durable when this resolves.
   */
  static open(host: Host, options: JournalOptions): Promise<Journal> {
    return orExit(host, async () => {
      const { folder } = options;
      await makeFolder(host, folder);
      const names = await host.disk.list(folder);
      const numbers = numbersOf(names);
      if (options.load !== undefined) await options.load(names);
      else {
        warnOfMissing(host, folder, names);
        for (const name of namesToLoad(names)) await load(host, `${folder}/${name}`, options);
      }
      if (options.sealOf !== undefined) {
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
      const pair = await beginPair(host, options, (numbers.at(-1) ?? 0) + 1);
      await removePairs(host, folder, numbers);
      return new Journal(host, options, pair);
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
      const { bytes, snapshotBytes } = this.#pair;
      const isLarge = bytes > Math.max(this.#options.bytesMax, snapshotBytes);
      const answer = isLarge && (this.#options.beforeSnapshot?.() ?? true);
      const isDue = typeof answer === "object" ? await answer : answer;
      const batch = this.#waiting;
      this.#waiting = [];
      // A snapshot includes the waiting records, so they need not be written to the journal too.
      if (isDue) await this.#compact();
      else await this.#write(concatenate(batch.map((waiting) => waiting.bytes)));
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

  async #compact(): Promise<void> {
    const { file, number } = this.#pair;
    this.#pair = await beginPair(this.#host, this.#options, number + 1);
    await file.close();
    await removePairs(this.#host, this.#options.folder, [number]);
    this.#host.mark(`${this.#options.name}.journal-replaced`);
  }
}

type Pair = {
  readonly number: number;
  /** The open journal file. */
  readonly file: File;
  readonly snapshotBytes: number;
  /** The frame that is appended after each sync of the journal. Empty if the option `sealOf` is not set. */
  readonly seal: Uint8Array;
  /** The size of the journal file. Between writes, all of it except the last seal is synced. */
  bytes: number;
};

export const namesOf = (number: number): readonly [string, string] => [`snapshot-${number}`, `journal-${number}`];

/** Returns the distinct numbers of the snapshot and journal files among `names`, in ascending order. */
export function numbersOf(names: readonly string[]): number[] {
  const numbers = names.flatMap((name) => {
    const match = /^(?:snapshot|journal)-(\d+)$/.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
  return [...new Set(numbers)].sort((a, b) => a - b);
}

/**
 * Given the names in a journal's folder, returns the snapshot and journal names that a boot tries to load, in order.
 */
export function namesToLoad(names: readonly string[]): string[] {
  return numbersOf(names).flatMap(namesOf);
}

export function hasJournal(names: readonly string[]): boolean {
  return names.some((name) => /^journal-\d+$/.test(name));
}

/**
 * Logs a warning if the newest snapshot or all journals are missing. A snapshot is durable before its journal is
 * created, and only a crash during the first boot can leave no journal at all.
 */
function warnOfMissing(host: Host, folder: string, names: readonly string[]): void {
  const [snapshot, journal] = namesToLoad(names).slice(-2);
  if (snapshot === undefined || (names.includes(snapshot) && hasJournal(names))) return;
  const missing = names.includes(snapshot) ? journal : snapshot;
  host.log(`${folder}/${missing} is missing, so records may be lost.`, undefined, "warn");
}

async function load(host: Host, path: string, { name, absorb }: JournalOptions): Promise<void> {
  const bytes = await readFile(host, path);
  if (bytes === null) return;
  const { payloads, isWhole } = readFrames(bytes);
  const warn = (why: string, count: number): void =>
    host.log(`${path} ${why} after ${count} records. The rest of it is discarded.`, undefined, "warn");
  if (!isWhole) {
    warn("is torn or damaged", payloads.length);
    host.mark(`${name}.torn-file`);
  }
  for (const payload of payloads) {
    if (absorb!(payload)) continue;
    warn("depends on missing data", payloads.indexOf(payload));
    host.mark(`${name}.journal-gap`);
    return;
  }
}

async function beginPair(host: Host, { folder, snapshot, sealOf }: JournalOptions, number: number): Promise<Pair> {
  const seal = sealOf?.(number) ?? new Uint8Array(0);
  const bytes = concatenate([...Array.from(snapshot(), frame), seal]);
  await replaceFile(host, { folder, name: namesOf(number)[0] }, bytes);
  const file = await createJournal(host, folder, number);
  await host.disk.syncDir(folder);
  return { number, file, seal, snapshotBytes: bytes.length, bytes: 0 };
}

function createJournal(host: Host, folder: string, number: number): Promise<File> {
  return waitForRoom(host, () => host.disk.open(`${folder}/${namesOf(number)[1]}`, { create: true, exclusive: true }));
}

async function removePairs(host: Host, folder: string, numbers: readonly number[]): Promise<void> {
  for (const name of numbers.flatMap(namesOf)) await removeFile(host.disk, `${folder}/${name}`);
}
