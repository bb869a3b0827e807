/** What a statement runs with, and how its rows flow. */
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
  /** One value of `row`, if that is cheaper than all of them. */
  valueAt?(position: number): Value;
};

/** No batch is empty. */
export type Batches<Item> = AsyncIterable<readonly Item[]>;

/**
 * One run of one statement. Plans use its identity to keep the results of subqueries. A session always gives it
 * `nextValue`, `copy` and `routine`. They are optional because `SqlEngine.open` makes this type public.
 */
export type Execution = {
  readonly transaction: LockingTransaction;
  readonly reader: Reader;
  readonly tables: OpenTables;
  readonly parameters: Row;
  readonly environment: Environment;
  /** Finds the functions of the session, for binding a stored expression while the statement runs. */
  readonly routine?: Catalog["routine"];
  /** What it has read of the catalogue. */
  catalogue?: Promise<Snapshot>;
  readonly signal: Cancellation;
  /** How to wait for a lock: the signal, lock_timeout and deadlock_timeout. */
  readonly waiting: Waiting;
  /** Called for each batch. Throws if the statement is cancelled, and lets other work run from time to time. */
  checkpoint(): Promise<void> | void;
  /** Accounts for memory; a negative size gives it back. Throws LimitError past the statement's limit. */
  charge(bytes: number): void;
  notice(code: string, message: string): void;
  /** Draws from a sequence, and remembers the value for currval. */
  nextValue?(sequence: Sequence): Promise<bigint>;
  /** Throws if the session has no socket. The statement cannot be started again afterwards. */
  copy?(): CopyChannel;
  /** Only if a monitor listens (row-access.ts). */
  readonly onAccess?: ((access: RowAccess) => void) | undefined;
};

export type ResultColumn = {
  readonly name: string;
  readonly type: SqlType;
  readonly modifier: number;
  readonly tableOid?: number;
  readonly attribute?: number;
  /** It is not part of `*`. */
  readonly isHidden?: boolean;
};

export type Cursor = {
  /** Null at the end. */
  next(): Promise<readonly Row[] | null>;
  close(): Promise<void>;
  /** The command tag for the rows so far. */
  tag(): string;
};

/** A step of a plan, for EXPLAIN. */
export type Outline = {
  readonly text: string;
  /** Lists of expressions, by their titles. */
  readonly details?: { readonly [title: string]: readonly (Expression | SortKey)[] };
  readonly inputs?: readonly Outline[];
};

/** The client's side of a COPY. */
export type CopyChannel = {
  /** Asks for data, and yields it up to its end. */
  read(columnCount: number): AsyncIterable<Uint8Array>;
  write(columnCount: number, lines: Batches<string>): Promise<void>;
};

/** A bound statement. `columns` is null if it returns no rows. */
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
