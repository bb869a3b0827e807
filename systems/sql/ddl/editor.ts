/** What all DDL statements do: lock tables, reserve names, store definitions, and read or erase the newest rows. */
import type { RangeVar } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import type { LockMode } from "../../transactions/index.ts";
import type { ColumnDefinition, Definition, RelationName, TableDefinition } from "../catalog/definition.ts";
import { missingRelation, nameOf } from "../catalog/open-tables.ts";
import type { Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import type { Execution } from "../execution.ts";
import type { Catalog, Scope } from "../expressions/scope.ts";
import { rootScope } from "../query/root-scope.ts";
import { type BoundTable, bindTable } from "../storage/bound-table.ts";
import { relationKey, schemaKey } from "../storage/keys.ts";
import type { StoredRow } from "../storage/rows.ts";
import { scanTable } from "../storage/scan.ts";

/** What Postgres reports when another transaction has just created an object of the same name. */
export function lostRace(constraint: string): SqlError {
  return new SqlError("23505", `duplicate key value violates unique constraint "${constraint}"`, { constraint });
}

export class Editor {
  readonly execution: Execution;
  readonly #catalog: Catalog;

  constructor(execution: Execution, catalog: Catalog) {
    this.execution = execution;
    this.#catalog = catalog;
  }

  /** For expressions that have no parameters. */
  scope(): Scope {
    return rootScope(this.#catalog);
  }

  bind(table: Table): BoundTable {
    return bindTable(table, this.scope());
  }

  async hasSchema(schema: string): Promise<boolean> {
    return schema === "public" || (await this.execution.transaction.latest().get(schemaKey(schema))) !== null;
  }

  async requireSchema(schema: string): Promise<void> {
    if (!(await this.hasSchema(schema))) throw new SqlError("3F000", `schema "${schema}" does not exist`);
  }

  /** Null if there is no such relation. */
  async lock(name: RelationName, mode: LockMode): Promise<Table | null> {
    const definition = await this.execution.tables.lock(name, mode, this.execution.waiting);
    if (definition === null) return null;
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

  /** The present state of a locked table. */
  table(name: RelationName): Table {
    return this.execution.tables.named(name)!;
  }

  change(name: RelationName, changes: (definition: TableDefinition) => Partial<TableDefinition>): Table {
    const { definition } = this.table(name);
    this.execution.tables.define(name, { ...definition, ...changes(definition) });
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

  /** Whether IF NOT EXISTS applies. */
  async skips(name: RelationName): Promise<boolean> {
    if (!(await this.exists(name))) return false;
    this.execution.notice("42P07", `relation "${name.name}" already exists, skipping`);
    return true;
  }

  /** Waits for another transaction that is creating the same name. */
  async create(name: RelationName, definition: Definition): Promise<void> {
    const { transaction, tables, waiting } = this.execution;
    if (await this.exists(name)) throw new SqlError("42P07", `relation "${name.name}" already exists`);
    const [locked] = await transaction.lock([relationKey(name)], "update", waiting);
    const catalogIndex = definition.kind === "table" ? "pg_type_typname_nsp_index" : "pg_class_relname_nsp_index";
    if (locked!.value !== null) throw lostRace(catalogIndex);
    tables.define(name, definition);
  }

  newId(): Promise<number> {
    return this.execution.tables.database.newId();
  }

  /** All committed rows and the transaction's own, whatever its snapshot. The table's lock keeps out other writers. */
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
