/** The interface of a database. */
import type { Cursor, Data, KeyRange, Store, Write, WriteOptions } from "../storage/store.ts";

export type SwapResult =
  | { readonly isSwapped: true }
  /** `current` is the value that was found instead of the expected one. */
  | { readonly isSwapped: false; readonly current: Uint8Array | undefined };

/** A committed write. A null value is a removal, whether or not the key existed. */
export type TreeEvent = { readonly key: Uint8Array; readonly value: Uint8Array | null };

/** The writes to a prefix, in commit order. It ends when it or the database is closed, or a loop over it is left. */
export type Subscriber = AsyncIterableIterator<TreeEvent> & { close(): void };

export type SubscribeOptions = {
  /** With more unread bytes, the subscriber gets the events that fit and then a SubscriberOverflow. Default: 4 MiB. */
  readonly queueBytes?: number;
};

/** An ordered map of bytes. Every operation on one key, and every batch, is linearizable. */
export type Tree = {
  readonly name: string;
  get(key: Data): Promise<Uint8Array | undefined>;
  insert(key: Data, value: Data, options?: WriteOptions): Promise<void>;
  remove(key: Data, options?: WriteOptions): Promise<void>;
  /** Writes `value` if the key holds `expected`. Null or undefined stands for an absent key, in both. */
  compareAndSwap(
    key: Data,
    expected: Data | null | undefined,
    value: Data | null | undefined,
    options?: WriteOptions,
  ): Promise<SwapResult>;
  /** Applies all writes, in order, or none. */
  write(batch: readonly TreeWrite[], options?: WriteOptions): Promise<void>;
  /** Not a snapshot: it returns each key once and in order, with a value that the key had after the cursor was made. */
  iterator(range?: KeyRange): Cursor;
  subscribe(prefix?: Data, options?: SubscribeOptions): Subscriber;
};

/** A write goes to the tree whose `write` is called, unless it names another of the same database. */
export type TreeWrite = Write & { readonly tree?: Tree | undefined };

export type Statistics = {
  readonly pages: number;
  /** The size of all base pages. */
  readonly liveBytes: number;
  /** All bytes that were ever appended to the log. */
  readonly writtenBytes: number;
};

/** A database is also its tree "default". */
export type Blink = Tree &
  Omit<Store, keyof Tree> & {
    /** Creates the tree if it does not exist. Like any write, the creation is durable after the next sync. */
    openTree(name: string): Promise<Tree>;
    treeNames(): Promise<string[]>;
    /** An integer above all that this directory has returned before, even across crashes. */
    generateId(): Promise<number>;
    /** Rewrites every page, so that the space of removed and overwritten values is released. */
    compact(): Promise<void>;
    /** Reads every page of every tree, and rejects with CORRUPTION unless the trees are well formed. Run it alone. */
    verify(): Promise<void>;
    statistics(): Statistics;
  };
