/** What a storage engine reports to the commit model. Keys and values are byte strings: one character for each byte. */

/** `space` is the name of a column family or tree. */
export type Change =
  | { readonly type: "put"; readonly space: string; readonly key: string; readonly value: string }
  | { readonly type: "delete"; readonly space: string; readonly key: string }
  | { readonly type: "merge"; readonly space: string; readonly key: string; readonly value: string }
  /** From `key` up to `end`, which is excluded. */
  | { readonly type: "delete-range"; readonly space: string; readonly key: string; readonly end: string };

/** Published on the channel "storage-commit" when a batch gets its place in the commit order, before it is visible. */
export type CommitRecord = { readonly changes: readonly Change[] };

/** The entries of each space. */
export type Contents = { readonly [space: string]: readonly (readonly [key: string, value: string])[] };

/** A part of a range that a cursor has passed, with the entries that it returned there, in its order. */
export type Segment = {
  readonly space: string;
  readonly from: string;
  /** Excluded; null for no upper bound. */
  readonly to: string | null;
  readonly isReverse: boolean;
  readonly entries: readonly (readonly [key: string, value: string])[];
};

/** What the caller of an engine saw. Published on the channel "storage-call". `id` joins the records of one call. */
export type CallRecord =
  /** A file of the closed store is deleted, or replaced by an older one. */
  | { readonly type: "tampered" }
  | { readonly type: "submit"; readonly id: number; readonly changes: readonly Change[] }
  /** `previous` is the value that the call says its first change replaced. */
  | { readonly type: "written"; readonly id: number; readonly isSynced: boolean; readonly previous?: string | null }
  /** A read, a flush or the creation of a snapshot begins. */
  | { readonly type: "begin"; readonly id: number }
  /** The snapshot exists. All later reads with this id must see one state. */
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
  /** The store was opened, and this is all that it holds. */
  | { readonly type: "recovered"; readonly contents: Contents }
  /** `code` is that of a StorageError. `isFromDisk`: it wraps an EIO or ENOSPC of the disk. */
  | { readonly type: "error"; readonly code: string; readonly message: string; readonly isFromDisk: boolean }
  /** The operator gave up on a damaged store, and starts an empty one in this directory. */
  | { readonly type: "replaced"; readonly directory: string };

export type StorageRecords = { readonly "storage-commit": CommitRecord; readonly "storage-call": CallRecord };
