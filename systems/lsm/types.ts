/** The interface of the LSM tree. See docs/systems/lsm.md. */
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

/** The state of all families at one moment. Release it, because compactions keep everything that it sees. */
export type Snapshot = { release(): void };

export type ReadOptions = { readonly snapshot?: Snapshot | undefined };

/** A column family: a key space with its own merge operator and compaction filter. */
export type Family = {
  readonly name: string;
  get(key: Data, options?: ReadOptions): Promise<Uint8Array | undefined>;
  /** Like `get`, but synchronous. Returns null if it would have to read the disk. */
  getCached(key: Data, options?: ReadOptions): Uint8Array | undefined | null;
  /** The cursor sees the state at this call, or that of the snapshot. */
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
  /** From level 0 down. */
  readonly levels: readonly { readonly tables: number; readonly bytes: number }[];
  readonly memtables: number;
  /** Range deletes that reads still have to consult. */
  readonly rangeDeletes: number;
  readonly openTables: number;
  /** Memory that the indexes and Bloom filters of the open tables occupy. */
  readonly indexBytes: number;
  /** Whether a flush, a compaction or the removal of a file is in progress. */
  readonly isBusy: boolean;
  /** Whether an error has stopped all writes. */
  readonly hasStopped: boolean;
};

/** A database. Its own reads and writes go to the family "default". */
export type Lsm = Family &
  Omit<Store, keyof Family> & {
    /** Throws INVALID_ARGUMENT for a family that was never declared in the option `families`. */
    family(name: string): Family;
    familyNames(): string[];
    snapshot(): Snapshot;
    /** Rewrites everything into the deepest level in use, which applies deletes, merges and filters. */
    compact(): Promise<void>;
    /** Writes a durable copy to a new or empty directory. It includes every write that has resolved. */
    checkpoint(directory: string): Promise<void>;
    statistics(): LsmStatistics;
  };
