/**
 * Writes rows with their index entries, and enforces unique indexes.
 *
 * A row's lock also protects its index entries. Only a new unique key gets a lock of its own. If another row already
 * has that key, the statement waits for any transaction that is writing that row.
 */
import type { Bytes } from "../../kit/byte-string.ts";
import { type Locked, TRANSACTION_LIMITS } from "../../transactions/index.ts";
import { rewritesKey, type Table } from "../catalog/table.ts";
import { fieldsOfTable, LimitError, SqlError } from "../errors.ts";
import type { Execution, Row } from "../execution.ts";
import {
  type BoundIndex,
  type BoundTable,
  checkRow,
  describeKey,
  type Entry,
  entryOf,
} from "../storage/bound-table.ts";
import { HIDDEN, movesPrefix } from "../storage/keys.ts";
import { concurrentUpdate, keepsSnapshot, lockAtOnce, lockKeys, lockRow, type RowLock } from "../storage/row-locks.ts";
import { decodeRow, encodeRow, hasMoved, rowIdOf, type StoredRow } from "../storage/rows.ts";

/**
 * A change to one row, recorded for foreign key checks. `before` is null for an insertion, and `after` is null for a
 * deletion.
 */
export type Change = { readonly table: Table; readonly before: Row | null; readonly after: StoredRow | null };

/** The latest version of the row that currently has the unique key `key` in the index `bound`. */
export type Holder = Pick<Locked, "isChanged" | "isWrittenByStatement"> & {
  readonly bound: BoundIndex;
  readonly key: Bytes;
  readonly found: StoredRow;
};

type Test = (locked: Locked, at: number) => boolean;
/**
 * Where a row is stored: its key, and its entry in each index of the table. An entry is null if a partial index
 * excludes the row.
 */
type Placement = { readonly key: Bytes; readonly entries: readonly (Entry | null)[] };

/**
 * Minimum number of rows for which inserts and foreign key checks are batched. Batching saves requests to the store,
 * but does not follow Postgres's row-by-row order.
 */
export const BULK_ROWS_MIN = 16;

const EXCLUSIVE: RowLock = { mode: "update", isWrite: true };
const NO_KEY: RowLock = { mode: "no-key-update", isWrite: true };
const CHANGE_BYTES = 128;

export class RowWriter {
  readonly #execution: Execution;
  readonly #bound: BoundTable;
  readonly #changes: Change[];
  readonly #seesStatement: boolean;
  /**
   * Locks that were taken in advance for a batch, by key. Each is used only once, because a write makes the value that
   * it carries stale.
   */
  readonly #ahead = new Map<Bytes, Locked>();

  /**
   * The writer appends to `changes` each change that a foreign key may need to check. If `seesStatement`, rows that the
   * running statement has already written can be written again.
   */
  constructor(execution: Execution, bound: BoundTable, changes: Change[], seesStatement: boolean = false) {
    this.#execution = execution;
    this.#bound = bound;
    this.#changes = changes;
    this.#seesStatement = seesStatement;
  }

  /**
   * Tries to lock all `rows` in one request, instead of one request per row. Pass `isExclusive` for a deletion, but not
   * for an update that changes no key. Resolves with true if `replace` may write the rows: all are locked, distinct and
   * unchanged, and `mayClaim` is false, which means that no row can gain a unique key.
   */
  lockAhead(rows: readonly StoredRow[], isExclusive: boolean, mayClaim: boolean = false): Promise<boolean> {
    const keys = rows.map(({ key }) => key);
    const isUnchanged = ({ isChanged, isWrittenByStatement, value }: Locked, at: number): boolean =>
      !mayClaim && !isChanged && !isWrittenByStatement && value === rows[at]!.stored;
    return this.#takeAhead(keys, isExclusive ? EXCLUSIVE : NO_KEY, () => true, isUnchanged);
  }

  /**
   * Replaces a row with `row`, or deletes it if `row` is null. `lockAhead` must have resolved with true for this row.
   */
  replace(found: StoredRow, row: Row | null): StoredRow | null {
    const { key, stored, row: old } = found;
    const keepsEntry = ({ index, predicate }: BoundIndex): boolean =>
      predicate === null && index.columns.every((at) => at >= 0 && old[at] === row![at]);
    const written = row && this.#encode(key, row, rowIdOf(stored), hasMoved(stored));
    if (row !== null && this.#bound.indexes.every(keepsEntry)) this.#write(found, null, written, null);
    else this.#write(found, this.#place(old, key), written, row && this.#place(row, key));
    return written;
  }

  /**
   * Tries to lock the unique keys of all `rows` to be inserted in one request. If the keys are all free and distinct,
   * resolves with a function that inserts the row at a given position without waiting. Otherwise resolves with null.
   */
  async claimAhead(rows: readonly Row[]): Promise<((at: number) => StoredRow) | null> {
    const ids = rows.map(() => this.#execution.tables.database.newRowId());
    const placements = rows.map((row, at) => this.#place(row, this.#bound.table.prefix + HIDDEN + ids[at]));
    const keys: Bytes[] = [];
    for (const { entries } of placements) for (const entry of entries) if (entry?.isUnique) keys.push(entry.key);
    const isFresh = ({ isChanged }: Locked): boolean => !isChanged || !keepsSnapshot(this.#execution);
    if (!(await this.#takeAhead(keys, EXCLUSIVE, ({ value }) => value === null, isFresh))) return null;
    return (at) => {
      const written = this.#encode(placements[at]!.key, rows[at]!, ids[at]!, false);
      this.#write(null, null, written, placements[at]!);
      return written;
    };
  }

  /**
   * Inserts a row that has already passed `checkRow`. Returns null, and writes nothing, if its key is taken in one of
   * the ON CONFLICT indexes `arbiters`.
   */
  async insert(row: Row, arbiters: readonly BoundIndex[] = []): Promise<StoredRow | null> {
    const id = this.#execution.tables.database.newRowId();
    const placement = this.#place(row, this.#bound.table.prefix + HIDDEN + id);
    if (!(await this.#claimAll(row, null, placement, arbiters))) return null;
    const written = this.#encode(placement.key, row, id, false);
    this.#write(null, null, written, placement);
    return written;
  }

  /**
   * Updates a row, and returns the written version, or null if nothing was written. `compute` returns the new values
   * for a version of the row, or null if the statement does not apply to that version. As in Postgres, the values are
   * computed and checked before waiting for the lock, and again if the row has changed by then.
   */
  async update(found: StoredRow, compute: (version: StoredRow) => Promise<Row | null>): Promise<StoredRow | null> {
    const { table } = this.#bound;
    for (let version: StoredRow | null = found; version !== null; ) {
      const row = await compute(version);
      if (row === null) break;
      await checkRow(this.#execution, this.#bound, row);
      const newest = await this.#lock(
        version,
        rewritesKey(table, table.keyColumns, version.row, row) ? EXCLUSIVE : NO_KEY,
      );
      if (newest === version) {
        const before = this.#place(version.row, version.key);
        const after = this.#place(row, version.key);
        await this.#claimAll(row, before, after, []);
        const isMoved = hasMoved(version.stored) || after.key !== before.key;
        const written = this.#encode(after.key, row, rowIdOf(version.stored), isMoved);
        this.#write(version, before, written, after);
        return written;
      }
      version = newest;
    }
    return null;
  }

  /**
   * Deletes a row, and returns true if it did. If the row has changed since it was read, `applies` decides whether its
   * new version is still to be deleted.
   */
  async delete(found: StoredRow, applies: (version: StoredRow) => Promise<boolean>): Promise<boolean> {
    const newest = await this.#lock(found, EXCLUSIVE);
    if (newest === null || (newest !== found && !(await applies(newest)))) return false;
    this.#write(newest, this.#place(newest.row, newest.key), null, null);
    return true;
  }

  /**
   * Returns the row that has this unique key, or null if the key is free. It waits until no other transaction is
   * writing the row, but takes no lock.
   */
  async holderOf(bound: BoundIndex, key: Bytes): Promise<Holder | null> {
    const execution = this.#execution;
    const { table } = this.#bound;
    if (this.#ahead.get(key)?.value === null) return null;
    for (; ; await execution.checkpoint()) {
      const [entry] = await execution.transaction.inspect([key], execution.waiting);
      if (entry!.value === null) return null;
      const rowKey = bound.index.isClustered ? key : table.prefix + entry!.value;
      const [state] = rowKey === key ? [entry] : await execution.transaction.inspect([rowKey], execution.waiting);
      const { value, isChanged, isWrittenByStatement } = state!;
      const found = this.#ifHolding(bound, key, rowKey, value);
      if (found !== null) return { bound, key, found, isChanged, isWrittenByStatement };
    }
  }

  /**
   * Locks the row that has a unique key, and returns its latest version. Returns null, and releases the lock, if the
   * row no longer has that key.
   */
  async lockHolder({ bound, key, found }: Holder, lock: RowLock): Promise<StoredRow | null> {
    const locked = (await lockKeys(this.#execution, [found.key], lock))[0]!;
    if (locked.isChanged && keepsSnapshot(this.#execution)) throw concurrentUpdate();
    const newest = this.#ifHolding(bound, key, found.key, locked.value);
    if (newest === null) locked.release();
    else if (lock.isWrite) this.#ahead.set(found.key, locked);
    return newest;
  }

  #ifHolding(bound: BoundIndex, key: Bytes, rowKey: Bytes, stored: Bytes | null): StoredRow | null {
    const found = stored === null ? null : decodeRow(this.#bound.table, rowKey, stored);
    return found !== null && entryOf(this.#execution, bound, found.row, "")?.key === key ? found : null;
  }

  /**
   * Tries to lock all `keys` in one request. Resolves with true if they are distinct, locked, and pass `isReady`.
   * Otherwise any locks that it took are kept for `#useAhead`.
   */
  async #takeAhead(keys: readonly Bytes[], lock: RowLock, isWanted: Test, isReady: Test): Promise<boolean> {
    const distinct = keys.every((key, at) => at === 0 || keys[at - 1]! < key) ? keys : [...new Set(keys)];
    this.#ahead.clear();
    const all = (distinct.length > 1 && (await lockAtOnce(this.#execution, distinct, lock, isWanted))) || [];
    if (all.length === keys.length && all.every(isReady)) return true;
    for (const [at, locked] of all.entries()) this.#ahead.set(distinct[at]!, locked);
    return false;
  }

  #useAhead(key: Bytes): Locked | undefined {
    const locked = this.#ahead.get(key);
    this.#ahead.delete(key);
    return locked;
  }

  #lock(found: StoredRow, lock: RowLock): Promise<StoredRow | null> {
    const own = this.#seesStatement ? { ...lock, seesStatement: true } : lock;
    return lockRow(this.#execution, this.#bound.table, found, own, this.#useAhead(found.key));
  }

  /**
   * Computes a row's key and index entries. The key is `ownKey`, unless the table has a clustered index, which
   * determines the key and is always the first index.
   */
  #place(row: Row, ownKey: Bytes): Placement {
    const { table, indexes } = this.#bound;
    let key = ownKey;
    const entries = indexes.map((bound) => {
      const entry = entryOf(this.#execution, bound, row, bound.index.isClustered ? "" : key.slice(table.prefix.length));
      if (bound.index.isClustered) key = entry!.key;
      return entry;
    });
    return { key, entries };
  }

  /**
   * Locks the unique keys that the row newly gets. If a key is taken, returns false if its index is one of `arbiters`,
   * and otherwise throws a unique violation (23505).
   */
  async #claimAll(
    row: Row,
    before: Placement | null,
    after: Placement,
    arbiters: readonly BoundIndex[],
  ): Promise<boolean> {
    const claims: Locked[] = [];
    for (const [at, bound] of this.#bound.indexes.entries()) {
      const entry = after.entries[at];
      if (!entry?.isUnique || entry.key === before?.entries[at]?.key) continue;
      const outcome = await this.#claim(bound, entry.key);
      if (!("found" in outcome)) claims.push(outcome);
      else if (!arbiters.includes(bound)) throw await this.#violation(row, outcome);
      else {
        for (const claim of claims) claim.release();
        return false;
      }
    }
    return true;
  }

  /**
   * Locks a unique key if it is free, and otherwise returns the row that has it. It waits for the lock only if the key
   * is free, so never for a transaction that has only locked that row.
   */
  async #claim(bound: BoundIndex, key: Bytes): Promise<Locked | Holder> {
    const execution = this.#execution;
    for (let wait: RowLock["wait"] = "skip"; ; wait = "wait") {
      const locked =
        this.#useAhead(key) ?? (await lockKeys(execution, [key], { mode: EXCLUSIVE.mode, isWrite: true, wait }))[0];
      if (locked?.value === null) {
        // Fail if the key is free now but the snapshot still has a row with it. Postgres would allow the write, and let
        // the snapshot see two rows with the same key.
        const isStale = locked.isChanged && keepsSnapshot(execution);
        if (!isStale || (await execution.reader.get(key)) === null) return locked;
        const detail = `The transaction's snapshot still has a row with this key of "${bound.index.name}".`;
        throw concurrentUpdate("delete", { detail });
      }
      locked?.release();
      const holder = await this.holderOf(bound, key);
      if (holder !== null) return holder;
    }
  }

  async #violation(row: Row, { bound, key, found, isChanged }: Holder): Promise<SqlError> {
    const { transaction, reader } = this.#execution;
    // A serializable transaction that has read this key as absent gets a serialization failure instead, because no
    // serial order would show it both the absence and a duplicate.
    const hasLooked = isChanged && (transaction.hasRead(key) || transaction.hasRead(found.key));
    if (hasLooked && (await reader.get(key)) === null) {
      return new SqlError("40001", "could not serialize access due to read/write dependencies among transactions");
    }
    return new SqlError("23505", `duplicate key value violates unique constraint "${bound.index.name}"`, {
      detail: `${describeKey(this.#execution, bound, row)} already exists.`,
      ...fieldsOfTable(this.#bound.table),
      constraint: bound.index.name,
    });
  }

  #encode(key: Bytes, row: Row, id: Bytes, isMoved: boolean): StoredRow {
    const stored = encodeRow(this.#bound.table, row, id, isMoved);
    if (stored.length <= TRANSACTION_LIMITS.valueBytes) return { key, row, stored };
    throw new LimitError(`row is too big: size ${stored.length}, maximum size ${TRANSACTION_LIMITS.valueBytes}`);
  }

  #write(old: StoredRow | null, before: Placement | null, next: StoredRow | null, after: Placement | null): void {
    const { transaction } = this.#execution;
    const { table } = this.#bound;
    const isSameKey = old?.key === next?.key;
    if (old !== null && !isSameKey) {
      transaction.delete(old.key);
      const move = movesPrefix(table.id) + rowIdOf(old.stored);
      if (next !== null) transaction.put(move, next.key);
      else if (hasMoved(old.stored)) transaction.delete(move);
    }
    if (next !== null) transaction.put(next.key, next.stored);
    table.indexes.forEach(({ isClustered }, at) => {
      if (isClustered) return;
      const from = before?.entries[at]?.key;
      const to = after?.entries[at]?.key;
      if (from !== undefined && from !== to) transaction.delete(from);
      if (to !== undefined && (from !== to || !isSameKey)) transaction.put(to, next!.key.slice(table.prefix.length));
    });
    if ((old === null || table.referencedBy.length === 0) && (next === null || table.foreignKeys.length === 0)) return;
    this.#execution.charge(CHANGE_BYTES + (old?.stored.length ?? 0) + (next?.stored.length ?? 0));
    this.#changes.push({ table, before: old?.row ?? null, after: next });
  }
}
