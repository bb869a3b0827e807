/** The leaseholder's side of writes: writing intents, resolving them, and one-phase commits. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { covers, spanOf } from "../ranges/keys.ts";
import type { Call, ReadRows } from "../ranges/service.ts";
import type { Command } from "./commands.ts";
import { writeChecked } from "./invariants.ts";
import {
  advanceClock,
  BLOCKERS_MAX,
  requireNearExpiry,
  heldItems,
  type Leaseholder,
  observeServed,
} from "./leaseholder.ts";
import { sessionOf } from "./lock-table.ts";
import type { Blocker, GuardedWrite, RequestOf, Response, Write } from "./protocol.ts";
import { EMPTY_ROW, type Row } from "./rows.ts";
import { checkLocks, protect } from "./serve-locks.ts";
import { refresh } from "./serve-reads.ts";

type Writing = { readonly txn: Bytes; readonly timestamp: Timestamp; readonly writes: readonly GuardedWrite[] };

/** Writes a transaction's intents in this range. That is idempotent, so the request needs no deduplication. */
export function serveIntents(holder: Leaseholder, request: RequestOf<"intents">): Promise<Response> {
  const { owner } = request;
  requireNearExpiry(holder, owner.expires);
  const held = heldItems(holder, request.writes, ({ key }) => key);
  return writeChecked(
    holder,
    held.map(({ key }) => spanOf(key)),
    (rows) => {
      let { timestamp } = request;
      rows.prefetch?.(held);
      const writes: GuardedWrite[] = [];
      for (const write of held) {
        const { intent } = rows.get(write.key) ?? EMPTY_ROW;
        if (intent?.owner.id === owner.id) timestamp = Math.max(timestamp, intent.timestamp);
        else writes.push(write);
      }
      if (writes.length === 0) return { response: { kind: "done", end: holder.period.bounds.end, timestamp } };
      const placed = place(holder, rows, { txn: owner.id, timestamp, writes });
      if (typeof placed !== "number") return { response: noteBlockers(holder, owner.id, placed) };
      holder.locks.noteWrites(owner.id, writes);
      return { command: { kind: "intents", owner, timestamp: placed, writes: writes.map(unguarded) } };
    },
  );
}

/**
 * Handles a one-phase commit. A refusal also goes through the Raft log, or a delayed copy of the request could commit a
 * transaction that was reported as aborted.
 */
export function serveOnePhase(holder: Leaseholder, request: RequestOf<"one-phase">, call: Call): Promise<Response> {
  const { txn, writes, reads, timestamp: from } = request;
  const heldWrites = heldItems(holder, writes, ({ key }) => key);
  const heldReads = reads.filter((span) => covers(holder.period.bounds, span));
  const decide = (rows: ReadRows<Row>): Timestamp | Response => {
    if (heldWrites.length < writes.length) return { kind: "declined" };
    const timestamp = place(holder, rows, request);
    if (typeof timestamp !== "number") return timestamp;
    // Check the locks before the refresh. A declined transaction continues at its original timestamp, so no read of it
    // may be recorded above that.
    const refusal = checkLocks(holder, request, timestamp);
    if (refusal !== null || timestamp === from || reads.length === 0) return refusal ?? timestamp;
    if (heldReads.length < reads.length) return { kind: "declined" };
    return refresh(holder, rows, { txn, spans: reads, from, timestamp, skipped: [] }) ?? timestamp;
  };
  const build = (rows: ReadRows<Row>): { command: Command } => {
    const decided = decide(rows);
    if (typeof decided !== "number")
      return { command: { kind: "answer", response: noteBlockers(holder, txn, decided) } };
    protect(holder, txn, request.locking?.locks ?? [], decided);
    holder.locks.noteWrites(txn, writes);
    return { command: { kind: "one-phase", txn, timestamp: decided, writes: writes.map(unguarded) } };
  };
  return writeChecked(holder, [...heldWrites.map(({ key }) => spanOf(key)), ...heldReads], build, call);
}

export function serveResolve(holder: Leaseholder, request: RequestOf<"resolve">): Promise<Response> {
  const { txn, timestamp } = request;
  const held = heldItems(holder, request.keys, (key) => key);
  advanceClock(holder, timestamp ?? 0);
  return writeChecked(holder, held.map(spanOf), (rows) => {
    rows.prefetch?.(held);
    const keys = held.filter((key) => rows.get(key)?.intent?.owner.id === txn);
    if (keys.length === 0) return { response: { kind: "done", end: holder.period.bounds.end, timestamp: 0 } };
    return { command: { kind: "resolve", txn, timestamp, keys } };
  });
}

/**
 * Returns the lowest timestamp for these writes that is above all versions and other transactions' reads of their keys.
 * If the writes cannot proceed, returns the "refused" or "blocked" response instead.
 */
export function place(holder: Leaseholder, rows: ReadRows<Row>, writing: Writing): Timestamp | Response {
  const blockers: Blocker[] = [];
  const session = sessionOf(writing.txn);
  let timestamp = Math.max(writing.timestamp, rows.threshold + 1);
  rows.prefetch?.(writing.writes);
  for (const { key, since } of writing.writes) {
    const { history, intent } = rows.get(key) ?? EMPTY_ROW;
    const newest = history?.timestamp ?? 0;
    if (since !== null && session !== "") {
      if (!holder.locks.isHeld(session, { key, since })) return { kind: "refused", reason: "lock-lost" };
    } else if (since !== null) {
      if (since < rows.threshold) return { kind: "refused", reason: "too-old" };
      if (since < newest) return { kind: "refused", reason: "conflict" };
    }
    if ((history?.bytes ?? 0) > holder.limits.historyBytesMax) return { kind: "refused", reason: "overloaded" };
    if (intent !== null) blockers.push({ key, timestamp: intent.timestamp, owner: intent.owner });
    timestamp = Math.max(timestamp, newest + 1, holder.cache.highestRead(key, writing.txn) + 1);
  }
  if (blockers.length > 0) return { kind: "blocked", blockers: blockers.slice(0, BLOCKERS_MAX) };
  advanceClock(holder, timestamp);
  return timestamp;
}

function noteBlockers(holder: Leaseholder, txn: Bytes, response: Response): Response {
  for (const { owner } of response.kind === "blocked" ? response.blockers : [])
    observeServed(holder, () => ({ kind: "blocked", txn, range: holder.period.range, by: owner.id }));
  return response;
}

function unguarded({ key, value }: GuardedWrite): Write {
  return { key, value };
}
