/** The public types of the B-link database. */
import type { Cursor, Data, KeyRange, Store, Write, WriteOptions } from "../storage/store.ts";

export type SwapResult =
  | { readonly isSwapped: true }
  /** `current` is the value that was found instead of the expected one. */
  | { readonly isSwapped: false; readonly current: Uint8Array | undefined };

/** A committed write. A null value is a removal, whether or not the key existed. */
export type TreeEvent = { readonly key: Uint8Array; readonly value: Uint8Array | null };

/**
 * An async iterator over the writes to a key prefix, in commit order. It ends when the subscriber or the database is
 * closed, or when a `for await` loop over it exits.
 */
export type Subscriber = AsyncIterableIterator<TreeEvent> & { close(): void };

export type SubscribeOptions = {
  /**
   * Maximum size of the unread events. Beyond it, the subscriber receives the events that fit, and then a
   * SubscriberOverflow. Default: 4 MiB.
   */
  readonly queueBytes?: number;
};

/** An ordered map of bytes. Every operation on one key, and every batch, is linearizable. */
export type Tree = {
  readonly name: string;
  get(key: Data): Promise<Uint8Array | undefined>;
  insert(key: Data, value: Data, options?: WriteOptions): Promise<void>;
  remove(key: Data, options?: WriteOptions): Promise<void>;
  /**
   * Writes `value` if the key holds `expected`. For either argument, null or undefined means that the key is absent.
   */
  compareAndSwap(
    key: Data,
    expected: Data | null | undefined,
    value: Data | null | undefined,
    options?: WriteOptions,
  ): Promise<SwapResult>;
  /** Applies all writes, in order, or none. */
  write(batch: readonly TreeWrite[], options?: WriteOptions): Promise<void>;
  /**
   * Returns a cursor over a key range. The cursor is not a snapshot: it returns each key once and in order, with a
   * value that the key had at some time after the cursor was created.
   */
  iterator(range?: KeyRange): Cursor;
  subscribe(prefix?: Data, options?: SubscribeOptions): Subscriber;
};

/**
 * One write in a batch. It applies to `tree`, which must be in the same database; by default, to the tree being called.
 */
export type TreeWrite = Write & { readonly tree?: Tree | undefined };

export type Statistics = {
  readonly pages: number;
  /** The total size in bytes of all pages' base records, excluding deltas. */
  readonly liveBytes: number;
  /** The total number of bytes ever appended to the log. */
  readonly writtenBytes: number;
};

/** An open B-link database. Its own `Tree` methods operate on the tree named "default". */
export type Blink = Tree &
  Omit<Store, keyof Tree> & {
    /** Opens a named tree, and creates it if needed. Like any write, the creation is durable after the next sync. */
    openTree(name: string): Promise<Tree>;
    treeNames(): Promise<string[]>;
    /** Returns an integer greater than every id that this database has returned before, even across crashes. */
    generateId(): Promise<number>;
    /** Rewrites every page, so that the space of removed and overwritten values is released. */
    compact(): Promise<void>;
    /**
     * Reads every page of every tree, and rejects with CORRUPTION unless the trees are well formed. No other operation
     * may run at the same time.
     */
    verify(): Promise<void>;
    statistics(): Statistics;
  };
