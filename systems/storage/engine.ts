/** A storage engine: an ordered map of byte strings that changes by atomic batches. */

/** One character for each byte, so that the order of strings is the order of bytes. */
export type EngineKey = string;

/** `bytes` is the length of the whole value, if `value` is an outline. */
export type EngineEntry = { readonly key: EngineKey; readonly value: Uint8Array; readonly bytes?: number };

/** Null removes the key. `bytes` is the length of the value that it removes, which saves an engine on disk a read. */
export type EngineWrite = { readonly key: EngineKey; readonly value: Uint8Array | null; readonly bytes?: number };

export type EngineRange = {
  /** Inclusive. */
  readonly from: EngineKey;
  /** Exclusive. */
  readonly to: EngineKey;
  readonly limit: number;
  /** An engine on disk may end after this many bytes of values, between two revisions of the etcd store. */
  readonly bytesMax?: number;
  /** An engine on disk may leave out the values within the etcd store's events. */
  readonly isOutline?: boolean;
};

/** An engine that returns at once. */
export type InstantEngine = {
  get(key: EngineKey): Uint8Array | null;
  /** In the order of the keys. */
  range(range: EngineRange): readonly EngineEntry[];
  /** All of it or nothing, in order. It is durable when it returns. */
  write(batch: readonly EngineWrite[]): void;
  /** Bytes that it takes up. */
  size(): number;
  /** Everything, in chunks that `restore` takes. */
  checkpoint(): readonly Uint8Array[];
  /** Replaces everything. Throws DecodeError for chunks that no checkpoint has made. */
  restore(chunks: readonly Uint8Array[]): void;
};

/** An engine that may wait for a disk. */
export type Engine = {
  readonly [O in keyof InstantEngine]: (
    ...given: Parameters<InstantEngine[O]>
  ) => Promise<ReturnType<InstantEngine[O]>>;
};
