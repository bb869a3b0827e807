/**
 * Multi-version storage. The row of a key holds its committed versions, its write intent, and any transaction record
 * stored under that key.
 */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { listOf, nullable, oneOf, type Shape, struct, UINT } from "../kit/shape.ts";
import { SPAN, type Span } from "../ranges/keys.ts";
import { OWNER, type Owner, PRESENT_VALUE, type Status, USER_KEYS, VALUE } from "./protocol.ts";

export type Version = {
  readonly timestamp: Timestamp;
  /** The leaseholder's clock when the value was written. `timestamp` can be later, if the transaction was pushed. */
  readonly written: Timestamp;
  readonly value: Bytes | null;
};

/**
 * A key's versions, newest first. It is a linked list that caches its encoded size, so adding a version takes constant
 * time.
 */
export type History = Version & { readonly older: History | null; readonly bytes: number };

/** A write intent: a version whose transaction is not known to have committed. It blocks other writers of the key. */
export type Intent = Version & { readonly owner: Owner };

export type TransactionRecord = {
  readonly owner: Owner;
  // Invariant: a transaction record changes only while it is pending, and its `timestamp` and `expires` never decrease.
  readonly status: Status;
  /** The commit timestamp. While the transaction is pending, the lowest timestamp at which it may commit. */
  readonly timestamp: Timestamp;
  /** From this time on, other transactions may abort this transaction if it is still pending. Heartbeats extend it. */
  readonly expires: Timestamp;
  /**
   * For a committed transaction, its keys in other ranges. Their intents must be resolved before the record is removed.
   */
  readonly keys: readonly Bytes[];
  /** For a large committed transaction, the spans that hold its intents, in any range. */
  readonly spans?: readonly Span[] | undefined;
};

/**
 * The stored row of one key. Transaction records share the key space with user keys, and need no escaping because a row
 * can hold both.
 */
export type Row = {
  // Invariant: version timestamps descend. A new version is above the range's garbage collection threshold, which stays
  // at least `retentionUs` behind the clock.
  readonly history: History | null;
  // Invariant: an intent is above all versions of the key, and the key accepts no other write until the intent is
  // resolved.
  readonly intent: Intent | null;
  // Invariant: a record is created before `owner.expires`, and removed only after that time, once its transaction has
  // ended.
  readonly record: TransactionRecord | null;
};

export const EMPTY_ROW: Row = { history: null, intent: null, record: null };

const VERSION = struct<Version>({ timestamp: UINT, written: UINT, value: VALUE });

/** The encoding of a key's versions: each version is preceded by a byte 1, and a byte 0 ends the list. */
const HISTORY: Shape<History | null> = {
  size: (history) => (history?.bytes ?? 0) + 1,
  write: (writer, history) => {
    for (let version = history; version !== null; version = version.older) {
      writer.byte(1);
      VERSION.write(writer, version);
    }
    writer.byte(0);
  },
  read: (reader) => {
    const { offset } = reader;
    if (!reader.flag()) return null;
    // Decode the newest version inline rather than with `VERSION.read`, for speed: a scan does this for every row.
    const timestamp = reader.uint("a timestamp");
    const written = reader.uint("a timestamp");
    const value = reader.flag() ? PRESENT_VALUE.read(reader) : null;
    const older: Version[] = [];
    while (reader.flag()) older.push(VERSION.read(reader));
    const bytes = reader.offset - offset - 1;
    return { timestamp, written, value, older: older.length === 0 ? null : historyOf(older), bytes };
  },
};

type RecordHead = Omit<TransactionRecord, "status" | "spans"> & { readonly status: Status | "committed-in-spans" };

const RECORD_HEAD = struct<RecordHead>({
  owner: OWNER,
  status: oneOf(["pending", "committed", "aborted", "committed-in-spans"]),
  timestamp: UINT,
  expires: UINT,
  keys: USER_KEYS,
});
const SPANS = listOf(SPAN);

/**
 * The encoding of a transaction record. The extra status "committed-in-spans" indicates that a list of spans follows.
 */
export const RECORD: Shape<TransactionRecord> = {
  size: (record) => RECORD_HEAD.size(record) + (record.spans === undefined ? 0 : SPANS.size(record.spans)),
  write: (writer, record) => {
    RECORD_HEAD.write(writer, record.spans === undefined ? record : { ...record, status: "committed-in-spans" });
    if (record.spans !== undefined) SPANS.write(writer, record.spans);
  },
  read: (reader) => {
    const { status, ...head } = RECORD_HEAD.read(reader);
    return status === "committed-in-spans"
      ? { ...head, status: "committed", spans: SPANS.read(reader) }
      : { ...head, status };
  },
};

export const ROW: Shape<Row> = struct<Row>({
  history: HISTORY,
  intent: nullable(struct<Intent>({ timestamp: UINT, written: UINT, value: VALUE, owner: OWNER })),
  record: nullable(RECORD),
});

/** Returns a history with `version` added. That version must be newer than all in `older`. */
export function withVersion(older: History | null, version: Version): History {
  const { timestamp, written, value } = version;
  return { timestamp, written, value, older, bytes: (older?.bytes ?? 0) + 1 + VERSION.size(version) };
}

/** Builds a history from a list of versions, newest first. */
export function historyOf(versions: readonly Version[]): History | null {
  return versions.reduceRight<History | null>(withVersion, null);
}

/** The newest version at or below a timestamp. */
export function versionAt(history: History | null, timestamp: Timestamp): History | null {
  let version = history;
  while (version !== null && version.timestamp > timestamp) version = version.older;
  return version;
}

/** True if the row will need background cleanup, because it holds anything other than a single live value. */
export function isPending({ history, intent, record }: Row): boolean {
  return intent !== null || record !== null || history?.older !== null || history.value === null;
}

export function bytesOfValues({ history, intent }: Row): number {
  return (history?.bytes ?? 0) + (intent?.value?.length ?? 0);
}

/** Whether the history has a version that no read at or above `threshold` needs. */
export function hasGarbage(history: History | null, threshold: Timestamp): boolean {
  const last = versionAt(history, threshold);
  return last !== null && (last.older !== null || last.value === null);
}

/** The versions that reads at or above `threshold` need, newest first. */
export function neededVersions(history: History | null, threshold: Timestamp): Version[] {
  const needed: Version[] = [];
  let version = history;
  for (; version !== null && version.timestamp > threshold; version = version.older) needed.push(version);
  if (version !== null && version.value !== null) needed.push(version);
  return needed;
}
