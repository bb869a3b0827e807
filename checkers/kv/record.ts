/**
 * What a server of the store observes of itself: plain data, which systems/kv makes and monitors judge. Types alone:
 * both sides import this file.
 */

/** The records, by the kind under which they are observed. */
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

/** A replica applied the entry at `index`. */
export type KvAppliedRecord = {
  readonly host: string;
  readonly index: number;
  readonly command: KvCommandRecord;
  readonly result: KvResultRecord;
  /** The store after the entry. `values` copies the live map: call it at once. */
  readonly store?: {
    readonly values: () => ReadonlyMap<string, string>;
    readonly sessions: number;
    readonly logTimeUs: number;
  };
};

/** A leader agreed to hand over to the member `to`. */
export type KvTransferRecord = { readonly term: number; readonly to: number };
