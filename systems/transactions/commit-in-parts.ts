/**
 * A one-phase commit that is too large for one Raft command, in an embedded store. It needs no write intents: the
 * leaseholder latches the keys, stores a record of their spans, writes the versions part by part, and commits by
 * removing the record. A leaseholder that finds such a record at startup removes those versions before it serves their
 * keys.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { hasRoom, RESERVE_BYTES } from "../kit/files.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { ignoreExpected, RetryError } from "../ranges/errors.ts";
import { covers, type Span, spanOf } from "../ranges/keys.ts";
import { PARTS_KEY } from "./commands.ts";
import { AmbiguousCommitError } from "./errors.ts";
import { writeChecked } from "./invariants.ts";
import type { Leaseholder } from "./leaseholder.ts";
import type { GuardedWrite, Response } from "./protocol.ts";
import { bytesOfValues, type TransactionRecord } from "./rows.ts";
import { place } from "./serve-writes.ts";
import { TimestampCache } from "./timestamp-cache.ts";
import { ALL_KEYS, sizeOfWrite } from "./write-buffer.ts";

export type MultipartCommit = {
  readonly txn: Bytes;
  /** The transaction's writes in ascending key order, divided into parts that each fit one command. */
  readonly parts: readonly (readonly GuardedWrite[])[];
  /** Rejects unless the transaction's locks on keys that it does not write are still held at `timestamp`. */
  verify(timestamp: Timestamp): Promise<void> | undefined;
};

const SPANS_MAX = 32;
/** Maximum bytes of rows that one command scans when it rolls back an interrupted commit. */
const UNDO_BYTES_MAX = 262_144;
const RETRY_US = 10_000;
/** How many copies of a commit's writes may be on disk at once: in Raft's log, the engine's log and an LSM table. */
const COPIES = 3;

/**
 * Commits a large transaction in several commands. Resolves with the commit timestamp, or with null if it had no effect
 * and the caller must use two-phase commit.
 */
export async function commitInParts(holder: Leaseholder, commit: MultipartCommit): Promise<Timestamp | null> {
  const { period, locks } = holder;
  const { txn, parts } = commit;
  let bytes = 0;
  for (const writes of parts) for (const write of writes) bytes += sizeOfWrite(write);
  // Decline unless one range holds all keys and the disk has room. On a full disk the commit would stall while its
  // latches block readers.
  if (!covers(period.bounds, ALL_KEYS) || !hasRoom(period.host.disk, RESERVE_BYTES + COPIES * bytes)) return null;
  const keys = edgesOf(parts);
  const run = async (): Promise<Timestamp | null> => {
    for (const writes of parts) {
      locks.noteWrites(txn, writes);
      await period.host.timers.sleep(0);
    }
    const timestamp = period.clock.now();
    await commit.verify(timestamp);
    // The record never expires, so that background cleanup does not abort it.
    const expires = Number.MAX_SAFE_INTEGER;
    const owner = { id: txn, priority: timestamp, anchor: PARTS_KEY, expires, isPushable: false };
    return writeParts(holder, parts, { owner, status: "pending", timestamp, expires, keys });
  };
  return (await period.hold!([spanOf(PARTS_KEY), ...spansOf(keys)], run).catch(ignoreExpected)) ?? null;
}

/**
 * Rolls back a multi-command commit that was interrupted, if there is one. Must be called at the start of each lease
 * period.
 */
export function recoverParts(holder: Leaseholder): void {
  const { period } = holder;
  const record = covers(period.bounds, ALL_KEYS) ? period.rows.get(PARTS_KEY)?.record : null;
  if (!record) return;
  period.host.mark("txn.parts-recovered");
  void period.hold!([spanOf(PARTS_KEY), ...spansOf(record.keys)], () => undo(holder, record)).catch(ignoreExpected);
}

async function writeParts(
  holder: Leaseholder,
  parts: MultipartCommit["parts"],
  record: TransactionRecord,
): Promise<Timestamp | null> {
  const { timestamp } = record;
  const txn = record.owner.id;
  // Use an empty timestamp cache: the commit's timestamp is above all earlier reads, and the latches block later reads.
  const unread = { ...holder, cache: new TimestampCache(0, 1) };
  await write(holder, () => ({ command: { kind: "parts", record } }));
  for (const writes of parts) {
    const command = { kind: "one-phase", txn, timestamp, writes } as const;
    const { kind } = await write(holder, (rows) =>
      place(unread, rows, command) === timestamp ? { command } : { response: { kind: "declined" } },
    );
    if (kind === "declined") return undo(holder, record).then(() => null);
    holder.period.host.mark("txn.part-written");
  }
  const ended = await write(holder, () => ({ command: { kind: "parts", record: null } })).catch(ignoreExpected);
  if (ended === undefined) throw new AmbiguousCommitError();
  return timestamp;
}

async function undo(holder: Leaseholder, record: TransactionRecord): Promise<void> {
  for (const span of spansOf(record.keys)) {
    for (let next: Bytes | null = span.start; next !== null; ) {
      const rest: Span = { start: next, end: span.end };
      await write(holder, (rows) => {
        const keys: Bytes[] = [];
        let bytes = 0;
        next = null;
        rows.scan(rest, (key, row) => {
          if (bytes >= UNDO_BYTES_MAX) next = key;
          else if (row.history?.timestamp === record.timestamp) keys.push(key);
          bytes += key.length + bytesOfValues(row);
          return next === null;
        });
        return { command: { kind: "undo", keys } };
      });
    }
  }
  await write(holder, () => ({ command: { kind: "parts", record: null } }));
}

/**
 * Proposes a command, and retries until the lease period ends. It must not give up earlier, because the latches must be
 * held for as long as the commit's record exists.
 */
async function write(holder: Leaseholder, build: Parameters<typeof writeChecked>[2]): Promise<Response> {
  for (const { period } = holder; period.isOpen(); await period.host.timers.sleep(RETRY_US)) {
    const response = await writeChecked(holder, [], build).catch(ignoreExpected);
    if (response !== undefined) return response;
  }
  throw new RetryError("The tenure has ended.");
}

/**
 * Covers the written keys with at most `SPANS_MAX` spans, and returns the first and last key of each. Spans are divided
 * where adjacent keys share the shortest prefix, such as between two SQL tables.
 */
function edgesOf(parts: MultipartCommit["parts"]): Bytes[] {
  const first = parts[0]![0]!.key;
  let gaps: { readonly shared: number; readonly keys: readonly Bytes[] }[] = [];
  let sharedMax = Infinity;
  let last = first;
  for (const writes of parts) {
    for (const { key } of writes) {
      let shared = 0;
      while (shared < sharedMax && shared < last.length && key.charCodeAt(shared) === last.charCodeAt(shared)) shared++;
      if (shared < sharedMax && key !== first && gaps.push({ shared, keys: [last, key] }) === SPANS_MAX) {
        sharedMax = Math.max(...gaps.map((gap) => gap.shared));
        gaps = gaps.filter((gap) => gap.shared < sharedMax);
      }
      last = key;
    }
  }
  return [first, ...gaps.flatMap(({ keys }) => keys), last];
}

function spansOf(edges: readonly Bytes[]): Span[] {
  return edges.flatMap((start, at) => (at % 2 === 0 ? { start, end: `${edges[at + 1]}\0` } : []));
}
