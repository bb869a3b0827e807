/** The context in which a SQL statement executes, and the types through which its rows are streamed. */
import type { RowAccess } from "../../checkers/lost-updates/record.ts";
import type { Cancellation } from "../transactions/cancellation.ts";
import type { LockingTransaction, Reader, Waiting } from "../transactions/locking.ts";
import type { Sequence } from "./catalog/definition.ts";
import type { OpenTables } from "./catalog/open-tables.ts";
import type { SortKey } from "./expressions/call-types.ts";
import type { Expression } from "./expressions/expression.ts";
import type { Catalog } from "./expressions/scope.ts";
import type { Snapshot } from "./system-tables/snapshot.ts";
import type { Environment } from "./functions/index.ts";
import type { SqlType, Value } from "./types/index.ts";

export type Row = readonly Value[];

/** A row and its key in the store. The key is empty for a row that is not stored. */
export type Found = {
  readonly key: string;
  readonly row: Row;
  /** Returns the value of one column. It is present if decoding one value is cheaper than decoding all of `row`. */
  valueAt?(position: number): Value;
};

/** Returns the value of one column of a row, without decoding the other columns if possible. */
export function columnOf(found: Found, position: number): Value {
  return found.valueAt === undefined ? (found.row[position] ?? null) : found.valueAt(position);
}

/** An asynchronous stream of batches of items. No batch is empty. */
export type Batches<Item> = AsyncIterable<readonly Item[]>;

/**
 * The context of one execution of one statement. Plans use the object's identity as the key under which they cache the
 * results of subqueries. A session always provides `nextValue`, `copy` and `routine`. They are optional because
 * `SqlEngine.open` makes this type public.
 */
export type Execution = {
  readonly transaction: LockingTransaction;
  readonly reader: Reader;
  readonly tables: OpenTables;
  readonly parameters: Row;
  readonly environment: Environment;
  /** Looks up the session's functions. It is needed to bind a stored expression while the statement runs. */
  readonly routine?: Catalog["routine"];
  /** The catalogue snapshot that this execution has read, cached on first use. */
  catalogue?: Promise<Snapshot>;
  readonly signal: Cancellation;
  /** The options for lock waits: the cancellation signal, lock_timeout and deadlock_timeout. */
  readonly waiting: Waiting;
  /**
   * Called once per batch of rows. Throws if the statement is cancelled, and periodically yields so that other work can
   * run.
   */
  checkpoint(): Promise<void> | void;
  /**
   * Adds `bytes` to the statement's memory use. A negative number releases memory. Throws LimitError if the statement's
   * limit is exceeded.
   */
  charge(bytes: number): void;
  notice(code: string, message: string): void;
  /** Returns the next value of a sequence, and remembers it for `currval`. */
  nextValue?(sequence: Sequence): Promise<bigint>;
  /**
   * Returns the channel for exchanging COPY data with the client. Throws if the session has no socket. After this call,
   * the statement can no longer be restarted.
   */
  copy?(): CopyChannel;
  /** Called for each access to a row. It is set only if a monitor listens for such accesses (see row-access.ts). */
  readonly onAccess?: ((access: RowAccess) => void) | undefined;
};

export type ResultColumn = {
  readonly name: string;
  readonly type: SqlType;
  readonly modifier: number;
  readonly tableOid?: number;
  readonly attribute?: number;
  /** True if `SELECT *` omits this column. */
  readonly isHidden?: boolean;
};

export type Cursor = {
  /** Returns the next batch of rows, or null when there are no more. */
  next(): Promise<readonly Row[] | null>;
  close(): Promise<void>;
  /** Returns the Postgres command tag, such as "SELECT 3", counting the rows processed so far. */
  tag(): string;
};

/** A node of the plan tree that EXPLAIN prints. */
export type Outline = {
  readonly text: string;
  /** The expressions that EXPLAIN prints under this plan node, by title, such as "Filter". */
  readonly details?: { readonly [title: string]: readonly (Expression | SortKey)[] };
  readonly inputs?: readonly Outline[];
};

/** The channel over which a COPY statement exchanges data with the client. */
export type CopyChannel = {
  /** Requests COPY data from the client, and yields its chunks until the client ends the data. */
  read(columnCount: number): AsyncIterable<Uint8Array>;
  write(columnCount: number, lines: Batches<string>): Promise<void>;
};

/** A statement that is bound and ready to run. `columns` is null if the statement has no result set. */
export type Statement = {
  readonly columns: readonly ResultColumn[] | null;
  readonly outline: Outline;
  run(execution: Execution): Cursor;
};

export function cursorOf(batches: Batches<Row>, tagOf: (count: number) => string): Cursor {
  const iterator = batches[Symbol.asyncIterator]();
  let count = 0;
  return {
    async next() {
      const step = await iterator.next();
      if (step.done) return null;
      count += step.value.length;
      return step.value;
    },
    async close() {
      await iterator.return?.();
    },
    tag: () => tagOf(count),
  };
}
