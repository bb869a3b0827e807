/**
 * The types of the observations that etcd's members and clients publish for the monitors. They are plain data. This
 * file has only types, because both systems/etcd and the checkers import it.
 */

/** Maps each kind of etcd observation to the type of its record. */
export type EtcdRecords = {
  readonly "etcd.applied": EtcdAppliedRecord;
  /**
   * A member forwarded a command to the leader under the id `context`. The leader uses the id to detect duplicates, and
   * the member uses it to match the response.
   */
  readonly "etcd.forwarded": { readonly member: number; readonly context: number };
  /** A member took or restored a snapshot with this checksum. `state` describes the store at that moment. */
  readonly "etcd.image": {
    readonly checksum: number;
    readonly state: string;
    readonly isRestored?: boolean;
    /** The log index of the snapshot. Set only if the store is on disk. */
    readonly index?: number;
  };
  /** The host is not a member of the cluster, and is waiting to be added. */
  readonly "etcd.waiting": { readonly host: string };
  /** A member received a request. Watch requests are reported as "etcd.watching" instead. */
  readonly "etcd.asked": EtcdAskedRecord;
  /** A member sent a response or a refusal. A streaming method produces many of these records. */
  readonly "etcd.answered": EtcdAnsweredRecord;
  /** A member received a request or sent a response on a watch stream. */
  readonly "etcd.watching": EtcdWatchingRecord;
  /** A client's connection became writable again, closed, or delivered a malformed request. */
  readonly "etcd.connection": {
    readonly connection: number;
    readonly client: string;
    readonly change: "drained" | "closed" | "malformed";
  };
  /**
   * A leader is proposing a command. `isExpiry` is true if the command revokes a lease that expired on the leader's
   * clock.
   */
  readonly "etcd.proposed": { readonly kind: string; readonly request: object; readonly isExpiry: boolean };
  /** The leader of this term started its lease timers. */
  readonly "etcd.promoted": { readonly term: number };
  /** A client's call has returned. */
  readonly "etcd.called": EtcdCalledRecord;
  /** A client is about to send a malformed request on purpose. */
  readonly "etcd.garbling": { readonly method: string };
};

/** A request that a member received. The numbers `call` and `connection` are unique only within one boot. */
export type EtcdAskedRecord = {
  readonly call: number;
  readonly connection: number;
  /** The caller's host. */
  readonly client: string;
  readonly method: string;
  readonly request: object;
  /** The size of the encoded request, in bytes. */
  readonly bytes: number;
};

/**
 * A member's response to a request, or its error. `isRelayed` is true if the member only passed on the leader's reply.
 */
export type EtcdAnsweredRecord = { readonly call: number; readonly isRelayed: boolean } & (
  | { readonly response: object }
  | { readonly error: string }
);

export type EtcdWatchingRecord = { readonly connection: number; readonly stream: number } & (
  | { readonly request: object }
  | { readonly response: object; readonly takesMore: boolean }
);

/** One attempt by a client to send a request to one member. */
export type EtcdAttempt = {
  readonly method: string;
  /** The position of the member's host in the list of hosts, from 1. */
  readonly server: number;
  readonly hasSession: boolean;
  /** How long the client waited for the response. Null if it could not connect. */
  readonly waitedUs: number | null;
  /** The text of the refusal. An empty string means success, and null means that no response arrived. */
  readonly error: string | null;
  /** The position (from 1) of the host that the refusal named as the leader, or 0. */
  readonly leader: number;
};

export type EtcdCalledRecord = {
  readonly method: string;
  readonly request: object;
  /** True if the caller specified which member to use. */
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
  /** The kind of command, such as "put" or "txn". */
  readonly kind: string;
  /** The request in the command, as a message of etcd's protocol. */
  readonly request: object;
  /** The complete command, as stored in the log. */
  readonly command?: object;
  /**
   * The session's lease and the command's sequence number, such as "7/1". All retries of a command have the same value.
   */
  readonly session?: string | undefined;
  /** Set if the command revokes an expired lease: the term of the leader on whose clock the lease expired. */
  readonly expiredIn?: number | undefined;
  /** The nonce of the lease that is granted or has expired. It distinguishes leases that reuse the same id. */
  readonly nonce?: string;
  /** The store's response, unless it refused the command. */
  readonly answer?: object | undefined;
  /** The text of the refusal, or null if the command was executed. */
  readonly refused: string | null;
  /** The store's revision after the command. */
  readonly revision: number;
  readonly compacted: number;
  /** The size of the storage engine's data after the command, in bytes. Null if the engine is slow (asynchronous). */
  readonly size?: number | null;
  /**
   * A hash of all events in the store, which must be equal on all members. Null at indexes where it is not computed.
   */
  readonly hash: number | null;
};
