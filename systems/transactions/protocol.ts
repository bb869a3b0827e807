/** The requests that coordinators and leaseholders send to a range, and their responses. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { bytesUpTo, FLAG, listOf, nullable, oneOf, type Shape, struct, trailing, UINT, union } from "../kit/shape.ts";
import { KEY, PREFIXES, SPAN, type Span } from "../ranges/keys.ts";
import type { Protocol } from "../ranges/service.ts";
import { HELD_LOCKS, type HeldLock, LOCK_REQUESTS, LOCK_RESPONSES, LOCKER } from "./lock-messages.ts";
import type { LockerState, LockRequest, LockResponse } from "./lock-messages.ts";

/**
 * The size limits of transactions. Each write counts as its key, its value and 16 bytes. `locks` is the maximum number
 * of locks per session.
 */
export const TRANSACTION_LIMITS = {
  keyBytes: 1_024,
  valueBytes: 262_144,
  /** Default size of the writes in one request. A larger transaction needs several rounds of requests. */
  writtenBytes: 524_288,
  transactionBytes: 67_108_864,
  locks: 1_048_576,
} as const;

/**
 * Maximum length of a transaction's anchor: the prefix of its first written key that determines where its record is
 * stored.
 */
export const ANCHOR_BYTES_MAX = 256;

/** A transaction as a party to a conflict. The lower `priority`, which is the start time of its first attempt, wins. */
export type Contender = { readonly id: Bytes; readonly priority: Timestamp };

/** The information that a write intent stores about its transaction. */
export type Owner = Contender & {
  readonly anchor: Bytes;
  /**
   * The transaction's initial expiry. Its record can be created only before this time, and is kept at least until then.
   */
  readonly expires: Timestamp;
  /** True if the transaction has no reads or locks to validate, so that it can commit at any later timestamp. */
  readonly isPushable: boolean;
};

/** A write to one key. A null `value` deletes the key. */
export type Write = { readonly key: Bytes; readonly value: Bytes | null };
/**
 * A write with a precondition, unless `since` is null: the key must have no version above `since`. In a locking
 * transaction, the lock granted at `since` must still be held instead.
 */
export type GuardedWrite = Write & { readonly since: Timestamp | null };
/** The keys on which a transaction has write intents. A large transaction lists `spans` instead of keys. */
export type Footprint = { readonly keys: readonly Bytes[]; readonly spans?: readonly Span[] | undefined };
export type Entry = { readonly key: Bytes; readonly value: Bytes };
/** Another transaction's write intent that blocks a request. */
export type Blocker = { readonly key: Bytes; readonly timestamp: Timestamp; readonly owner: Owner };
/**
 * An observed timestamp: a node's clock reading from after a snapshot was taken. What that node wrote later is not
 * uncertain for the snapshot. `node` changes with each boot.
 */
export type Observation = { readonly node: number; readonly timestamp: Timestamp };
export type Status = "pending" | "committed" | "aborted";
export type Refusal = "conflict" | "too-old" | "overloaded" | "lock-lost";
/**
 * The locks sent with a one-phase commit. The range checks `locks`, and applies the releases in `locker` after
 * committing. `hasOthers` means that further locks were verified at the request's timestamp, so the commit must not
 * move above it.
 */
export type Locking = {
  readonly locker: LockerState;
  readonly locks: readonly HeldLock[];
  readonly hasOthers: boolean;
};

/**
 * A request to the transaction service. Its keys, writes and spans are in ascending order, and it is routed by the
 * first. A range processes only the keys that it holds.
 */
export type Request =
  | {
      readonly kind: "read";
      readonly txn: Bytes;
      readonly span: Span;
      readonly timestamp: Timestamp;
      /**
       * The end of the read's uncertainty interval: a version up to this timestamp may precede the snapshot in real
       * time.
       */
      readonly limit: Timestamp;
      readonly observations: readonly Observation[];
      /** Transactions whose intents the read may ignore, because they can commit only above `timestamp`. */
      readonly skipped: readonly Bytes[];
      readonly entriesMax: number;
      readonly isBackward: boolean;
    }
  | {
      readonly kind: "refresh";
      readonly txn: Bytes;
      readonly spans: readonly Span[];
      readonly from: Timestamp;
      readonly timestamp: Timestamp;
      readonly skipped: readonly Bytes[];
    }
  /**
   * Commits writes within one range in a single command. The spans in `reads` were read at `timestamp`, and must be
   * refreshed if the commit moves above it.
   */
  | {
      readonly kind: "one-phase";
      readonly txn: Bytes;
      readonly timestamp: Timestamp;
      readonly writes: readonly GuardedWrite[];
      readonly reads: readonly Span[];
      readonly locking?: Locking | undefined;
    }
  | {
      readonly kind: "intents";
      readonly owner: Owner;
      readonly timestamp: Timestamp;
      readonly writes: readonly GuardedWrite[];
    }
  | { readonly kind: "heartbeat"; readonly owner: Owner; readonly expires: Timestamp }
  | ({ readonly kind: "commit"; readonly owner: Owner; readonly timestamp: Timestamp } & Footprint)
  | ({ readonly kind: "rollback"; readonly owner: Owner } & Footprint)
  /**
   * Queries the status of the transaction `owner`. If `by` is set, it also tries to push that transaction's commit to
   * `timestamp` or above, or to abort it if `timestamp` is null.
   */
  | {
      readonly kind: "push";
      readonly owner: Owner;
      readonly by: Contender | null;
      readonly timestamp: Timestamp | null;
    }
  /**
   * Resolves the intents of `txn` on `keys`: commits them as versions at `timestamp`, or discards them if that is null.
   */
  | {
      readonly kind: "resolve";
      readonly txn: Bytes;
      readonly timestamp: Timestamp | null;
      readonly keys: readonly Bytes[];
    }
  /** Resolves the intents of `txn` in the first part of a span. The response gives the key at which to continue. */
  | { readonly kind: "resolve-span"; readonly txn: Bytes; readonly timestamp: Timestamp | null; readonly span: Span }
  | LockRequest;

export type RequestOf<Kind extends Request["kind"]> = Extract<Request, { readonly kind: Kind }>;

export type Response =
  /** The result of a read. `span` is the part of the requested span that was read. */
  | {
      readonly kind: "entries";
      readonly entries: readonly Entry[];
      readonly span: Span;
      readonly observation: Observation;
    }
  /**
   * The read found a version at `timestamp`, above its snapshot, that may nevertheless have been committed before the
   * snapshot was taken.
   */
  | { readonly kind: "uncertain"; readonly timestamp: Timestamp; readonly observation: Observation }
  | { readonly kind: "blocked"; readonly blockers: readonly Blocker[] }
  | { readonly kind: "refused"; readonly reason: Refusal }
  /**
   * The request is complete for all keys below `end`. `timestamp` is the timestamp of the intents that it wrote, if
   * any.
   */
  | { readonly kind: "done"; readonly end: Bytes | null; readonly timestamp: Timestamp }
  | { readonly kind: "status"; readonly status: Status; readonly timestamp: Timestamp }
  /**
   * The range declines a one-phase commit, for example because it needs keys of another range, or ignores an outdated
   * lock request.
   */
  | { readonly kind: "declined" }
  | LockResponse;

export const ID: Shape<Bytes> = bytesUpTo(32);
export const USER_KEY: Shape<Bytes> = bytesUpTo(TRANSACTION_LIMITS.keyBytes);
export const USER_KEYS: Shape<readonly Bytes[]> = listOf(USER_KEY);
export const PRESENT_VALUE: Shape<Bytes> = bytesUpTo(TRANSACTION_LIMITS.valueBytes);
export const VALUE: Shape<Bytes | null> = nullable(PRESENT_VALUE);
export const STATUS: Shape<Status> = oneOf(["pending", "committed", "aborted"]);
export const OWNER: Shape<Owner> = struct<Owner>({
  id: ID,
  priority: UINT,
  anchor: bytesUpTo(ANCHOR_BYTES_MAX),
  expires: UINT,
  isPushable: FLAG,
});
const WRITES = listOf(struct<GuardedWrite>({ key: USER_KEY, value: VALUE, since: nullable(UINT) }));
const FOOTPRINT = { keys: USER_KEYS, spans: trailing(listOf(SPAN)) };
const LOCKING = struct<Locking>({ locker: LOCKER, locks: HELD_LOCKS, hasOthers: FLAG });
const OBSERVATION = struct<Observation>({ node: UINT, timestamp: UINT });

export const PROTOCOL: Protocol<Request, Response> = {
  prefix: PREFIXES.transactions,
  readsAtClientTime: ({ kind }) => kind === "read",
  request: union<Request>({
    read: {
      txn: ID,
      span: SPAN,
      timestamp: UINT,
      limit: UINT,
      observations: listOf(OBSERVATION),
      skipped: listOf(ID),
      entriesMax: UINT,
      isBackward: FLAG,
    },
    refresh: { txn: ID, spans: listOf(SPAN), from: UINT, timestamp: UINT, skipped: listOf(ID) },
    "one-phase": { txn: ID, timestamp: UINT, writes: WRITES, reads: listOf(SPAN), locking: trailing(LOCKING) },
    intents: { owner: OWNER, timestamp: UINT, writes: WRITES },
    heartbeat: { owner: OWNER, expires: UINT },
    commit: { owner: OWNER, timestamp: UINT, ...FOOTPRINT },
    rollback: { owner: OWNER, ...FOOTPRINT },
    push: { owner: OWNER, by: nullable(struct<Contender>({ id: ID, priority: UINT })), timestamp: nullable(UINT) },
    resolve: { txn: ID, timestamp: nullable(UINT), keys: USER_KEYS },
    "resolve-span": { txn: ID, timestamp: nullable(UINT), span: SPAN },
    ...LOCK_REQUESTS,
  }),
  response: union<Response>({
    entries: {
      entries: listOf(struct<Entry>({ key: USER_KEY, value: PRESENT_VALUE })),
      span: SPAN,
      observation: OBSERVATION,
    },
    uncertain: { timestamp: UINT, observation: OBSERVATION },
    blocked: { blockers: listOf(struct<Blocker>({ key: USER_KEY, timestamp: UINT, owner: OWNER })) },
    refused: { reason: oneOf(["conflict", "too-old", "overloaded", "lock-lost"]) },
    done: { end: nullable(KEY), timestamp: UINT },
    status: { status: STATUS, timestamp: UINT },
    declined: {},
    ...LOCK_RESPONSES,
  }),
};

/**
 * Returns the key of a transaction's record. It is derived from the transaction's first written key, so that both are
 * usually in one range.
 */
export function recordKeyOf({ anchor, id }: Owner): Bytes {
  return `${anchor}\0${id}`;
}
