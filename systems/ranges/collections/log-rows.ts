/**
 * The rows of the log collection, and the commands that change them. A log's tail holds its offsets and its newest
 * entries, and no split divides it, so an append is one command. Older entries move to the log's archive, which has one
 * row for each and splits like any other span.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import type { Timestamp } from "../../kit/hybrid-clock.ts";
import { listOf, type Shape, struct, UINT, union } from "../../kit/shape.ts";
import { contains, KEY, PREFIXES } from "../keys.ts";
import type { Applying, Protocol, Rows } from "../service.ts";
import { bytesOfOrdinal, ordinalOf, ROW_OVERHEAD_BYTES, VALUE } from "./data.ts";
import { applySweep, deleteRows, SWEEP_FIELDS, type Sweep, type Swept } from "./sweep.ts";

export const LOG_NAME_BYTES_MAX = 255;
export const ARCHIVE = "a";
export const TAIL = "t";

/**
 * The head row of a log. The log holds the offsets from `first` up to but excluding `next`. Entries from offset
 * `recent` on are in the tail, where they take `bytes`, and older entries are in the archive. Archived entries below
 * `swept` have been deleted.
 */
export type Tail = {
  readonly kind: "tail";
  readonly swept: number;
  readonly first: number;
  readonly recent: number;
  readonly next: number;
  readonly bytes: number;
};

export type LogRow = Tail | { readonly kind: "entry"; readonly value: Bytes };

type Append = { readonly kind: "append"; readonly value: Bytes };
type Trim = { readonly kind: "trim"; readonly before: number };
/**
 * A request to write entries to a log's archive, starting at the offset in the request's key. It has no effect after
 * `deadline`.
 */
type Store = { readonly kind: "store"; readonly values: readonly Bytes[]; readonly deadline: Timestamp };

export type LogRequest =
  | Append
  | Trim
  | Store
  | Sweep
  /**
   * Reads entries from a log's tail. If there is no entry at `from` yet, the read waits up to `waitUs` for an append.
   */
  | { readonly kind: "read"; readonly from: number; readonly limit: number; readonly waitUs: number }
  /** Reads up to `limit` entries from a log's archive, starting at the offset in the request's key. */
  | { readonly kind: "load"; readonly limit: number };

export type LogResponse =
  | { readonly kind: "count"; readonly count: number }
  /**
   * The response to a read of a log's tail. `values` starts at offset `from` or `first`, whichever is larger, and is
   * empty if that offset is in the archive.
   */
  | { readonly kind: "read"; readonly first: number; readonly next: number; readonly values: readonly Bytes[] }
  | { readonly kind: "loaded"; readonly values: readonly Bytes[] }
  | Swept;

export type LogChange =
  | Append
  | Trim
  | Store
  | Sweep
  /**
   * Records in a log's tail that the entries below `before` were copied to the archive ("archived"), or deleted from it
   * ("swept").
   */
  | { readonly kind: "archived" | "swept"; readonly before: number };

export type LogCommand = { readonly key: Bytes; readonly change: LogChange };

const VALUES = listOf(VALUE);
const CHANGES = {
  append: { value: VALUE },
  trim: { before: UINT },
  store: { values: VALUES, deadline: UINT },
  sweep: SWEEP_FIELDS,
};

export const LOG_PROTOCOL: Protocol<LogRequest, LogResponse> = {
  prefix: PREFIXES.logs,
  request: union<LogRequest>({ ...CHANGES, read: { from: UINT, limit: UINT, waitUs: UINT }, load: { limit: UINT } }),
  response: union<LogResponse>({
    count: { count: UINT },
    read: { first: UINT, next: UINT, values: VALUES },
    loaded: { values: VALUES },
    swept: { end: KEY },
  }),
};

export const LOG_ROW: Shape<LogRow> = union<LogRow>({
  tail: { swept: UINT, first: UINT, recent: UINT, next: UINT, bytes: UINT },
  entry: { value: VALUE },
});

export const LOG_COMMAND: Shape<LogCommand> = struct<LogCommand>({
  key: KEY,
  change: union<LogChange>({ ...CHANGES, archived: { before: UINT }, swept: { before: UINT } }),
});

/** Returns the prefix that all keys of a log share: the length of the log's name, followed by the name. */
export function stemOfName(name: Bytes): Bytes {
  return String.fromCharCode(name.length) + name;
}

export function stemOf(key: Bytes): Bytes {
  return key.slice(0, 1 + key.charCodeAt(0));
}

export function entryKey(stem: Bytes, area: typeof ARCHIVE | typeof TAIL, offset: number): Bytes {
  return stem + area + bytesOfOrdinal(offset);
}

export function tailOf(row: LogRow | undefined): Tail {
  return row?.kind === "tail" ? row : { kind: "tail", swept: 0, first: 0, recent: 0, next: 0, bytes: 0 };
}

export function applyLogCommand(rows: Rows<LogRow>, { key, change }: LogCommand, at: Applying): LogResponse {
  if (change.kind === "sweep") return applySweep(rows, key, change, at);
  if (change.kind === "store") return { kind: "count", count: store(rows, key, change, at) };
  const stem = stemOf(key);
  const tail = tailOf(rows.get(key));
  const { next } = tail;
  if (change.kind === "append") {
    rows.put(entryKey(stem, TAIL, next), { kind: "entry", value: change.value });
    rows.put(key, { ...tail, next: next + 1, bytes: tail.bytes + change.value.length + ROW_OVERHEAD_BYTES });
    return { kind: "count", count: next };
  }
  const before = Math.min(change.before, next);
  const first = change.kind === "trim" ? Math.max(tail.first, before) : tail.first;
  const swept = change.kind === "swept" ? Math.max(tail.swept, before) : tail.swept;
  const recent = Math.max(tail.recent, before);
  let { bytes } = tail;
  for (const row of deleteRows(rows, entryKey(stem, TAIL, 0), entryKey(stem, TAIL, recent)))
    if (row.kind === "entry") bytes -= row.value.length + ROW_OVERHEAD_BYTES;
  if (next > 0) rows.put(key, { kind: "tail", swept, first, recent, next, bytes });
  return { kind: "count", count: first };
}

/**
 * Writes entries to a log's archive, and returns how many were stored. It stops at the end of this range, and stores
 * none after the deadline.
 */
function store(rows: Rows<LogRow>, key: Bytes, { values, deadline }: Store, at: Applying): number {
  if (at.timestamp > deadline) return 0;
  let count = 0;
  for (const value of values) {
    const own = entryKey(stemOf(key), ARCHIVE, ordinalOf(key) + count);
    if (!contains(at.bounds, own)) break;
    rows.put(own, { kind: "entry", value });
    count++;
  }
  return count;
}
