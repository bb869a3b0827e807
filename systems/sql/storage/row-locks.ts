/** Locks rows that a statement has read, and detects later changes to them. */
import type { Bytes } from "../../kit/byte-string.ts";
import type { Locked, LockMode, Waiting } from "../../transactions/index.ts";
import { rewritesKey, type Table } from "../catalog/table.ts";
import { type ErrorFields, SqlError } from "../errors.ts";
import type { Execution, Found } from "../execution.ts";
import { movesPrefix } from "./keys.ts";
import { decodeRow, rowIdOf, type StoredRow } from "./rows.ts";

export type RowLock = {
  readonly mode: LockMode;
  readonly wait?: Waiting["wait"];
  /**
   * True if the lock is for an UPDATE or DELETE. Only such a lock makes another transaction's insertion of the same key
   * wait.
   */
  readonly isWrite?: boolean;
  /**
   * True if the row was read with the running statement's own writes visible. If false, a row that the statement has
   * already written is treated as gone.
   */
  readonly seesStatement?: boolean;
};

export function concurrentUpdate(what: "update" | "delete" = "update", fields: ErrorFields = {}): SqlError {
  return new SqlError("40001", `could not serialize access due to concurrent ${what}`, fields);
}

export function keepsSnapshot({ transaction }: Execution): boolean {
  return transaction.isolation !== "read-committed";
}

/**
 * Locks row keys with the statement's timeouts. As in Postgres, a request that is compatible with the current holders
 * does not queue behind other waiters.
 */
export function lockKeys(execution: Execution, keys: readonly Bytes[], lock: RowLock): Promise<(Locked | null)[]> {
  const { mode, wait = "wait", isWrite = false } = lock;
  const { signal, timeoutUs, deadlockUs } = execution.waiting;
  // List the options explicitly: an object spread followed by more fields is slow, and this runs for each row.
  return execution.transaction.lock(keys, mode, { signal, timeoutUs, deadlockUs, wait, isWrite, isOvertaking: true });
}

/**
 * Locks all keys in one request. Returns null and keeps no lock if any key is unavailable or fails `isWanted`. It never
 * waits, because holding later keys while waiting for an earlier one would cause additional deadlocks.
 */
export async function lockAtOnce(
  execution: Execution,
  keys: readonly Bytes[],
  lock: RowLock,
  isWanted: (locked: Locked, at: number) => boolean = () => true,
): Promise<Locked[] | null> {
  const all = await lockKeys(execution, keys, { ...lock, wait: "skip" });
  if (all.every((locked, at) => locked !== null && isWanted(locked, at))) return all as Locked[];
  for (const locked of all) locked?.release();
  return null;
}

/**
 * Locks rows from `scanTable` in order, for SELECT … FOR UPDATE and similar clauses. Returns the result of `lockRow`
 * for each row.
 */
export async function lockRows(
  execution: Execution,
  table: Table,
  rows: readonly Found[],
  mode: LockMode,
  wait: Waiting["wait"],
): Promise<(Found | null)[]> {
  const keys = rows.map(({ key }) => key);
  const isBatch = keys.length > 1 && new Set(keys).size === keys.length;
  const granted = isBatch ? await lockAtOnce(execution, keys, { mode }) : null;
  const results: (Found | null)[] = [];
  for (const [at, found] of rows.entries()) {
    results.push(await lockRow(execution, table, found as StoredRow, { mode, wait }, granted?.[at]));
  }
  return results;
}

/**
 * Locks a row that was read earlier. Returns `found` itself if the row is unchanged, and null if it was deleted or
 * skipped. If the row has changed, returns its latest version under read committed, and throws 40001 at the other
 * isolation levels. `granted` is the row's lock, if the caller has already taken it.
 */
export async function lockRow(
  execution: Execution,
  table: Table,
  found: StoredRow,
  lock: RowLock,
  granted?: Locked,
): Promise<StoredRow | null> {
  const id = rowIdOf(found.stored);
  for (let key: Bytes | null = found.key; key !== null; granted = undefined) {
    const locked = granted ?? (await acquire(execution, table, found, key, lock));
    if (locked === null) return null;
    const { value } = locked;
    const isConflict = locked.isChanged && keepsSnapshot(execution);
    if (value !== null && rowIdOf(value) === id) {
      if (locked.isWrittenByStatement && !lock.seesStatement) return null;
      if (value === found.stored && !isConflict) return found;
      if (lock.mode === "key-share" && keepsKey(table, found, value)) return found;
      if (isConflict) throw concurrentUpdate();
      return decodeRow(table, key, value);
    }
    // The row is no longer under this key, so release the lock, which would only block an insertion. Then follow the
    // row to its new key, if it has one.
    locked.release();
    key = await execution.transaction.latest().get(movesPrefix(table.id) + id);
    if (isConflict) throw concurrentUpdate(key === null && lock.isWrite ? "delete" : "update");
    await execution.checkpoint();
  }
  return null;
}

/** Takes the lock on a row's key according to the wait policy of `lock`. Returns null if SKIP LOCKED skips the row. */
async function acquire(
  execution: Execution,
  table: Table,
  found: StoredRow,
  key: Bytes,
  lock: RowLock,
): Promise<Locked | null> {
  const { wait = "wait" } = lock;
  if (wait !== "wait" || keepsSnapshot(execution)) {
    const [locked] = await lockKeys(execution, [key], { ...lock, wait: "skip" });
    if (locked) return locked;
    if (keepsSnapshot(execution)) {
      // If the row has already changed since the snapshot, fail at once instead of waiting for the current lock holder.
      const newest = await execution.transaction.latest().get(key);
      const isSame = lock.mode === "key-share" ? keepsKey(table, found, newest) : newest === found.stored;
      if (!isSame) throw concurrentUpdate();
    }
    if (wait === "skip") return null;
    if (wait === "nowait") throw new SqlError("55P03", `could not obtain lock on row in relation "${table.name}"`);
  }
  return (await lockKeys(execution, [key], lock))[0]!;
}

function keepsKey(table: Table, found: StoredRow, newest: Bytes | null): boolean {
  if (newest === null || rowIdOf(newest) !== rowIdOf(found.stored)) return false;
  return !rewritesKey(table, table.keyColumns, found.row, decodeRow(table, found.key, newest).row);
}
