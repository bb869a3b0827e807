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
  /** For an UPDATE or DELETE. Only such a lock makes the insertion of a duplicate wait. */
  readonly isWrite?: boolean;
  /** The row was read with the writes of the running statement. Otherwise a row that it has written counts as gone. */
  readonly seesStatement?: boolean;
};

export function concurrentUpdate(what: "update" | "delete" = "update", fields: ErrorFields = {}): SqlError {
  return new SqlError("40001", `could not serialize access due to concurrent ${what}`, fields);
}

export function keepsSnapshot({ transaction }: Execution): boolean {
  return transaction.isolation !== "read-committed";
}

/** As in Postgres, a request for a row does not queue behind waiters if it is compatible with the holders. */
export function lockKeys(execution: Execution, keys: readonly Bytes[], lock: RowLock): Promise<(Locked | null)[]> {
  const { mode, wait = "wait", isWrite = false } = lock;
  const { signal, timeoutUs, deadlockUs } = execution.waiting;
  // Fields after a spread are slow, and this runs for each row.
  return execution.transaction.lock(keys, mode, { signal, timeoutUs, deadlockUs, wait, isWrite, isOvertaking: true });
}

/**
 * Locks all keys in one request, or none if one is held or not `isWanted`. It never waits: holding later keys while
 * waiting for an earlier one would add deadlocks.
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

/** SELECT … FOR UPDATE and the like, on rows from `scanTable`, in their order. The results are those of `lockRow`. */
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
 * Returns `found` itself if the row is unchanged, and null if it is gone or was skipped. If it has changed, it returns
 * the newest version under read committed, and fails with 40001 at the other levels. `granted` is the row's lock, if the
 * caller has taken it already.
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
    // The key is free or belongs to another row, so its lock would only hold up an insertion.
    locked.release();
    key = await execution.transaction.latest().get(movesPrefix(table.id) + id);
    if (isConflict) throw concurrentUpdate(key === null && lock.isWrite ? "delete" : "update");
    await execution.checkpoint();
  }
  return null;
}

/** Null if the row is skipped. */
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
      // A row that has changed already fails without a wait for its present holder.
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
