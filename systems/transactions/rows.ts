/** Multi-version storage: the row of one key, with its versions, its intent, and a transaction record if one has that key. */
import type { Bytes } from "../kit/byte-string.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { listOf, nullable, oneOf, type Shape, struct, UINT } from "../kit/shape.ts";
import { SPAN, type Span } from "../ranges/keys.ts";
import { OWNER, type Owner, PRESENT_VALUE, type Status, USER_KEYS, VALUE } from "./protocol.ts";

export type Version = {
  readonly timestamp: Timestamp;
  /** The leaseholder's clock when the value arrived. A push can move `timestamp` beyond it. */
  readonly written: Timestamp;
  readonly value: Bytes | null;
};

/** A key's versions, newest first. As a linked list with its size, it takes a new version in constant time. */
export type History = Version & { readonly older: History | null; readonly bytes: number };

/** A version that is not committed yet. It keeps other writers away. */
export type Intent = Version & { readonly owner: Owner };

export type TransactionRecord = {
  readonly owner: Owner;
  // Invariant: only a pending record changes, and its `timestamp` and `expires` never decrease.
  readonly status: Status;
  /** That of the commit; while pending, the lowest that the commit may have. */
  readonly timestamp: Timestamp;
  /** From this time on, others may abort it while it is pending. Heartbeats raise it. */
  readonly expires: Timestamp;
  /** Once committed: its keys in other ranges, whose intents must be resolved before the record is removed. */
  readonly keys: readonly Bytes[];
  /** Once a large transaction has committed: the spans that hold its intents, in any range. */
  readonly spans?: readonly Span[] | undefined;
};

/** Records share the key space with users' keys, and need no escaping because a row can hold both. */
export type Row = {
  // Invariant: timestamps descend. A new one is above the range's threshold, which stays `retentionUs` behind the clock.
  readonly history: History | null;
  // Invariant: it is above all versions, and no other write enters the row until it is resolved.
  readonly intent: Intent | null;
  // Invariant: it is created before its owner's `expires`, and removed only after that and once it has ended.
  readonly record: TransactionRecord | null;
};

export const EMPTY_ROW: Row = { history: null, intent: null, record: null };

const VERSION = struct<Version>({ timestamp: UINT, written: UINT, value: VALUE });

/** Each version follows a byte 1, and a byte 0 ends the list. */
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
    // The fields of VERSION, spelled out because a scan reads them for each row.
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

/** A status of its own says that spans follow. */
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

/** Adds a version that is newer than all others. */
export function withVersion(older: History | null, version: Version): History {
  const { timestamp, written, value } = version;
  return { timestamp, written, value, older, bytes: (older?.bytes ?? 0) + 1 + VERSION.size(version) };
}

/** From versions, newest first. */
export function historyOf(versions: readonly Version[]): History | null {
  return versions.reduceRight<History | null>(withVersion, null);
}

/** The newest version at or below a timestamp. */
export function versionAt(history: History | null, timestamp: Timestamp): History | null {
  let version = history;
  while (version !== null && version.timestamp > timestamp) version = version.older;
  return version;
}

/** Whether the sweeper will have work with the row: it is more than one value. */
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
