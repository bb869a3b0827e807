/**
 * The leaseholder's side of locking: it grants locks together with their keys' newest values, and verifies locks for
 * commits.
 *
 * A grant waits for the write intents on its key. A write is accepted only while its lock is held. Within one range, a
 * single request verifies the other locks, commits and releases. The leaseholder of the store's first key also detects
 * deadlocks (deadlocks.ts).
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, type Span, spanOf } from "../ranges/keys.ts";
import type { ReadRows } from "../ranges/service.ts";
import { BLOCKERS_MAX, requireValid, heldItems, type Leaseholder } from "./leaseholder.ts";
import { EDGES_MAX, type Granted, type HeldLock, LOCK_KEYS_MAX, type LockerState } from "./lock-messages.ts";
import { WAIT_US_MAX } from "./lock-messages.ts";
import type { Claim } from "./lock-queue.ts";
import { type LockHolder, lockOf } from "./lock-table.ts";
import { type Blocker, type RequestOf, type Response, TRANSACTION_LIMITS } from "./protocol.ts";
import { EMPTY_ROW, type Row } from "./rows.ts";

/** A lock response takes no more keys once its values reach this many bytes. */
const PAGE_BYTES = 262_144;
/**
 * A request with more keys than this takes one latch from its first key to its last, because latches are compared
 * pairwise.
 */
const LATCHES_MAX = 16;
const LIFE_US_MAX = 600_000_000;

type Keys = RequestOf<"lock">["keys"];

/**
 * Handles a lock request, waiting up to `waitUs` for its first key. A waiter keeps its place in the queue between
 * requests. The lease is checked again after the wait.
 */
export async function serveLock(holder: Leaseholder, request: RequestOf<"lock">): Promise<Response> {
  const { period, locks } = holder;
  const { locker, waitUs } = request;
  requireValidLife(locker);
  requireValid(request.keys.length <= LOCK_KEYS_MAX, `A request can lock at most ${LOCK_KEYS_MAX} keys.`);
  requireValid((waitUs ?? 0) <= WAIT_US_MAX, "A request would wait for too long.");
  const keys = heldItems(holder, request.keys, ({ key }) => key);
  requireValid(
    keys.every(({ key }) => key.length <= TRANSACTION_LIMITS.keyBytes),
    "A key is too long.",
  );
  const spans: Span[] =
    keys.length > LATCHES_MAX
      ? [{ start: keys[0]!.key, end: `${keys.at(-1)!.key}\0` }]
      : keys.map(({ key }) => spanOf(key));
  const attempt = (rows: ReadRows<Row>): Response => answer(holder, rows, request, keys);
  const response = await period.read(spans, null, attempt);
  if (response.kind !== "waiting" || waitUs === 0) return response;
  if (2 * (holder.waitingRequests + 1) > (period.requestsMax ?? Infinity)) return { ...response, isPostponed: true };
  const session = locks.renew(locker);
  holder.waitingRequests += 1;
  if (session !== null) await locks.waitForGrant(session, waitUs!);
  holder.waitingRequests -= 1;
  return period.read(spans, null, attempt);
}

function answer(holder: Leaseholder, rows: ReadRows<Row>, request: RequestOf<"lock">, keys: Keys): Response {
  const { locks, period, node } = holder;
  const { locker, txn, mode, isWrite, isOvertaking, waitUs, cutoff } = request;
  const session = locks.renew(locker);
  if (session === null) return { kind: "refused", reason: "overloaded" };
  if (session.state.answered > locker.answered) return { kind: "declined" };
  const now = period.clock.now();
  const grants: (Granted | null)[] = [];
  let bytes = 0;
  rows.prefetch?.(keys);
  for (const { key, number } of keys) {
    const claim: Claim = { session: locker.session, number, key, txn, mode, isWrite, isOvertaking, since: 0 };
    const isKnown = lockOf(session, number) !== undefined;
    if (!isKnown && number <= locker.answered) return { kind: "refused", reason: "lock-lost" };
    if (!isKnown && mode !== null && locks.isFull) return { kind: "refused", reason: "overloaded" };
    const since = locks.take(session, claim, now)?.since;
    if (since === undefined && waitUs === null) {
      grants.push(null);
      continue;
    }
    if (since === undefined)
      return grants.length > 0 ? { kind: "granted", node, grants } : wait(holder, session, claim);
    const { history, intent } = rows.get(key) ?? EMPTY_ROW;
    // An intent blocks the response: its transaction may have committed, or may still commit even though it has lost
    // its lock.
    if (intent !== null && (cutoff === null || intent.written <= Math.max(cutoff, since)))
      return grants.length > 0 ? { kind: "granted", node, grants } : blocked(rows, keys);
    const value = history?.value ?? null;
    grants.push({ since, value, version: history?.timestamp ?? rows.threshold });
    bytes += value?.length ?? 0;
    if (bytes >= PAGE_BYTES) break;
  }
  return { kind: "granted", node, grants };
}

function wait({ locks }: Leaseholder, session: LockHolder, claim: Claim): Response {
  const { blockers, isQueued } = locks.queue(session, claim);
  const names = blockers.slice(0, EDGES_MAX).map(({ session, number }) => ({ session, number }));
  return { kind: "waiting", blockers: names, isQueued, isPostponed: false };
}

function blocked(rows: ReadRows<Row>, keys: Keys): Response {
  const blockers = keys.flatMap(({ key }): Blocker[] => {
    const { intent } = rows.get(key) ?? EMPTY_ROW;
    return intent === null ? [] : [{ key, timestamp: intent.timestamp, owner: intent.owner }];
  });
  return { kind: "blocked", blockers: blockers.slice(0, BLOCKERS_MAX) };
}

/**
 * Handles a session's heartbeat and lock releases. It needs no valid lease, and applies to the session's locks in all
 * ranges of this node.
 */
export async function serveKeep({ locks, node }: Leaseholder, request: RequestOf<"keep">): Promise<Response> {
  requireValidLife(request.locker);
  locks.renew(request.locker, request.released);
  return { kind: "kept", node };
}

export function serveVerify(holder: Leaseholder, request: RequestOf<"verify">): Promise<Response> {
  const { period, locks } = holder;
  const { locker, txn, timestamp } = request;
  requireValidLife(locker);
  const held = request.locks.filter(({ key }) => contains(period.bounds, key));
  requireValid(
    held.every((lock, place) => lock === request.locks[place]),
    "The locks of the range must come first.",
  );
  return period.read([], timestamp, (): Response => {
    // If this request is a retry, the first copy may already have verified and released the locks.
    const isRepeated = locks.hasEnded(locker.session, txn);
    const lost = held.flatMap((lock, place) => (isRepeated || locks.isHeld(locker.session, lock) ? [] : [place]));
    if (timestamp !== null && lost.length === 0) protect(holder, txn, held, timestamp);
    const session = held.length === request.locks.length ? locks.renew(locker) : null;
    if (session !== null && request.isEnding && lost.length === 0) session.ended = txn;
    return { kind: "verified", end: period.bounds.end, lost };
  });
}

/**
 * Checks the locks of a one-phase commit at `timestamp`. Returns the refusal to send, or null if the commit may
 * proceed.
 */
export function checkLocks(
  holder: Leaseholder,
  request: RequestOf<"one-phase">,
  timestamp: Timestamp,
): Response | null {
  const { locking } = request;
  if (locking === undefined) return null;
  const { locker, locks, hasOthers } = locking;
  requireValidLife(locker);
  if (hasOthers && timestamp > request.timestamp) return { kind: "declined" };
  if (!locks.every(({ key }) => contains(holder.period.bounds, key))) return { kind: "declined" };
  const isHeld = locks.every((lock) => holder.locks.isHeld(locker.session, lock));
  return isHeld ? null : { kind: "refused", reason: "lock-lost" };
}

/**
 * Passes on the outcome of a one-phase commit. If it succeeded, first releases the transaction's locks on this node.
 */
export function releasing(
  holder: Leaseholder,
  { locking }: RequestOf<"one-phase">,
  outcome: Promise<Response>,
): Promise<Response> {
  if (locking === undefined) return outcome;
  return outcome.then((response) => {
    if (response.kind === "status") holder.locks.renew(locking.locker);
    return response;
  });
}

/**
 * Adds the locked keys to the timestamp cache, so that writers that take no locks cannot write them below the commit
 * timestamp.
 */
export function protect({ cache }: Leaseholder, txn: Bytes, locks: readonly HeldLock[], timestamp: Timestamp): void {
  for (const { key } of locks) cache.add(spanOf(key), timestamp, txn);
}

function requireValidLife({ lifeUs }: LockerState): void {
  requireValid(lifeUs > 0 && lifeUs <= LIFE_US_MAX, "A session must expire within ten minutes.");
}
