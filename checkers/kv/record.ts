/**
 * The records that a KV server publishes about itself. They are plain data, which systems/kv creates and monitors
 * check. This file contains only types, so that both sides can import it.
 */

/** Maps each kind of observation of a KV server to the type of its record. */
export type KvRecords = {
  readonly "kv.applied": KvAppliedRecord;
  readonly "kv.read": { readonly key: string; readonly value: string | null; readonly client: string };
  readonly "kv.transfer": KvTransferRecord;
};

export type KvWriteRecord =
  | { readonly f: "put"; readonly key: string; readonly value: string }
  | { readonly f: "delete"; readonly key: string }
  | { readonly f: "cas"; readonly key: string; readonly value: readonly [from: string | null, to: string] };

/** Records that a replica has processed the write in the log entry at `index`. */
export type KvAppliedRecord = {
  readonly index: number;
  readonly session: number;
  /** The number of the write within its session. A retry has the same number as the first attempt. */
  readonly sequence: number;
  readonly write: KvWriteRecord;
  /**
   * The write's result. `isSwapped` is false only for a cas that did not write. `isRepeated` is true for a retry that
   * got the stored result of its first attempt. Null if the store refused the write, as it must if the write is too old
   * for the session to know whether it has already taken effect.
   */
  readonly result: { readonly isSwapped: boolean; readonly isRepeated: boolean } | null;
  /** If `result` is null, the message of the error that the store returned. */
  readonly error?: string;
  /** Returns a copy of the store's keys and values. A listener must call it before the store changes again. */
  readonly values?: () => ReadonlyMap<string, string>;
};

/** Records that the leader of `term` agreed to transfer its leadership to the member with the id `to`. */
export type KvTransferRecord = { readonly term: number; readonly to: number };
