/**
 * Tracks the relations that a transaction has locked. A table lock is a lock on the key that stores the table's
 * definition.
 */
import type { Node, RangeVar } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import type { LockingTransaction, LockMode, Waiting } from "../../transactions/index.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { relationKey } from "../storage/keys.ts";
import type { SqlType } from "../types/index.ts";
import type { DatabaseName } from "./database-name.ts";
import type { Database, Relation } from "./database.ts";
import { type Definition, encodeDefinition, type RelationName } from "./definition.ts";
import { enumIn, type Table } from "./table.ts";

/**
 * The key lock mode that implements each table lock. The four conflict like Postgres's ACCESS SHARE, ROW EXCLUSIVE,
 * SHARE ROW EXCLUSIVE and ACCESS EXCLUSIVE. `freeze` blocks writers, but not readers.
 */
export const TABLE_LOCKS = {
  read: "key-share",
  write: "share",
  freeze: "no-key-update",
  exclusive: "update",
} as const;

export type TableUse = { readonly relation: RangeVar; readonly mode: LockMode };

type Held = { readonly mode: LockMode; readonly relation: Relation; readonly isStale: boolean };

const STRENGTHS: readonly LockMode[] = Object.values(TABLE_LOCKS);

export function nameOf({ catalogname, schemaname = "public", relname }: RangeVar): RelationName {
  if (catalogname !== undefined) throw new UnsupportedError("table names with a database");
  return { schema: schemaname, name: relname! };
}

export function isSystemName({ schema, name }: RelationName): boolean {
  return schema === "information_schema" || schema.startsWith("pg_") || name.startsWith("pg_");
}

export function missingRelation(relation: RangeVar): SqlError {
  const name = [relation.schemaname, relation.relname].filter((part) => part !== undefined).join(".");
  if (isSystemName(nameOf(relation))) return new UnsupportedError(`the system relation ${name}`);
  return new SqlError("42P01", `relation "${name}" does not exist`, { position: relation.location ?? 0 });
}

/**
 * Returns the table locks that `statement` needs on the `relations` that it names. The tables that it writes come
 * first.
 */
export function usesOf(statement: Node, relations: readonly RangeVar[]): TableUse[] {
  const written = targetsOf(statement);
  return [
    ...written.map((relation) => ({ relation, mode: TABLE_LOCKS.write })),
    ...relations.filter((one) => !written.includes(one)).map((relation) => ({ relation, mode: TABLE_LOCKS.read })),
  ];
}

/**
 * Returns the tables that `statement` writes. Postgres allows writes only at the top level of a statement and in its
 * WITH clause.
 */
function targetsOf(statement: Node): RangeVar[] {
  if ("ExplainStmt" in statement) return targetsOf(statement.ExplainStmt.query!);
  if ("CopyStmt" in statement && !statement.CopyStmt.is_from)
    return statement.CopyStmt.query === undefined ? [] : targetsOf(statement.CopyStmt.query);
  const { relation, withClause } = Object.values(statement)[0] as {
    relation?: RangeVar;
    withClause?: { ctes: Node[] };
  };
  const nested = (withClause?.ctes ?? []).flatMap((cte) =>
    "CommonTableExpr" in cte ? targetsOf(cte.CommonTableExpr.ctequery!) : [],
  );
  return relation === undefined ? nested : [...nested, relation];
}

export class OpenTables {
  readonly database: Database;
  /** The session's database name, which must match the store's before a relation is used. Null skips that check. */
  readonly databaseName: DatabaseName | null;
  readonly #transaction: LockingTransaction;
  readonly #held = new Map<Bytes, Held>();
  /** Keys of the tables whose definition is newer than the transaction's snapshot. `forget` does not clear this set. */
  #stale: Set<Bytes> | null = null;
  /** The enum types that `readEnums` last read without a lock, by key. A null value means that no such enum exists. */
  #unlocked: Map<Bytes, SqlType | null> | null = null;

  constructor(database: Database, databaseName: DatabaseName | null, transaction: LockingTransaction) {
    this.databaseName = databaseName;
    this.database = database;
    this.#transaction = transaction;
  }

  hasOpened(uses: readonly TableUse[]): boolean {
    return uses.every(({ relation, mode }) => this.#holds(relationKey(nameOf(relation)), mode));
  }

  async open(uses: readonly TableUse[], waiting: Waiting): Promise<void> {
    for (const { relation, mode } of uses) await this.lock(nameOf(relation), mode, waiting);
  }

  /**
   * Locks a relation and returns its definition. Returns null and holds no lock if the relation does not exist. It does
   * not wait for a relation that another transaction is still creating.
   */
  async lock(name: RelationName, mode: LockMode, waiting: Waiting): Promise<Definition | null> {
    const key = relationKey(name);
    if (!this.#holds(key, mode)) {
      const transaction = this.#transaction;
      let [locked] = await transaction.lock([key], mode, { signal: waiting.signal, wait: "skip" });
      if (!locked && (await this.peek(name, waiting.signal)) !== null) {
        // Take the transaction's snapshot before waiting for the table lock, as Postgres does.
        if (transaction.isolation !== "read-committed") transaction.statement();
        [locked] = await transaction.lock([key], mode, waiting);
      }
      if (!locked || locked.value === null) {
        locked?.release();
        return null;
      }
      if (this.databaseName !== null) await this.databaseName.claim();
      this.#hold(key, mode, locked.value, locked.isChanged);
    }
    return this.#held.get(key)!.relation.definition;
  }

  /** Reads the latest definition of a relation without locking it. Returns null if the relation does not exist. */
  async peek(name: RelationName, signal?: Waiting["signal"]): Promise<Definition | null> {
    const key = relationKey(name);
    const stored = await this.#transaction.latest(signal).get(key);
    return stored === null ? null : this.database.relationOf(key, stored).definition;
  }

  /**
   * Reads the latest definitions of the enum types that a query names. Call it after the query's tables are locked. It
   * takes no lock, because an enum cannot change while a table that uses it is locked.
   */
  async readEnums(names: readonly RelationName[], signal?: Waiting["signal"]): Promise<void> {
    this.#unlocked = new Map();
    for (const name of names) {
      if (this.enumeration(name) !== null) continue;
      const key = relationKey(name);
      const stored = await this.#transaction.latest(signal).get(key);
      this.#unlocked.set(key, stored === null ? null : this.database.relationOf(key, stored).type);
    }
  }

  /**
   * Returns the enum type `name` if it is locked, is used by a locked table, or was read by `readEnums`. Otherwise
   * returns null.
   */
  enumeration(name: RelationName): SqlType | null {
    const key = relationKey(name);
    let type = this.#held.get(key)?.relation.type ?? null;
    for (const { relation } of this.#held.values()) type ??= relation.table && enumIn(relation.table, name);
    return type ?? this.#unlocked?.get(key) ?? null;
  }

  /**
   * Returns the catalogue entry of a sequence if the transaction has locked the sequence or the table that owns it.
   * Otherwise returns null.
   */
  entryOfSequence({ schema, name }: RelationName): Definition | null {
    for (const { relation } of this.#held.values()) {
      const { table } = relation;
      if (table?.schema === schema && table.columns.some(({ sequence }) => sequence?.name === name))
        return { kind: "sequence", table: table.name };
    }
    const definition = this.#held.get(relationKey({ schema, name }))?.relation.definition;
    return definition?.kind === "sequence" ? definition : null;
  }

  /** Returns the table that `relation` names, or null if it is not a table that this transaction has locked. */
  find(relation: RangeVar): Table | null {
    return this.named(nameOf(relation));
  }

  named(name: RelationName): Table | null {
    const held = this.#held.get(relationKey(name));
    if (held === undefined) return null;
    return held.isStale ? held.relation.staleTable : held.relation.table;
  }

  table(relation: RangeVar): Table {
    const table = this.find(relation);
    if (table !== null) return table;
    const kind = this.#held.get(relationKey(nameOf(relation)))?.relation.definition.kind;
    if (kind === "sequence") throw new UnsupportedError("changing a sequence as a table");
    throw kind === "index" ? new SqlError("42809", `"${relation.relname}" is an index`) : missingRelation(relation);
  }

  /**
   * Writes a relation's definition, or deletes it if `definition` is null. The caller must have locked the definition's
   * key.
   */
  define(name: RelationName, definition: Definition | null): void {
    const key = relationKey(name);
    if (definition === null) {
      this.#transaction.delete(key);
      this.#held.delete(key);
      return;
    }
    const stored = encodeDefinition(definition);
    this.#transaction.put(key, stored);
    this.#hold(key, this.#held.get(key)?.mode ?? TABLE_LOCKS.exclusive, stored, true);
  }

  /**
   * Clears the record of held locks. Called after a rollback to a savepoint, which may have released locks and undone
   * definitions.
   */
  forget(): void {
    this.#held.clear();
  }

  #holds(key: Bytes, mode: LockMode): boolean {
    const held = this.#held.get(key);
    return held !== undefined && STRENGTHS.indexOf(held.mode) >= STRENGTHS.indexOf(mode);
  }

  #hold(key: Bytes, mode: LockMode, stored: Bytes, isNew: boolean): void {
    // A definition newer than the transaction's snapshot marks the table as stale. Read committed is exempt, because
    // its next statement takes a newer snapshot.
    if (isNew && this.#transaction.isolation !== "read-committed") (this.#stale ??= new Set()).add(key);
    this.#held.set(key, { mode, relation: this.database.relationOf(key, stored), isStale: !!this.#stale?.has(key) });
  }
}
