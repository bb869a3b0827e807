/**
 * What a server of the etcd store observes of itself: plain data, which systems/etcd makes and monitors judge. Types
 * alone: both sides import this file.
 */

/** The records, by the kind under which they are observed. */
export type EtcdRecords = {
  readonly "etcd.applied": EtcdAppliedRecord;
  /** A member has given a command this number, by which the leader tells repetitions and the member its answer. */
  readonly "etcd.forwarded": { readonly member: number; readonly context: number };
  /** A snapshot with this checksum was taken or restored, and the store is in this state. */
  readonly "etcd.image": { readonly checksum: number; readonly state: string };
  /** The host has no member, and waits until one is added for it. */
  readonly "etcd.waiting": { readonly host: string };
};

/** A replica applied the command at `index`. */
export type EtcdAppliedRecord = {
  readonly host: string;
  readonly index: number;
  /** "put", "txn", … */
  readonly kind: string;
  /** The request itself, as a record of etcd's protocol. */
  readonly request: object;
  /** Lease and number, as "7/1": the same in all attempts at a command of a session. */
  readonly session?: string | undefined;
  /** Of a revocation that no client has asked for: the term of the leader by whose clock the lease has expired. */
  readonly expiredIn?: number | undefined;
  /** The text of the refusal; null when it was done. */
  readonly refused: string | null;
  /** Of the store afterwards. */
  readonly revision: number;
  readonly compacted: number;
  /** Over all events of the store, for some indexes: the same on all members. */
  readonly hash: number | null;
};
