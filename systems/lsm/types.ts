/** The interface of the LSM tree. See systems/lsm/docs/lsm.md. */
import type { Cursor, Data, KeyRange, Store, Write, WriteOptions } from "../storage/store.ts";

/** Folds one operand into a value. It must be pure, because reads and compactions call it at any later time. */
export type MergeOperator = (existing: Uint8Array | undefined, operand: Uint8Array, key: Uint8Array) => Uint8Array;

/** Decides what a compaction does with a value that no snapshot sees: true keeps it, false deletes it, bytes replace it. */
export type CompactionFilter = (key: Uint8Array, value: Uint8Array) => boolean | Uint8Array;

export type FamilyOptions = { readonly merge?: MergeOperator; readonly filter?: CompactionFilter };

/** One change in a batch. `family` defaults to the family whose `write` is called. */
export type LsmWrite = { readonly family?: string } & (
  | (Write & { readonly type?: undefined })
  | { readonly type: "merge"; readonly key: Data; readonly value: Data }
  /** Deletes from `key` up to `end`, which is excluded. Without `end`, it deletes to the end of the family. */
  | { readonly type: "delete-range"; readonly key: Data; readonly end?: Data | undefined }
);

/**
 * A consistent view of all families at one moment. Release it when done, because compactions keep all data that it
 * sees.
 */
export type Snapshot = { release(): void };

export type ReadOptions = { readonly snapshot?: Snapshot | undefined };

/** A column family: a key space with its own merge operator and compaction filter. */
export type Family = {
  readonly name: string;
  get(key: Data, options?: ReadOptions): Promise<Uint8Array | undefined>;
  /** Like `get`, but synchronous. Returns null if it would have to read the disk. */
  getCached(key: Data, options?: ReadOptions): Uint8Array | undefined | null;
  /** Returns a cursor over a key range. It sees the state at the time of this call, or that of `options.snapshot`. */
  iterator(range?: KeyRange, options?: ReadOptions): Cursor;
  /** Applies all changes, in order, or none. They may belong to several families. */
  write(batch: readonly LsmWrite[], options?: WriteOptions): Promise<void>;
  put(key: Data, value: Data, options?: WriteOptions): Promise<void>;
  delete(key: Data, options?: WriteOptions): Promise<void>;
  merge(key: Data, operand: Data, options?: WriteOptions): Promise<void>;
  /** Deletes from `key` up to `end`, which is excluded; if `end` is undefined, to the end of the family. */
  deleteRange(key: Data, end: Data | undefined, options?: WriteOptions): Promise<void>;
};

export type LsmStatistics = {
  /** The number and total size of the tables in each level, starting with level 0. */
  readonly levels: readonly { readonly tables: number; readonly bytes: number }[];
  readonly memtables: number;
  /** The number of range deletes that are not yet applied to all tables, so that reads must still check them. */
  readonly rangeDeletes: number;
  readonly openTables: number;
  /** Memory that the indexes and Bloom filters of the open tables occupy. */
  readonly indexBytes: number;
  /** Whether a flush, a compaction or the removal of a file is in progress. */
  readonly isBusy: boolean;
  /** Whether an error has stopped all writes. */
  readonly hasStopped: boolean;
};

/** An open LSM database. Its own `Family` methods operate on the column family "default". */
export type Lsm = Family &
  Omit<Store, keyof Family> & {
    /** Returns the named column family. Throws INVALID_ARGUMENT if it was never declared in the option `families`. */
    family(name: string): Family;
    familyNames(): string[];
    snapshot(): Snapshot;
    /** Rewrites everything into the deepest level in use, which applies deletes, merges and filters. */
    compact(): Promise<void>;
    /** Writes a durable copy to a new or empty directory. It includes every write that has resolved. */
    checkpoint(directory: string): Promise<void>;
    statistics(): LsmStatistics;
  };
