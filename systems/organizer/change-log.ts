/**
 * A device's durable log of changes, in arrival order (which is a causal order), and the outline of notes that results
 * from them. Each change is one entry of an LSM tree, which provides the checksums. A change is visible at once, and
 * counts as saved when its fsync completes. After a disk error, the log rejects all changes until it is reopened.
 */
import { DecodeError } from "../kit/decode-error.ts";
import { VersionError } from "../kit/sealed.ts";
import { decode } from "../kit/shape.ts";
import type { LsmOptions } from "../lsm/options.ts";
import { StorageError, type Store, type Write } from "../storage/store.ts";
import { CHANGE, type Change } from "./change.ts";
import { Outline } from "./outline.ts";

/** A decoded change together with its encoding. */
export type Entry = { readonly change: Change; readonly bytes: Uint8Array };

/**
 * Options for the LSM store of the change log. The log is read only once, sequentially, so it uses large blocks and no
 * cache or Bloom filters.
 */
export const STORE_OPTIONS: LsmOptions = { blockBytes: 65_536, cacheBytes: 0, bloomBitsPerKey: 0, paranoid: true };

const PREFIX = "change/";
const READ_COUNT = 4_096;

export class ChangeLog {
  readonly outline: Outline = new Outline();
  readonly entries: Entry[] = [];
  /**
   * The version vector of the log: for each actor, the number of its changes. Invariant: each actor's sequence numbers
   * have no gaps.
   */
  readonly have: Map<string, number> = new Map();
  /** Callbacks that run after each appended change, each completed save, and a disk error. */
  readonly listeners: Set<() => void> = new Set();
  readonly #store: Store;
  #savedCount = 0;
  #lastWrite: Promise<void> = Promise.resolve();
  #failure: StorageError | null = null;

  private constructor(store: Store) {
    this.#store = store;
  }

  /** Reads and applies all changes in the store. Rejects with StorageError. */
  static async load(store: Store): Promise<ChangeLog> {
    const log = new ChangeLog(store);
    const entries: Entry[] = [];
    const cursor = store.iterator({ gte: PREFIX, lt: `${PREFIX}~` });
    try {
      for (let some = await cursor.nextMany(READ_COUNT); some.length > 0; some = await cursor.nextMany(READ_COUNT))
        for (const [, bytes] of some) entries.push({ change: decode(CHANGE, bytes), bytes });
      log.#apply(log.#newAmong(entries));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const code = error instanceof VersionError ? "UNSUPPORTED_VERSION" : "CORRUPTION";
      throw new StorageError(code, `The saved notes cannot be read: ${error.message}`);
    } finally {
      cursor.close();
    }
    log.#savedCount = log.entries.length;
    return log;
  }

  /** True if every visible change would survive a power loss. */
  get isSaved(): boolean {
    return this.#savedCount === this.entries.length;
  }

  /** The disk error after which the log rejects all changes, or null if there was none. */
  get failure(): StorageError | null {
    return this.#failure;
  }

  /** Resolves when all changes so far are saved. Rejects with StorageError. */
  async saved(): Promise<void> {
    const count = this.entries.length;
    await this.#lastWrite;
    if (this.#savedCount < count) throw this.#failure;
  }

  /**
   * Applies those of the offered changes that the log lacks, and starts to save them. Throws DecodeError for an invalid
   * change, or the log's earlier disk error, and then changes nothing.
   */
  append(offered: readonly Entry[]): void {
    if (this.#failure !== null) throw this.#failure;
    const entries = this.#newAmong(offered);
    if (entries.length === 0) return;
    const writes = entries.map(({ bytes }, i): Write => ({ key: keyOf(this.entries.length + i), value: bytes }));
    this.#apply(entries);
    this.#lastWrite = this.#save(writes, this.entries.length);
    this.#notify();
  }

  async #save(writes: readonly Write[], count: number): Promise<void> {
    try {
      await this.#store.write(writes, { sync: true });
      this.#savedCount = Math.max(this.#savedCount, count);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#failure ??= error;
    }
    this.#notify();
  }

  #newAmong(offered: readonly Entry[]): Entry[] {
    const counts = new Map<string, number>();
    const entries = offered.filter(({ change: { actor, sequence } }) => {
      const count = counts.get(actor) ?? this.have.get(actor) ?? 0;
      if (sequence > count + 1) throw new DecodeError(0, `change ${count + 1} of ${JSON.stringify(actor)} is missing.`);
      counts.set(actor, Math.max(count, sequence));
      return sequence > count;
    });
    if (this.outline.canApply(entries.map(({ change }) => change))) return entries;
    throw new DecodeError(0, "a change refers to a note that does not exist.");
  }

  #apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.entries.push(entry);
      this.have.set(entry.change.actor, entry.change.sequence);
    }
    this.outline.apply(entries.map(({ change }) => change));
  }

  #notify(): void {
    for (const listener of this.listeners) listener();
  }
}

export function keyOf(index: number): string {
  return PREFIX + String(index).padStart(10, "0");
}
