/** The request and response messages for locks. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { BYTES, bytesUpTo, type Fields, FLAG, listOf, nullable, oneOf, type Shape } from "../kit/shape.ts";
import { struct, UINT } from "../kit/shape.ts";
import { KEY } from "../ranges/keys.ts";
import type { LockMode } from "./locking.ts";

/** Maximum number of keys in one lock request. */
export const LOCK_KEYS_MAX = 512;
/**
 * Maximum number of blocking locks listed in a response to a waiting session, or in its report to the deadlock
 * detector.
 */
export const EDGES_MAX = 256;
/**
 * The longest time for which a leaseholder lets one lock request wait. It is below the router's default `attemptUs`.
 */
export const WAIT_US_MAX = 200_000;
/** The key whose leaseholder runs the cluster's deadlock detector. */
export const DETECTOR_KEY = "";

/** The strength of each lock mode. Two modes conflict if their ranks add up to 3 or more. */
export const RANKS: { readonly [Mode in LockMode]: number } = {
  "key-share": 0,
  share: 1,
  "no-key-update": 2,
  update: 3,
};

/**
 * The session's state, sent with each of its lock requests. A session numbers the keys that it requests. `answered` and
 * the two floors only increase, so a delayed or duplicate request can neither take a lock again nor release a newer
 * lock.
 */
export type LockerState = {
  readonly session: Bytes;
  /** The node releases the session's locks after this time without a request. */
  readonly lifeUs: number;
  /** The session no longer requests any lock with a number up to this value. */
  readonly answered: number;
  /** The session has released all transaction-level locks with numbers below this value. */
  readonly transactionFloor: number;
  /** The session has released all session-level locks with numbers below this value. */
  readonly sessionFloor: number;
};

/** Identifies a lock or a lock request by its session, and the number that the session gave it. */
export type LockName = { readonly session: Bytes; readonly number: number };
/**
 * A lock that a session believes it holds. `since` is the time of the grant, which distinguishes the lock from one that
 * was lost and granted again.
 */
export type HeldLock = { readonly key: Bytes; readonly since: Timestamp };
/**
 * A granted lock: the time of the grant, the key's latest value, and a `version` at or above the timestamp of the key's
 * last write.
 */
export type Granted = { readonly since: Timestamp; readonly value: Bytes | null; readonly version: Timestamp };

type Lock = {
  readonly locker: LockerState;
  /** The id of the transaction that will own the locks, or "" for session-level locks. */
  readonly txn: Bytes;
  /**
   * The keys to lock in ascending order, each with its lock number. A number up to `locker.answered` means that the key
   * is already locked, and only its value is requested.
   */
  readonly keys: readonly { readonly key: Bytes; readonly number: number }[];
  /** The lock mode. Null takes no lock, and only waits until no other session holds the key with `isWrite`. */
  readonly mode: LockMode | null;
  readonly isWrite: boolean;
  readonly isOvertaking: boolean;
  /** How long the request may wait for its first key. Null means that locked keys are skipped. */
  readonly waitUs: number | null;
  /**
   * Write intents that arrived after both this time and the grant do not block the response. If null, every intent
   * blocks it.
   */
  readonly cutoff: Timestamp | null;
};

/**
 * A heartbeat that renews the session on a node. It also releases the locks numbered in `released`, and those below the
 * floors in `locker`.
 */
type Keep = { readonly locker: LockerState; readonly released: readonly number[] };

/**
 * A request to check that locks are still held. The releases in `locker` are applied after the check, and only if the
 * range holds all the keys.
 */
type Verify = {
  readonly locker: LockerState;
  readonly txn: Bytes;
  readonly locks: readonly HeldLock[];
  /** The commit timestamp, above which later grants and writes of these keys must fall. Null only checks the locks. */
  readonly timestamp: Timestamp | null;
  /** True if `locks` lists all locks of the transaction, and this request also releases them. */
  readonly isEnding: boolean;
};

/** A waiting session's report to the deadlock detector, repeated for as long as it waits. */
type Report = {
  readonly waiter: LockName;
  readonly blockers: readonly LockName[];
  /** True if the blockers do not hold the lock, but are only ahead in its queue. */
  readonly isQueued: boolean;
  /**
   * The `ticket` from the detector's last response. `admitted` lists the locks from that response's `questions` that
   * the session still holds.
   */
  readonly ticket: Timestamp;
  readonly admitted: readonly number[];
  readonly waitedUs: number;
  /** True if the session has waited long enough (`deadlockUs`) to be chosen as a deadlock victim. */
  readonly isChecking: boolean;
};

/**
 * The locks granted for the first keys of a request, at least one. A null entry is a skipped key. `node` identifies the
 * node whose lock table holds them.
 */
type Grants = { readonly node: number; readonly grants: readonly (Granted | null)[] };
type Waits = Pick<Report, "blockers" | "isQueued"> & { readonly isPostponed: boolean };
type Kept = { readonly node: number };
/**
 * The result of verifying the locks on keys below `end`. `lost` holds the indexes, in the request's list, of the locks
 * that are no longer held.
 */
type Verified = { readonly end: Bytes | null; readonly lost: readonly number[] };
type Verdict = {
  readonly verdict: "wait" | "overtake" | "deadlock";
  readonly ticket: Timestamp;
  /**
   * The numbers of this session's locks that other sessions report waiting for. Its next report confirms those that it
   * still holds.
   */
  readonly questions: readonly number[];
};

type Requests = { lock: Lock; keep: Keep; verify: Verify; report: Report };
type Responses = { granted: Grants; waiting: Waits; kept: Kept; verified: Verified; verdict: Verdict };
type UnionOf<Kinds> = { [Kind in keyof Kinds]: { readonly kind: Kind } & Kinds[Kind] }[keyof Kinds];
type ShapesOf<Kinds> = { readonly [Kind in keyof Kinds]: Fields<Kinds[Kind]> };

export type LockRequest = UnionOf<Requests>;
export type LockResponse = UnionOf<Responses>;

const ID = bytesUpTo(32);
const NAME = struct<LockName>({ session: ID, number: UINT });
export const HELD_LOCKS: Shape<readonly HeldLock[]> = listOf(struct<HeldLock>({ key: KEY, since: UINT }));
export const LOCKER: Shape<LockerState> = struct<LockerState>({
  session: ID,
  lifeUs: UINT,
  answered: UINT,
  transactionFloor: UINT,
  sessionFloor: UINT,
});

export const LOCK_REQUESTS: ShapesOf<Requests> = {
  lock: {
    locker: LOCKER,
    txn: ID,
    keys: listOf(struct<Lock["keys"][number]>({ key: KEY, number: UINT })),
    mode: nullable(oneOf(["key-share", "share", "no-key-update", "update"])),
    isWrite: FLAG,
    isOvertaking: FLAG,
    waitUs: nullable(UINT),
    cutoff: nullable(UINT),
  },
  keep: { locker: LOCKER, released: listOf(UINT) },
  verify: { locker: LOCKER, txn: ID, locks: HELD_LOCKS, timestamp: nullable(UINT), isEnding: FLAG },
  report: {
    waiter: NAME,
    blockers: listOf(NAME),
    isQueued: FLAG,
    ticket: UINT,
    admitted: listOf(UINT),
    waitedUs: UINT,
    isChecking: FLAG,
  },
};

export const LOCK_RESPONSES: ShapesOf<Responses> = {
  granted: {
    node: UINT,
    grants: listOf(nullable(struct<Granted>({ since: UINT, value: nullable(BYTES), version: UINT }))),
  },
  waiting: { blockers: listOf(NAME), isQueued: FLAG, isPostponed: FLAG },
  kept: { node: UINT },
  verified: { end: nullable(KEY), lost: listOf(UINT) },
  verdict: { verdict: oneOf(["wait", "overtake", "deadlock"]), ticket: UINT, questions: listOf(UINT) },
};
