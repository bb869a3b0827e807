/** A map of strings in the browser's profile on a guest's disk. Its calls block, and throw as a browser's storage does. */
import type { Internal } from "../internals.ts";
import { RecordLog, readRecords, runBlocking, type Steps } from "../storage/log.ts";

/** Null deletes the key. */
export type Change = readonly [key: string, value: string | null];

const PROFILE = "/root/.browser";

const encode = (changes: Iterable<Change>): Uint8Array => Buffer.from(JSON.stringify([...changes]));

export class StoredMap {
  readonly entries: Map<string, string> = new Map();
  readonly #fs: Internal;
  readonly #log: RecordLog | null = null;

  /** Without a name it is only in memory. Like a browser, it discards data that it finds damaged. */
  constructor(fs: Internal, name: string | null) {
    this.#fs = fs;
    if (name === null) return;
    const file = `${PROFILE}/${name}-v1.log`;
    this.#log = new RecordLog(file, () => encode(this.entries));
    for (const record of this.#run(readRecords(file)) ?? []) this.#apply(JSON.parse(Buffer.from(record).toString()));
  }

  /** Applies all changes, or none. */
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
