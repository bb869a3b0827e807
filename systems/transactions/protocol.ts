/** The requests that coordinators and leaseholders send to a range, and their responses. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { bytesUpTo, FLAG, listOf, nullable, oneOf, type Shape, struct, trailing, UINT, union } from "../kit/shape.ts";
import { KEY, PREFIXES, SPAN, type Span } from "../ranges/keys.ts";
import type { Protocol } from "../ranges/service.ts";
import { HELD_LOCKS, type HeldLock, LOCK_REQUESTS, LOCK_RESPONSES, LOCKER } from "./lock-messages.ts";
import type { LockerState, LockRequest, LockResponse } from "./lock-messages.ts";

/** A transaction's writes count with their keys, their values and 16 bytes each. `locks` are those of one session. */
export const TRANSACTION_LIMITS = {
  keyBytes: 1_024,
  valueBytes: 262_144,
  /** The writes that one request carries by default. Larger transactions take more rounds. */
  writtenBytes: 524_288,
  transactionBytes: 67_108_864,
  locks: 1_048_576,
} as const;

/** The part of a transaction's first key that places its record. */
export const ANCHOR_BYTES_MAX = 256;

/** Of two transactions in conflict, the one with the lower `priority` wins: it is the start of its first attempt. */
export type Contender = { readonly id: Bytes; readonly priority: Timestamp };

/** What an intent stores about its transaction. */
export type Owner = Contender & {
  readonly anchor: Bytes;
  /** Its record can be created only before this time, and is kept at least until then. */
  readonly expires: Timestamp;
  /** It has no reads to refresh, so it can commit at any later timestamp. */
  readonly isPushable: boolean;
};

/** A value of null deletes the key. */
export type Write = { readonly key: Bytes; readonly value: Bytes | null };
/** It fails if the key has a version above `since`. For a session, it fails unless the lock granted at `since` is held. */
export type GuardedWrite = Write & { readonly since: Timestamp | null };
/** Where a transaction's intents are. A large one has `spans` in place of its keys. */
export type Footprint = { readonly keys: readonly Bytes[]; readonly spans?: readonly Span[] | undefined };
export type Entry = { readonly key: Bytes; readonly value: Bytes };
/** An intent that is in a request's way. */
export type Blocker = { readonly key: Bytes; readonly timestamp: Timestamp; readonly owner: Owner };
/** A node's clock at some time after a snapshot was taken. `node` differs from boot to boot. */
export type Observation = { readonly node: number; readonly timestamp: Timestamp };
export type Status = "pending" | "committed" | "aborted";
export type Refusal = "conflict" | "too-old" | "overloaded" | "lock-lost";
/**
 * The locks of a commit in one phase. It checks `locks`, and `locker` takes effect once it has committed. With
 * `hasOthers`, further locks were verified at the request's timestamp, so the commit must not go above that.
 */
export type Locking = {
  readonly locker: LockerState;
  readonly locks: readonly HeldLock[];
  readonly hasOthers: boolean;
};

/** Lists of keys, writes and spans ascend, and a request is routed by the first. A range handles those that it holds. */
export type Request =
  | {
      readonly kind: "read";
      readonly txn: Bytes;
      readonly span: Span;
      readonly timestamp: Timestamp;
      /** The end of the uncertainty interval. */
      readonly limit: Timestamp;
      readonly observations: readonly Observation[];
      /** Transactions that are known to commit above `timestamp`, if at all. */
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
  /** `reads` were made at `timestamp`, and must be refreshed for a commit above it. */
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
  /** Asks for the status. `by` also wants the owner to commit at `timestamp` or above, or (null) to abort. */
  | {
      readonly kind: "push";
      readonly owner: Owner;
      readonly by: Contender | null;
      readonly timestamp: Timestamp | null;
    }
  /** Turns the intents of `txn` into versions, or (null) discards them. */
  | {
      readonly kind: "resolve";
      readonly txn: Bytes;
      readonly timestamp: Timestamp | null;
      readonly keys: readonly Bytes[];
    }
  /** The same for the intents in the first part of a span. */
  | { readonly kind: "resolve-span"; readonly txn: Bytes; readonly timestamp: Timestamp | null; readonly span: Span }
  | LockRequest;

export type RequestOf<Kind extends Request["kind"]> = Extract<Request, { readonly kind: Kind }>;

export type Response =
  /** `span` is the part of the request's span that was read. */
  | {
      readonly kind: "entries";
      readonly entries: readonly Entry[];
      readonly span: Span;
      readonly observation: Observation;
    }
  /** A version at `timestamp` may have been committed before the snapshot was taken. */
  | { readonly kind: "uncertain"; readonly timestamp: Timestamp; readonly observation: Observation }
  | { readonly kind: "blocked"; readonly blockers: readonly Blocker[] }
  | { readonly kind: "refused"; readonly reason: Refusal }
  /** The request is done for all keys below `end`. `timestamp` is that of the intents, if it wrote any. */
  | { readonly kind: "done"; readonly end: Bytes | null; readonly timestamp: Timestamp }
  | { readonly kind: "status"; readonly status: Status; readonly timestamp: Timestamp }
  /** A commit in one phase needs keys of another range, or a request for locks is outdated. */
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

/** The key of a transaction's record. It follows the first key that the transaction writes. */
export function recordKeyOf({ anchor, id }: Owner): Bytes {
  return `${anchor}\0${id}`;
}
