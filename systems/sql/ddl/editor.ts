/**
 * The operations that DDL statements share: locking tables, reserving names, storing definitions, and reading or
 * erasing the latest rows.
 */
import type { RangeVar } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import type { LockMode } from "../../transactions/index.ts";
import type {
  ColumnDefinition,
  Definition,
  EnumDefinition,
  RelationName,
  TableDefinition,
} from "../catalog/definition.ts";
import { listTables } from "../catalog/listing.ts";
import { isSystemName, missingRelation, nameOf, TABLE_LOCKS } from "../catalog/open-tables.ts";
import type { Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import type { Catalog, Scope } from "../expressions/scope.ts";
import { rootScope } from "../query/root-scope.ts";
import { type BoundTable, bindTable } from "../storage/bound-table.ts";
import { relationKey, schemaKey } from "../storage/keys.ts";
import type { StoredRow } from "../storage/rows.ts";
import { scanTable } from "../storage/scan.ts";
import { nodesOf } from "../syntax.ts";
import { enumNameOf, type SqlType } from "../types/index.ts";
import { nameOfParts } from "./names.ts";

/**
 * Returns the error that Postgres reports when a concurrent transaction has just created an object of the same name: a
 * unique violation of the catalogue index `constraint`.
 */
export function concurrentCreation(constraint: string): SqlError {
  return new SqlError("23505", `duplicate key value violates unique constraint "${constraint}"`, { constraint });
}

/**
 * Returns the error for creating an object of the kind `wanted` under a name that an object of the kind `holder` has.
 * Postgres has separate namespaces for relations and types, and a table is in both.
 */
function nameTaken(name: string, holder: Definition["kind"], wanted: Definition["kind"]): SqlError {
  if (holder !== "enum" && wanted !== "enum") return new SqlError("42P07", `relation "${name}" already exists`);
  if (holder === "sequence" || holder === "index" || wanted === "index")
    return new UnsupportedError("a type with the name of an index or a sequence");
  return new SqlError("42710", `type "${name}" already exists`);
}

export class Editor {
  readonly execution: Execution;
  readonly #catalog: Catalog;

  constructor(execution: Execution, catalog: Catalog) {
    this.execution = execution;
    this.#catalog = catalog;
  }

  /** Returns a new scope for binding expressions that have no query parameters, such as defaults and checks. */
  scope(): Scope {
    return rootScope(this.#catalog);
  }

  bind(table: Table): BoundTable {
    return bindTable(table, this.scope());
  }

  /**
   * Takes a read lock on each enum type that `statement` names, so that the type cannot change while it is copied into
   * a table's definition.
   */
  async lockEnums(statement: object): Promise<void> {
    const { tables, waiting } = this.execution;
    await tables.readEnums([]);
    for (const name of nodesOf(statement).map(enumNameOf))
      if (name !== null) await tables.lock(name, TABLE_LOCKS.read, waiting);
  }

  readonly findEnum = (name: RelationName): SqlType | null => this.#catalog.type(name);

  async hasSchema(schema: string): Promise<boolean> {
    return schema === "public" || (await this.execution.transaction.latest().get(schemaKey(schema))) !== null;
  }

  async requireSchema(schema: string): Promise<void> {
    if (!(await this.hasSchema(schema))) throw new SqlError("3F000", `schema "${schema}" does not exist`);
  }

  /**
   * Locks and returns the table `name`. Returns null if there is no such relation, and throws if it is an index or a
   * sequence.
   */
  async lock(name: RelationName, mode: LockMode): Promise<Table | null> {
    const definition = await this.execution.tables.lock(name, mode, this.execution.waiting);
    if (definition === null || definition.kind === "enum") return null;
    if (definition.kind !== "table") throw new SqlError("42809", `"${name.name}" is not a table`);
    return this.table(name);
  }

  async require(relation: RangeVar, mode: LockMode): Promise<Table> {
    const table = await this.lock(nameOf(relation), mode);
    if (table !== null) return table;
    const error = missingRelation(relation);
    if (error.code === "42P01") await this.requireSchema(nameOf(relation).schema);
    throw error;
  }

  requireNamed(parts: readonly string[], mode: LockMode): Promise<Table> {
    const relname = nameOfParts(parts).name;
    return this.require(parts.length === 1 ? { relname } : { schemaname: parts[0]!, relname }, mode);
  }

  /**
   * Exclusively locks and returns all tables that satisfy `isUser`, that is, the tables that use some enum or sequence.
   * The caller's lock on that enum or sequence prevents more tables from starting to use it.
   */
  async lockDependentTables(isUser: (table: Table) => boolean): Promise<Table[]> {
    const { execution } = this;
    for (; ; await execution.checkpoint()) {
      const found = (await listTables({ ...execution, reader: execution.transaction.latest() })).filter(isUser);
      for (const table of found) await execution.tables.lock(table, TABLE_LOCKS.exclusive, execution.waiting);
      // List the tables again if any was renamed while this transaction waited for the locks.
      if (found.every((table) => execution.tables.named(table)?.id === table.id))
        return found.map((table) => this.table(table)).filter(isUser);
    }
  }

  /** Returns a table that this transaction has locked, including the changes that it has made so far. */
  table(name: RelationName): Table {
    return this.execution.tables.named(name)!;
  }

  /**
   * Applies `changes` to a locked table's definition, and returns the new table. `enums` are further or updated enum
   * types that its columns may use. The definition keeps a copy of each enum that it uses.
   */
  change(
    name: RelationName,
    changes: (definition: TableDefinition) => Partial<TableDefinition>,
    enums: readonly EnumDefinition[] = [],
  ): Table {
    const { definition } = this.table(name);
    const changed = { ...definition, ...changes(definition) };
    const named = nodesOf([changed.columns, changed.indexes, changed.checks])
      .map(enumNameOf)
      .flatMap((one) => (one && this.findEnum(one)?.enumeration) ?? []);
    const isOfColumn = ({ id, arrayId }: EnumDefinition) =>
      changed.columns.some(({ typeOid }) => typeOid === id || typeOid === arrayId);
    const used = [...named, ...[...(changed.enums ?? []), ...enums].filter(isOfColumn)];
    const copies = [...new Map(used.map((one) => [one.id, { ...one, comment: undefined }])).values()];
    this.execution.tables.define(name, { ...changed, enums: copies.length === 0 ? undefined : copies });
    return this.table(name);
  }

  changeColumn(name: RelationName, position: number, changes: Partial<ColumnDefinition>): Table {
    return this.change(name, ({ columns }) => ({
      columns: columns.with(position, { ...columns[position]!, ...changes }),
    }));
  }

  async exists(name: RelationName): Promise<boolean> {
    return (await this.execution.tables.peek(name)) !== null;
  }

  /** Implements IF NOT EXISTS: if the relation `name` exists, sends a notice and returns true. */
  async skipIfExists(name: RelationName): Promise<boolean> {
    if (((await this.execution.tables.peek(name))?.kind ?? "enum") === "enum") return false;
    this.execution.notice("42P07", `relation "${name.name}" already exists, skipping`);
    return true;
  }

  /**
   * Stores a definition under a new name, and throws if the name is taken. If another transaction is creating the same
   * name, it first waits for that transaction.
   */
  async create(name: RelationName, definition: Definition): Promise<void> {
    const { transaction, tables, waiting } = this.execution;
    if (isSystemName({ ...name, name: "" })) throw new UnsupportedError("objects in system schemas");
    const other = await tables.peek(name);
    if (other !== null) throw nameTaken(name.name, other.kind, definition.kind);
    const [locked] = await transaction.lock([relationKey(name)], "update", waiting);
    const catalogIndex =
      definition.kind === "table" || definition.kind === "enum"
        ? "pg_type_typname_nsp_index"
        : "pg_class_relname_nsp_index";
    if (locked!.value !== null) throw concurrentCreation(catalogIndex);
    tables.define(name, definition);
  }

  newId(): Promise<number> {
    return this.execution.tables.database.newId();
  }

  /**
   * Yields all committed rows of a table and the transaction's own, regardless of the transaction's snapshot. The
   * caller's table lock excludes other writers.
   */
  async *rows(table: Table): AsyncIterable<StoredRow[]> {
    await this.execution.checkpoint();
    yield* scanTable(this.execution, table, null, this.execution.transaction.latest());
  }

  async erase(prefix: Bytes): Promise<void> {
    const { transaction } = this.execution;
    for await (const page of transaction.latest().pages({ prefix })) {
      for (const { key } of page) transaction.delete(key);
      await this.execution.checkpoint();
    }
  }
}
