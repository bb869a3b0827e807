/** What a storage engine reports to the commit model. Keys and values are byte strings: one character for each byte. */

/** One change in a batch. `space` is the name of a column family or tree. */
export type Change =
  | { readonly type: "put"; readonly space: string; readonly key: string; readonly value: string }
  | { readonly type: "delete"; readonly space: string; readonly key: string }
  | { readonly type: "merge"; readonly space: string; readonly key: string; readonly value: string }
  /** Deletes the keys from `key` (inclusive) to `end` (exclusive). */
  | { readonly type: "delete-range"; readonly space: string; readonly key: string; readonly end: string };

/** Published on the channel "storage-commit" when a batch gets its place in the commit order, before it is visible. */
export type CommitRecord = { readonly changes: readonly Change[] };

/** All entries of a store, by the name of their column family or tree. */
export type Contents = { readonly [space: string]: readonly (readonly [key: string, value: string])[] };

/** A key range that a cursor has traversed, with the entries that it returned there, in the order returned. */
export type Segment = {
  readonly space: string;
  readonly from: string;
  /** The exclusive upper bound, or null for none. */
  readonly to: string | null;
  readonly isReverse: boolean;
  readonly entries: readonly (readonly [key: string, value: string])[];
};

/** What the caller of an engine saw, published on the channel "storage-call". All records of one call share an `id`. */
export type CallRecord =
  /** The scenario deletes a file of the closed store, or replaces it with an older version. */
  | { readonly type: "tampered" }
  | { readonly type: "submit"; readonly id: number; readonly changes: readonly Change[] }
  /**
   * A write has resolved. `previous`, if present, is the value that its first change replaced, according to the engine.
   */
  | { readonly type: "written"; readonly id: number; readonly isSynced: boolean; readonly previous?: string | null }
  /** A read, a flush or the creation of a snapshot begins. */
  | { readonly type: "begin"; readonly id: number }
  /** A snapshot has been created. All later reads with this id must see the same state. */
  | { readonly type: "pinned"; readonly id: number }
  | {
      readonly type: "got";
      readonly id: number;
      readonly space: string;
      readonly key: string;
      readonly value: string | null;
    }
  | ({ readonly type: "scanned"; readonly id: number } & Segment)
  | { readonly type: "flushed"; readonly id: number }
  /** The store was opened. `contents` is everything that it holds. */
  | { readonly type: "recovered"; readonly contents: Contents }
  /** A call failed. `code` is the StorageError's code; `isFromDisk` is true if it wraps the disk's EIO or ENOSPC. */
  | { readonly type: "error"; readonly code: string; readonly message: string; readonly isFromDisk: boolean }
  /** The simulated operator has abandoned a damaged store, and starts an empty one in `directory`. */
  | { readonly type: "replaced"; readonly directory: string };

export type StorageRecords = { readonly "storage-commit": CommitRecord; readonly "storage-call": CallRecord };
