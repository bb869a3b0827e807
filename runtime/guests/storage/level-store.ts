/**
 * One open LevelDB database, emulated as sorted entries in memory and a log on the guest's disk. The file format is not
 * LevelDB's.
 */
import type { Internal } from "../internals.ts";
import { RecordLog, readRecords, runAsync, type Steps } from "./log.ts";

/** A key and its value. Both are strings with one character per byte, so they compare in byte order. */
export type Entry = readonly [key: string, value: string];
/** A key and its new value. A null value deletes the key. */
export type Change = readonly [key: string, value: string | null];
export type OpenOptions = { readonly createIfMissing?: boolean; readonly errorIfExists?: boolean };

export const LEVEL_FILE = "seedbed-v1.log";

const encode = (changes: readonly Change[]): Uint8Array => Buffer.from(JSON.stringify(changes));

/**
 * Returns the number of sorted entries whose key is less than `key`, which is the index at which `key` is or would be.
 */
export function rankOf(entries: readonly Entry[], key: string): number {
  let low = 0;
  for (let high = entries.length; low < high; ) {
    const middle = (low + high) >>> 1;
    if (entries[middle]![0] < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function valueAt(entries: readonly Entry[], key: string): string | undefined {
  const entry = entries[rankOf(entries, key)];
  return entry?.[0] === key ? entry[1] : undefined;
}

export class LevelStore {
  readonly folder: string;
  readonly #fs: Internal;
  readonly #log: RecordLog;
  #entries: Entry[] = [];
  /** True if a snapshot refers to `#entries`, so that the next write must copy the array first. */
  #isShared = false;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(fs: Internal, folder: string) {
    this.folder = folder;
    this.#fs = fs;
    this.#log = new RecordLog(`${folder}/${LEVEL_FILE}`, () => encode(this.#entries));
  }

  /** The current entries. Later writes may modify this array, so use `snapshot` for a view that must last. */
  get entries(): readonly Entry[] {
    return this.#entries;
  }

  snapshot(): readonly Entry[] {
    this.#isShared = true;
    return this.#entries;
  }

  /**
   * Recovers the database from its log and, as LevelDB does, makes the result durable. `isRepair` discards damaged
   * data.
   */
  async open({ createIfMissing, errorIfExists }: OpenOptions, isRepair: boolean = false): Promise<void> {
    const { folder } = this;
    const records = await this.#run(readRecords(`${folder}/${LEVEL_FILE}`));
    if (records === null && this.#fs["existsSync"](`${folder}/CURRENT`))
      throw new Error(
        `Not implemented: ${folder} has the files of a real LevelDB, which a guest cannot read. Delete them, or set seesProject: false.`,
      );
    if (records === null && createIfMissing === false)
      throw new Error(`Invalid argument: ${folder}: does not exist (create_if_missing is false)`);
    if (records !== null && errorIfExists === true)
      throw new Error(`Invalid argument: ${folder}: exists (error_if_exists is true)`);
    if (records?.length === 0 && !isRepair) throw new Error("Corruption: block checksum mismatch");
    for (const record of records ?? []) this.#apply(JSON.parse(Buffer.from(record).toString()));
    await this.compact();
  }

  /** Applies a batch of changes atomically. Readers see them only after they have been appended to the log. */
  write(changes: readonly Change[], isSynced: boolean): Promise<void> {
    return this.#run(this.#write(changes, isSynced));
  }

  compact(): Promise<void> {
    return this.#run(this.#log.compact());
  }

  close(): Promise<void> {
    return this.#run(this.#log.close());
  }

  *#write(changes: readonly Change[], isSynced: boolean): Steps {
    if (changes.length === 0) return;
    yield* this.#log.append(encode(changes), isSynced);
    this.#apply(changes);
  }

  #apply(changes: readonly Change[]): void {
    if (this.#isShared) this.#entries = this.#entries.slice();
    this.#isShared = false;
    for (const [key, value] of changes) {
      const at = rankOf(this.#entries, key);
      const replaced = this.#entries[at]?.[0] === key ? 1 : 0;
      if (value === null) this.#entries.splice(at, replaced);
      else this.#entries.splice(at, replaced, [key, value]);
    }
  }

  #run<T>(steps: Steps<T>): Promise<T> {
    const result = this.#queue.then(() => runAsync(this.#fs, steps));
    this.#queue = result.catch(() => {});
    return result;
  }
}
