/** The requests and responses about locks. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { BYTES, bytesUpTo, type Fields, FLAG, listOf, nullable, oneOf, type Shape } from "../kit/shape.ts";
import { struct, UINT } from "../kit/shape.ts";
import { KEY } from "../ranges/keys.ts";
import type { LockMode } from "./locking.ts";

/** Of one request. */
export const LOCK_KEYS_MAX = 512;
/** The blockers that a waiter is told of. */
export const EDGES_MAX = 256;
/** The longest time for which a leaseholder keeps a request waiting. It is below the router's default `attemptUs`. */
export const WAIT_US_MAX = 200_000;
/** The leaseholder of this key looks for deadlocks. */
export const DETECTOR_KEY = "";

/** Two modes conflict if their ranks add up to 3 or more. */
export const RANKS: { readonly [Mode in LockMode]: number } = {
  "key-share": 0,
  share: 1,
  "no-key-update": 2,
  update: 3,
};

/**
 * What a session tells a node with each request. It numbers the keys that it asks for, and the three numbers here only
 * rise, so a late or repeated request can neither take a lock again nor release a newer one.
 */
export type LockerState = {
  readonly session: Bytes;
  /** The node releases the session's locks after this time without a request. */
  readonly lifeUs: number;
  /** It no longer asks for any number up to this one. */
  readonly answered: number;
  /** It has released the locks of transactions below this number. */
  readonly transactionFloor: number;
  /** The same for the session's own locks. */
  readonly sessionFloor: number;
};

/** Names a lock, or a wait for one. */
export type LockName = { readonly session: Bytes; readonly number: number };
/** `since` is the time of the grant. It tells a lock that was kept from one that was lost and granted again. */
export type HeldLock = { readonly key: Bytes; readonly since: Timestamp };
/** `version` is at or above the timestamp of the key's last write. */
export type Granted = { readonly since: Timestamp; readonly value: Bytes | null; readonly version: Timestamp };

type Lock = {
  readonly locker: LockerState;
  /** Empty for a lock of the session. */
  readonly txn: Bytes;
  /** Ascending. A key with an answered number is locked already, and only its value is wanted. */
  readonly keys: readonly { readonly key: Bytes; readonly number: number }[];
  /** Null takes no lock, and waits only for writers. */
  readonly mode: LockMode | null;
  readonly isWrite: boolean;
  readonly isOvertaking: boolean;
  /** How long the first key may keep the request waiting. Null skips locked keys. */
  readonly waitUs: number | null;
  /** Intents that arrived after this time, and after the grant, do not hold up the answer. */
  readonly cutoff: Timestamp | null;
};

/** Renews the session on the node, and releases these locks as well as those below the floors. */
type Keep = { readonly locker: LockerState; readonly released: readonly number[] };

/** `locker` takes effect after the check, and only if the range holds all the keys. */
type Verify = {
  readonly locker: LockerState;
  readonly txn: Bytes;
  readonly locks: readonly HeldLock[];
  /** That of the commit. Later grants and writes of these keys go above it. */
  readonly timestamp: Timestamp | null;
  /** These are all locks of the transaction, and `locker` releases them. */
  readonly isEnding: boolean;
};

/** To the detector of deadlocks, again and again while the wait lasts. */
type Report = {
  readonly waiter: LockName;
  readonly blockers: readonly LockName[];
  /** The blockers hold nothing, and are only ahead in the queue. */
  readonly isQueued: boolean;
  /** The `ticket` of the detector's last answer, and those of its `questions` that name a lock which is still held. */
  readonly ticket: Timestamp;
  readonly admitted: readonly number[];
  readonly waitedUs: number;
  /** It has waited long enough to be the one that gives way. */
  readonly isChecking: boolean;
};

/** For the first keys of the request, at least one. Null for a skipped key. `node` names the table that has the locks. */
type Grants = { readonly node: number; readonly grants: readonly (Granted | null)[] };
type Waits = Pick<Report, "blockers" | "isQueued"> & { readonly isPostponed: boolean };
type Kept = { readonly node: number };
/** For the keys below `end`. `lost` has places in the request's list. */
type Verified = { readonly end: Bytes | null; readonly lost: readonly number[] };
type Verdict = {
  readonly verdict: "wait" | "overtake" | "deadlock";
  readonly ticket: Timestamp;
  /** The numbers of the session's locks for which others wait. */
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
