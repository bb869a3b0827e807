/** A storage engine: an ordered map of byte strings that changes by atomic batches. */

/** One character for each byte, so that the order of strings is the order of bytes. */
export type EngineKey = string;

export type EngineEntry = { readonly key: EngineKey; readonly value: Uint8Array };

/** Null removes the key. */
export type EngineWrite = { readonly key: EngineKey; readonly value: Uint8Array | null };

export type EngineRange = {
  /** Inclusive. */
  readonly from: EngineKey;
  /** Exclusive. */
  readonly to: EngineKey;
  readonly limit: number;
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
