/**
 * Records on disk: a snapshot and a journal of what came since, as a pair of files with one number, in frames with
 * checksums.
 *
 * A boot begins a new pair, so a torn end of a journal is never appended to. The old pair goes once the new one is
 * durable by name. A file that fails a checksum counts only up to there: who must not lose what follows keeps it
 * elsewhere as well.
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
      for (const name of namesToLoad(names)) await load(host, `${folder}/${name}`, options);
      const numbers = numbersOf(names);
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
      const batch = this.#waiting;
      this.#waiting = [];
      const { bytes, snapshotBytes } = this.#pair;
      // A snapshot holds what waits, too, so it takes the place of writing that.
      if (bytes > Math.max(this.#options.bytesMax, snapshotBytes)) await this.#compact();
      else await this.#write(concatenate(batch.map((waiting) => waiting.bytes)));
      for (const { done } of batch) done();
    }
    this.#isWriting = false;
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const { file, bytes: offset } = this.#pair;
    await writeAt(this.#host, file, offset, bytes);
    await file.sync();
    this.#pair.bytes += bytes.length;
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
  /** Of the journal; all of them are synced between writes. */
  bytes: number;
};

const namesOf = (number: number): readonly [string, string] => [`snapshot-${number}`, `journal-${number}`];

/** The numbers of the pairs on the disk, ascending. */
function numbersOf(names: readonly string[]): number[] {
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

async function load(host: Host, path: string, { name, absorb }: JournalOptions): Promise<void> {
  const bytes = await readFile(host, path);
  if (bytes === null) return;
  const { payloads, isWhole } = readFrames(bytes);
  if (!isWhole) host.mark(`${name}.torn-file`);
  for (const payload of payloads) {
    if (absorb(payload)) continue;
    host.mark(`${name}.journal-gap`);
    return;
  }
}

async function beginPair(host: Host, { folder, snapshot }: JournalOptions, number: number): Promise<Pair> {
  const bytes = concatenate([...snapshot()].map(frame));
  const [snapshotName, journalName] = namesOf(number);
  await replaceFile(host, { folder, name: snapshotName }, bytes);
  const path = `${folder}/${journalName}`;
  const file = await waitForRoom(host, () => host.disk.open(path, { create: true, exclusive: true }));
  await host.disk.syncDir(folder);
  return { number, file, snapshotBytes: bytes.length, bytes: 0 };
}

async function removePairs(host: Host, folder: string, numbers: readonly number[]): Promise<void> {
  for (const name of numbers.flatMap(namesOf)) await removeFile(host.disk, `${folder}/${name}`);
}
