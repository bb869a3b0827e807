/** A storage engine: an ordered map of byte strings that changes by atomic batches. */

/** A key as a string with one character for each byte, so that string order equals byte order. */
export type EngineKey = string;

/** A key and its value. If `value` is abridged (see `isOutline`), `bytes` is the length of the full value. */
export type EngineEntry = { readonly key: EngineKey; readonly value: Uint8Array; readonly bytes?: number };

/** One write; a null value removes the key. `bytes` is the removed value's length, which saves a disk engine a read. */
export type EngineWrite = { readonly key: EngineKey; readonly value: Uint8Array | null; readonly bytes?: number };

export type EngineRange = {
  /** The lower bound of the keys, inclusive. */
  readonly from: EngineKey;
  /** The upper bound of the keys, exclusive. */
  readonly to: EngineKey;
  readonly limit: number;
  /**
   * Allows a disk engine to stop after this many bytes of values, at a boundary between two revisions of the etcd
   * store.
   */
  readonly bytesMax?: number;
  /** If true, a disk engine may abridge the etcd store's events by leaving out the user values within them. */
  readonly isOutline?: boolean;
};

/** A storage engine whose methods are synchronous. */
export type InstantEngine = {
  get(key: EngineKey): Uint8Array | null;
  /** Returns the entries in a range, in key order. */
  range(range: EngineRange): readonly EngineEntry[];
  /** Applies a batch atomically and in order. The batch is durable when the call returns. */
  write(batch: readonly EngineWrite[]): void;
  /** Returns the size of the stored data in bytes. */
  size(): number;
  /** Returns the engine's entire contents, in chunks that `restore` accepts. */
  checkpoint(): readonly Uint8Array[];
  /** Replaces the engine's entire contents. Throws DecodeError for chunks that `checkpoint` did not produce. */
  restore(chunks: readonly Uint8Array[]): void;
};

/** The asynchronous form of `InstantEngine`, for an engine that may wait for a disk. */
export type Engine = {
  readonly [O in keyof InstantEngine]: (
    ...given: Parameters<InstantEngine[O]>
  ) => Promise<ReturnType<InstantEngine[O]>>;
};
