/** Implements CREATE TABLE and CREATE SCHEMA. */
import type { Constraint, CreateSchemaStmt, CreateStmt, Node } from "libpg-query";
import { isSystemName, nameOf } from "../catalog/open-tables.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { schemaKey } from "../storage/keys.ts";
import { optionsOf, refuseOtherFields, textOfOption } from "../syntax.ts";
import { addColumn, type NewColumn, readColumn } from "./columns.ts";
import { addConstraints } from "./constraints.ts";
import { type Editor, concurrentCreation } from "./editor.ts";

export async function createTable(node: CreateStmt, editor: Editor): Promise<void> {
  refuseOtherFields("CREATE TABLE", node, ["relation", "tableElts", "oncommit", "if_not_exists", "options"], {
    inhRelations: "table inheritance and partitions",
    partspec: "partitioned tables",
  });
  checkStorage(node.options ?? []);
  if (node.relation!.relpersistence !== "p" || node.oncommit !== "ONCOMMIT_NOOP") {
    throw new UnsupportedError("temporary and unlogged tables");
  }
  const name = nameOf(node.relation!);
  if (isSystemName(name)) throw new UnsupportedError("tables in system schemas, or with names that start with pg_");
  await editor.requireSchema(name.schema);
  if (node.if_not_exists && (await editor.skipIfExists(name))) return;
  const columns: NewColumn[] = [];
  const constraints: Constraint[] = [];
  for (const element of node.tableElts ?? []) {
    if ("Constraint" in element) constraints.push(element.Constraint);
    else if (!("ColumnDef" in element)) throw new UnsupportedError("CREATE TABLE … LIKE");
    else {
      const column = readColumn(editor, element.ColumnDef, name.name);
      if (columns.some((other) => other.name === column.name)) {
        throw new SqlError("42701", `column "${column.name}" specified more than once`);
      }
      columns.push(column);
      constraints.push(...column.constraints);
    }
  }
  const empty = { attributes: 0, columns: [], indexes: [], checks: [], foreignKeys: [], referencedBy: [] };
  await editor.create(name, { kind: "table", ...name, id: await editor.newId(), ...empty });
  for (const column of columns) await addColumn(editor, name, column);
  await addConstraints(editor, name, constraints, true);
}

/**
 * Validates a table's storage parameters. Only `fillfactor` is accepted, and it has no effect because the store has no
 * pages.
 */
function checkStorage(nodes: readonly Node[]): void {
  for (const [name, value] of optionsOf("storage parameter", nodes, "fillfactor")) {
    const text = textOfOption(value);
    if (!/^([1-9]\d|100)$/.test(text)) throw new SqlError("22023", `value ${text} out of bounds for option "${name}"`);
  }
}

export async function createSchema(node: CreateSchemaStmt, editor: Editor): Promise<void> {
  refuseOtherFields("CREATE SCHEMA", node, ["schemaname", "if_not_exists"], { authrole: "AUTHORIZATION" });
  const { transaction, waiting } = editor.execution;
  const schema = node.schemaname!;
  if (schema.startsWith("pg_")) throw new SqlError("42939", `unacceptable schema name "${schema}"`);
  if (schema === "information_schema" || (await editor.hasSchema(schema))) {
    if (!node.if_not_exists) throw new SqlError("42P06", `schema "${schema}" already exists`);
    return editor.execution.notice("42P06", `schema "${schema}" already exists, skipping`);
  }
  const [locked] = await transaction.lock([schemaKey(schema)], "update", waiting);
  if (locked!.value !== null) throw concurrentCreation("pg_namespace_nspname_index");
  transaction.put(schemaKey(schema), "");
}
