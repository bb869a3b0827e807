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
  readonly "etcd.image": {
    readonly checksum: number;
    readonly state: string;
    readonly isRestored?: boolean;
    /** Only for a store on disk. */
    readonly index?: number;
  };
  /** The host has no member, and waits until one is added for it. */
  readonly "etcd.waiting": { readonly host: string };
  /** A member has received a request other than a watch's. */
  readonly "etcd.asked": EtcdAskedRecord;
  /** A member has sent a response or a refusal. A streaming method has many. */
  readonly "etcd.answered": EtcdAnsweredRecord;
  /** A member has received a request on a stream of watches, or sent a response. */
  readonly "etcd.watching": EtcdWatchingRecord;
  /** A client's connection takes more data again, has ended, or has carried a malformed request. */
  readonly "etcd.connection": {
    readonly connection: number;
    readonly client: string;
    readonly change: "drained" | "closed" | "malformed";
  };
  /** A leader tries to append a command. `isExpiry`: it revokes a lease by its own clock. */
  readonly "etcd.proposed": { readonly kind: string; readonly request: object; readonly isExpiry: boolean };
  /** The leader of this term begins to count the time of leases. */
  readonly "etcd.promoted": { readonly term: number };
  /** A client's call has returned. */
  readonly "etcd.called": EtcdCalledRecord;
  /** A client is about to send a malformed request on purpose. */
  readonly "etcd.garbling": { readonly method: string };
};

/** Calls and connections are numbered in each boot. */
export type EtcdAskedRecord = {
  readonly call: number;
  readonly connection: number;
  /** The caller's host. */
  readonly client: string;
  readonly method: string;
  readonly request: object;
  /** The length of the encoded request. */
  readonly bytes: number;
};

export type EtcdAnsweredRecord =
  | { readonly call: number; readonly response: object }
  /** `leader`: the place of the host that the client should ask instead, or 0. */
  | { readonly call: number; readonly error: string; readonly leader: number };

export type EtcdWatchingRecord = { readonly connection: number; readonly stream: number } & (
  | { readonly request: object }
  | { readonly response: object; readonly takesMore: boolean }
);

/** One attempt of a client at one member. */
export type EtcdAttempt = {
  readonly method: string;
  /** The place of the member's host, from 1. */
  readonly server: number;
  readonly hasSession: boolean;
  /** How long the client waited for the response; null without a connection. */
  readonly waitedUs: number | null;
  /** "": it was answered. Null: no response came. */
  readonly error: string | null;
  /** The place of the host that a refusal named, or 0. */
  readonly leader: number;
};

export type EtcdCalledRecord = {
  readonly method: string;
  readonly request: object;
  /** The caller chose the member. */
  readonly isPinned: boolean;
  readonly elapsedUs: number;
  readonly attempts: readonly EtcdAttempt[];
  readonly outcome:
    | { readonly kind: "answered"; readonly response: object }
    | { readonly kind: "refused"; readonly error: { readonly message: string; readonly code: number } | null }
    | { readonly kind: "unknown" };
};

/** A replica applied the command at `index`. */
export type EtcdAppliedRecord = {
  readonly host: string;
  readonly index: number;
  /** "put", "txn", … */
  readonly kind: string;
  /** The request itself, as a record of etcd's protocol. */
  readonly request: object;
  /** The whole command of the log. */
  readonly command?: object;
  /** Lease and number, as "7/1": the same in all attempts at a command of a session. */
  readonly session?: string | undefined;
  /** Of a revocation that no client has asked for: the term of the leader by whose clock the lease has expired. */
  readonly expiredIn?: number | undefined;
  /** Of the lease that is granted, or that has expired: it tells leases with the same id apart. */
  readonly nonce?: string;
  /** The store's answer, unless it refused. */
  readonly answer?: object | undefined;
  /** The text of the refusal; null when it was done. */
  readonly refused: string | null;
  /** Of the store afterwards. */
  readonly revision: number;
  readonly compacted: number;
  /** The bytes that the engine holds afterwards; null with a slow engine. */
  readonly size?: number | null;
  /** Over all events of the store, for some indexes: the same on all members. */
  readonly hash: number | null;
};
