/** What all DDL statements do: lock tables, reserve names, store definitions, and read or erase the newest rows. */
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

/** What Postgres reports when another transaction has just created an object of the same name. */
export function lostRace(constraint: string): SqlError {
  return new SqlError("23505", `duplicate key value violates unique constraint "${constraint}"`, { constraint });
}

/** Postgres has one catalogue for relations and one for types. Tables are in both. */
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

  /** For expressions that have no parameters. */
  scope(): Scope {
    return rootScope(this.#catalog);
  }

  bind(table: Table): BoundTable {
    return bindTable(table, this.scope());
  }

  /** Keeps the enumerations that a statement names from changing, so that its table can take copies of them. */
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

  /** Null if there is no such relation. */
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

  /** Locks all tables that use an enumeration or a sequence. The caller's lock on that keeps out new users. */
  async lockUsers(isUser: (table: Table) => boolean): Promise<Table[]> {
    const { execution } = this;
    for (; ; await execution.checkpoint()) {
      const found = (await listTables({ ...execution, reader: execution.transaction.latest() })).filter(isUser);
      for (const table of found) await execution.tables.lock(table, TABLE_LOCKS.exclusive, execution.waiting);
      // One may have been renamed during the wait.
      if (found.every((table) => execution.tables.named(table)?.id === table.id))
        return found.map((table) => this.table(table)).filter(isUser);
    }
  }

  /** The present state of a locked table. */
  table(name: RelationName): Table {
    return this.execution.tables.named(name)!;
  }

  /** `enums` are enumerations that the table's columns may use from now on. It keeps the copies that it needs. */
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

  /** Whether IF NOT EXISTS applies. */
  async skips(name: RelationName): Promise<boolean> {
    if (((await this.execution.tables.peek(name))?.kind ?? "enum") === "enum") return false;
    this.execution.notice("42P07", `relation "${name.name}" already exists, skipping`);
    return true;
  }

  /** Waits for another transaction that is creating the same name. */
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
