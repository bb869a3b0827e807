/**
 * Serves requests on transaction records. The record alone decides whether a transaction with intents commits.
 *
 * A record is created by the first request that changes it, often the commit itself. A missing record counts as pending
 * before its owner's `expires`, and as aborted from then on. Records are kept until that time, so a removed record is
 * never created again.
 */
import type { RecordCause } from "../../checkers/transactions/record.ts";
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { contains, spanOf } from "../ranges/keys.ts";
import type { Call } from "../ranges/service.ts";
import { statusOf } from "./commands.ts";
import { writeChecked } from "./invariants.ts";
import { advanceClock, requireNearExpiry, type Leaseholder, observeServed } from "./leaseholder.ts";
import { type Contender, type Owner, type RequestOf, type Response, recordKeyOf } from "./protocol.ts";
import type { TransactionRecord } from "./rows.ts";

type Change = Partial<TransactionRecord> & { readonly cause: RecordCause };

type Access = {
  readonly owner: Owner;
  readonly by: Bytes;
  /** The keys in this range whose intents are resolved together with the change of the record. */
  readonly keys?: readonly Bytes[];
  readonly call?: Call;
};

export function serveHeartbeat(holder: Leaseholder, { owner, expires }: RequestOf<"heartbeat">): Promise<Response> {
  requireNearExpiry(holder, expires);
  return changePending(holder, { owner, by: owner.id }, (record) =>
    expires > record.expires ? { cause: "heartbeat", expires } : null,
  );
}

/**
 * Commits a transaction's record. The request is deduplicated, so that a delayed copy does not find the record removed
 * and report the transaction as aborted.
 */
export function serveCommit(holder: Leaseholder, request: RequestOf<"commit">, call: Call): Promise<Response> {
  const { owner, timestamp, spans } = request;
  advanceClock(holder, timestamp);
  const keys = request.keys.filter((key) => contains(holder.period.bounds, key));
  const others = request.keys.filter((key) => !contains(holder.period.bounds, key));
  return changePending(holder, { owner, by: owner.id, keys, call }, (record) => {
    if (record.timestamp > timestamp && !owner.isPushable) return null;
    return {
      cause: "commit",
      status: "committed",
      timestamp: Math.max(timestamp, record.timestamp),
      keys: others,
      spans,
    };
  });
}

export function serveRollback(holder: Leaseholder, request: RequestOf<"rollback">): Promise<Response> {
  const { owner } = request;
  const keys = request.keys.filter((key) => contains(holder.period.bounds, key));
  return changePending(holder, { owner, by: owner.id, keys }, () => ({ cause: "rollback", status: "aborted" }));
}

/**
 * Handles a push, which may abort a pending transaction or raise its timestamp. An older transaction always wins and
 * only a younger one waits, so there is no deadlock.
 */
export function servePush(holder: Leaseholder, { owner, by, timestamp }: RequestOf<"push">): Promise<Response> {
  advanceClock(holder, timestamp ?? 0);
  return changePending(holder, { owner, by: by?.id ?? "" }, (record, now) => {
    if (now >= record.expires) return { cause: "expired", status: "aborted" };
    if (by === null) return null;
    if (timestamp === null) return isOlder(by, owner) ? { cause: "wound", status: "aborted" } : null;
    const isAllowed = owner.isPushable || isOlder(by, owner);
    return isAllowed && timestamp > record.timestamp ? { cause: "push", timestamp } : null;
  });
}

function isOlder(a: Contender, b: Contender): boolean {
  return a.priority === b.priority ? a.id < b.id : a.priority < b.priority;
}

/**
 * If the transaction's record is pending, applies the change that `decide` returns. Responds with the record's
 * resulting status.
 */
function changePending(
  holder: Leaseholder,
  { owner, by, keys = [], call }: Access,
  decide: (record: TransactionRecord, now: Timestamp) => Change | null,
): Promise<Response> {
  requireNearExpiry(holder, owner.expires);
  const { period } = holder;
  const key = recordKeyOf(owner);
  return writeChecked(
    holder,
    [key, ...keys].map(spanOf),
    (rows, now) => {
      const stored = rows.get(key)?.record ?? null;
      if (stored === null && now >= owner.expires) {
        observeServed(holder, () => ({ kind: "missing", txn: owner.id, range: period.range, at: now }));
        return { response: { kind: "status", status: "aborted", timestamp: 0 } };
      }
      const record = stored ?? { owner, status: "pending", timestamp: 0, expires: owner.expires, keys: [] };
      const change = record.status === "pending" ? decide(record, now) : null;
      if (change === null) return { response: statusOf(record) };
      const { cause, ...fields } = change;
      return { command: { kind: "record", record: { ...record, ...fields }, cause, by, keys } };
    },
    call,
  );
}
