/** The relations that a transaction has locked. A table lock is a lock on the key of the table's definition. */
import type { Node, RangeVar } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import type { LockingTransaction, LockMode, Waiting } from "../../transactions/index.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { relationKey } from "../storage/keys.ts";
import type { SqlType } from "../types/index.ts";
import type { Database, Relation } from "./database.ts";
import { type Definition, encodeDefinition, type RelationName } from "./definition.ts";
import { enumIn, type Table } from "./table.ts";

/**
 * They conflict like Postgres's ACCESS SHARE, ROW EXCLUSIVE, SHARE ROW EXCLUSIVE and ACCESS EXCLUSIVE. `freeze` keeps
 * out writers, but not readers.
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

/** The locks that a statement on these relations needs. The tables that it writes come first. */
export function usesOf(statement: Node, relations: readonly RangeVar[]): TableUse[] {
  const written = targetsOf(statement);
  return [
    ...written.map((relation) => ({ relation, mode: TABLE_LOCKS.write })),
    ...relations.filter((one) => !written.includes(one)).map((relation) => ({ relation, mode: TABLE_LOCKS.read })),
  ];
}

/** Postgres allows writes only at the top level and in its WITH clause. */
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
  readonly #transaction: LockingTransaction;
  readonly #held = new Map<Bytes, Held>();
  /** Tables whose definition is newer than the transaction's snapshot. It outlasts `forget`. */
  #stale: Set<Bytes> | null = null;
  /** The enumerations that the latest statement has read without a lock. */
  #unlocked: Map<Bytes, SqlType | null> | null = null;

  constructor(database: Database, transaction: LockingTransaction) {
    this.database = database;
    this.#transaction = transaction;
  }

  hasOpened(uses: readonly TableUse[]): boolean {
    return uses.every(({ relation, mode }) => this.#holds(relationKey(nameOf(relation)), mode));
  }

  async open(uses: readonly TableUse[], waiting: Waiting): Promise<void> {
    for (const { relation, mode } of uses) await this.lock(nameOf(relation), mode, waiting);
  }

  /** Null, and no lock, if there is no such relation. It does not wait for one that is being created. */
  async lock(name: RelationName, mode: LockMode, waiting: Waiting): Promise<Definition | null> {
    const key = relationKey(name);
    if (!this.#holds(key, mode)) {
      const transaction = this.#transaction;
      let [locked] = await transaction.lock([key], mode, { signal: waiting.signal, wait: "skip" });
      if (!locked && (await this.peek(name, waiting.signal)) !== null) {
        // Postgres has taken the transaction's snapshot before it waits for a table.
        if (transaction.isolation !== "read-committed") transaction.statement();
        [locked] = await transaction.lock([key], mode, waiting);
      }
      if (!locked || locked.value === null) {
        locked?.release();
        return null;
      }
      this.#hold(key, mode, locked.value, locked.isChanged);
    }
    return this.#held.get(key)!.relation.definition;
  }

  /** The newest definition, without a lock. */
  async peek(name: RelationName, signal?: Waiting["signal"]): Promise<Definition | null> {
    const key = relationKey(name);
    const stored = await this.#transaction.latest(signal).get(key);
    return stored === null ? null : this.database.relationOf(key, stored).definition;
  }

  /**
   * Reads the newest versions of a query's enumerations, after its tables are open. It takes no lock: an enumeration
   * cannot change while a table that uses it is open.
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

  /** Null unless it is locked, used by an open table, or has been read for this statement. */
  enumeration(name: RelationName): SqlType | null {
    const key = relationKey(name);
    let type = this.#held.get(key)?.relation.type ?? null;
    for (const { relation } of this.#held.values()) type ??= relation.table && enumIn(relation.table, name);
    return type ?? this.#unlocked?.get(key) ?? null;
  }

  /** The entry of a sequence that is locked itself, or owned by an open table. */
  entryOfSequence({ schema, name }: RelationName): Definition | null {
    for (const { relation } of this.#held.values()) {
      const { table } = relation;
      if (table?.schema === schema && table.columns.some(({ sequence }) => sequence?.name === name))
        return { kind: "sequence", table: table.name };
    }
    const definition = this.#held.get(relationKey({ schema, name }))?.relation.definition;
    return definition?.kind === "sequence" ? definition : null;
  }

  /** Null unless it is an open table. */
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

  /** Writes or removes a definition. The caller has locked its key. */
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

  /** After a rollback to a savepoint, which may have released locks and undone definitions. */
  forget(): void {
    this.#held.clear();
  }

  #holds(key: Bytes, mode: LockMode): boolean {
    const held = this.#held.get(key);
    return held !== undefined && STRENGTHS.indexOf(held.mode) >= STRENGTHS.indexOf(mode);
  }

  #hold(key: Bytes, mode: LockMode, stored: Bytes, isNew: boolean): void {
    // Under read committed, the next statement's snapshot is newer than the definition.
    if (isNew && this.#transaction.isolation !== "read-committed") (this.#stale ??= new Set()).add(key);
    this.#held.set(key, { mode, relation: this.database.relationOf(key, stored), isStale: !!this.#stale?.has(key) });
  }
}
