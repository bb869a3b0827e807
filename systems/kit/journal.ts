/**
 * Records on disk: a snapshot and a journal of what came since, as a pair of files with one number, in frames with
 * checksums.
 *
 * A boot begins a new pair, so a torn end of a journal is never appended to. The old pair goes once the new one is
 * durable by name. A file that fails a checksum counts only up to there, with a warning. That suits a replica, whose
 * peers have the rest. For the only copy, see sealed-journal.ts.
 *
 * EIO and ENOSPC are met as files.ts says: reads are repeated, and a full disk is waited for, with all records that
 * come meanwhile. Any other error ends this boot, since nothing may be believed after a failed sync; the next boot
 * reads what is there.
 */
import type { File, Host } from "../../sim/host.ts";
import { concatenate } from "./bytes.ts";
import { orExit, makeFolder, readFile, removeFile, replaceFile, waitForRoom, writeAt } from "./files.ts";
import { frame, readFrames } from "./frame.ts";

export type JournalOptions = {
  /** Right below the root. */
  readonly folder: string;
  /** Begins the names of marks: "crdt". */
  readonly name: string;
  /** The journal is replaced by a snapshot when it is larger than this, and larger than the last snapshot. */
  readonly bytesMax: number;
  /**
   * Brings in one record while loading. False: it cannot follow what came before, and the rest of its file counts as
   * lost. Files whose removal was not durable are loaded too, oldest first, so a snapshot may follow any part of older
   * records. Unless records only add to a state, a snapshot must begin with a record that clears it.
   */
  absorb(record: Uint8Array): boolean;
  /** Records that hold everything that was absorbed, and everything for which `append` was called. */
  snapshot(): Iterable<Uint8Array>;
  /** Called before each snapshot. If it gives false, the journal is not compacted this time. */
  beforeSnapshot?(): boolean | Promise<boolean>;
  /** Replaces the loading through `absorb`. It gets the names in the folder, and may reject to leave them unchanged. */
  load?(names: readonly string[]): Promise<void>;
  /** A frame that ends the snapshot of this number, and is added to its journal after each sync. */
  sealOf?(number: number): Uint8Array;
};

type Waiting = { readonly bytes: Uint8Array; readonly done: () => void };

export class Journal {
  readonly #host: Host;
  readonly #options: JournalOptions;
  #pair: Pair;
  /** In the order of calls. */
  #waiting: Waiting[] = [];
  #isWriting = false;

  private constructor(host: Host, options: JournalOptions, pair: Pair) {
    this.#host = host;
    this.#options = options;
    this.#pair = pair;
  }

  /** Loads what is on the disk and begins a new pair of files, so all that was absorbed is durable. */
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
        // Invariant: some journal is durable before a sealed snapshot is, so a folder without one has lost it.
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
   * Resolves, in the order of calls, once the record is durable. Records that come while others are written share one
   * sync.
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
      // A snapshot holds what waits, too, so it takes the place of writing that.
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
  /** The journal. */
  readonly file: File;
  readonly snapshotBytes: number;
  /** Empty without `sealOf`. */
  readonly seal: Uint8Array;
  /** Of the journal; all but the last seal are synced between writes. */
  bytes: number;
};

export const namesOf = (number: number): readonly [string, string] => [`snapshot-${number}`, `journal-${number}`];

/** The numbers of the pairs on the disk, ascending. */
export function numbersOf(names: readonly string[]): number[] {
  const numbers = names.flatMap((name) => {
    const match = /^(?:snapshot|journal)-(\d+)$/.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
  return [...new Set(numbers)].sort((a, b) => a - b);
}

/** The files that a boot would load, in its order, out of the names in the folder. */
export function namesToLoad(names: readonly string[]): string[] {
  return numbersOf(names).flatMap(namesOf);
}

export function hasJournal(names: readonly string[]): boolean {
  return names.some((name) => /^journal-\d+$/.test(name));
}

/** The newest snapshot is durable before its journal exists, and only a first boot can end without any journal. */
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
    if (absorb(payload)) continue;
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
