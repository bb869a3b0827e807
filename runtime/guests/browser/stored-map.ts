/**
 * A persistent map of strings, stored in the browser profile on a guest's disk. Its calls block, and throw
 * DOMExceptions.
 */
import type { Internal } from "../internals.ts";
import { RecordLog, readRecords, runBlocking, type Steps } from "../storage/log.ts";

/** A key and its new value. A null value deletes the key. */
export type Change = readonly [key: string, value: string | null];

const PROFILE = "/root/.browser";

const encode = (changes: Iterable<Change>): Uint8Array => Buffer.from(JSON.stringify([...changes]));

export class StoredMap {
  readonly entries: Map<string, string> = new Map();
  readonly #fs: Internal;
  readonly #log: RecordLog | null = null;

  /**
   * Loads the map from disk, and discards damaged data as a browser does. If `name` is null, the map is only in memory.
   */
  constructor(fs: Internal, name: string | null) {
    this.#fs = fs;
    if (name === null) return;
    const file = `${PROFILE}/${name}-v1.log`;
    this.#log = new RecordLog(file, () => encode(this.entries));
    for (const record of this.#run(readRecords(file)) ?? []) this.#apply(JSON.parse(Buffer.from(record).toString()));
  }

  /** Applies the changes atomically. If `isSynced` is true, they are also synced to disk. */
  commit(changes: readonly Change[], isSynced: boolean = false): void {
    if (changes.length === 0) return;
    if (this.#log !== null) this.#run(this.#log.append(encode(changes), isSynced));
    this.#apply(changes);
  }

  #apply(changes: readonly Change[]): void {
    for (const [key, value] of changes) {
      if (value === null) this.entries.delete(key);
      else this.entries.set(key, value);
    }
  }

  #run<T>(steps: Steps<T>): T {
    try {
      return runBlocking(this.#fs, steps);
    } catch (error) {
      const { syscall, code, message } = error as NodeJS.ErrnoException;
      if (syscall === undefined) throw error;
      throw new DOMException(message, code === "ENOSPC" ? "QuotaExceededError" : "UnknownError");
    }
  }
}
