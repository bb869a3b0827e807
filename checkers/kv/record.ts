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

export type KvCommandRecord =
  | { readonly kind: "register"; readonly proposedUs: number }
  | {
      readonly kind: "write";
      readonly proposedUs: number;
      readonly session: number;
      readonly sequence: number;
      readonly write: KvWriteRecord;
    };

export type KvResultRecord =
  | { readonly status: "registered"; readonly session: number }
  | { readonly status: "applied"; readonly isSwapped: boolean; readonly isRepeated: boolean }
  | { readonly status: "unknown-session" }
  | { readonly status: "stale-sequence" };

/** Records that the replica on `host` applied the log entry at `index`, with its command and result. */
export type KvAppliedRecord = {
  readonly host: string;
  readonly index: number;
  readonly command: KvCommandRecord;
  readonly result: KvResultRecord;
  /**
   * The state of the store after the entry was applied. `values` copies the live map, so call it before the store
   * changes again.
   */
  readonly store?: {
    readonly values: () => ReadonlyMap<string, string>;
    readonly sessions: number;
    readonly logTimeUs: number;
  };
};

/** Records that the leader of `term` agreed to transfer its leadership to the member with the id `to`. */
export type KvTransferRecord = { readonly term: number; readonly to: number };
