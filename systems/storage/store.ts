/** What the LSM tree and the B-link tree have in common: an ordered map of bytes that changes by atomic batches. */

/** A key or value. A string is encoded as UTF-8. */
export type Data = Uint8Array | string;

/** One write in a batch. A null value deletes the key. */
export type Write = { readonly key: Data; readonly value: Data | null };

export type WriteOptions = {
  /** Resolve only when this write, and every write committed before it, is durable. Default: false. */
  readonly sync?: boolean;
};

/** The bounds and direction of a scan. Keys compare bytewise. `gte` takes precedence over `gt`, and `lte` over `lt`. */
export type KeyRange = {
  readonly gt?: Data | undefined;
  readonly gte?: Data | undefined;
  readonly lt?: Data | undefined;
  readonly lte?: Data | undefined;
  readonly reverse?: boolean | undefined;
};

/** A key and its value. The caller owns both arrays, and may change them. */
export type Entry = readonly [key: Uint8Array, value: Uint8Array];

/** Reads a key range in order. Leaving a `for await` loop closes the cursor. */
export type Cursor = AsyncIterable<Entry> & {
  /** Returns the next entries, at most `count`. An empty result means the end of the range. */
  nextMany(count: number): Promise<Entry[]>;
  /** Continues at `key`, or at the next key in the direction of the cursor. It never leaves the range. */
  seek(key: Data): void;
  close(): void;
};

/**
 * The methods that both engines share. Arguments are copied before a call returns, and results belong to the caller.
 */
export type Store = {
  get(key: Data): Promise<Uint8Array | undefined>;
  /** Applies all writes, in order, or none. */
  write(batch: readonly Write[], options?: WriteOptions): Promise<void>;
  iterator(range?: KeyRange): Cursor;
  /** Makes every write that has resolved durable. */
  flush(): Promise<void>;
  /** The size of the store's files, in bytes. */
  sizeOnDisk(): number;
  /** Flushes, waits for background work, and releases the directory. */
  close(): Promise<void>;
};

export type StorageErrorCode =
  /** Stored data failed a check. */
  | "CORRUPTION"
  /** A disk operation failed. After a failed write or sync, the store refuses all writes until it is reopened. */
  | "IO_ERROR"
  /** The directory was written in a newer format. */
  | "UNSUPPORTED_VERSION"
  /** An argument is malformed or exceeds a limit. Nothing was changed. */
  | "INVALID_ARGUMENT"
  /** Another process, or this one, has the directory open. */
  | "LOCKED"
  | "CLOSED";

export class StorageError extends Error {
  readonly code: StorageErrorCode;
  constructor(code: StorageErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = "StorageError";
    this.code = code;
  }
}
