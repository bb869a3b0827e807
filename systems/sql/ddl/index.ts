/** Statements that change the catalogue. They are transactional, and take their own table locks. */
import type { Node } from "libpg-query";
import type { Execution } from "../execution.ts";
import type { Catalog } from "../expressions/scope.ts";
import { alterTable } from "./alter.ts";
import { createSchema, createTable } from "./create.ts";
import { drop, truncate } from "./drop.ts";
import { Editor } from "./editor.ts";
import { createIndex } from "./indexes.ts";

type Command = readonly [tag: string, run: (editor: Editor) => Promise<void>];

function commandOf(node: Node): Command | null {
  if ("CreateStmt" in node) return ["CREATE TABLE", (editor) => createTable(node.CreateStmt, editor)];
  if ("CreateSchemaStmt" in node) return ["CREATE SCHEMA", (editor) => createSchema(node.CreateSchemaStmt, editor)];
  if ("IndexStmt" in node) return ["CREATE INDEX", (editor) => createIndex(node.IndexStmt, editor)];
  if ("TruncateStmt" in node) return ["TRUNCATE TABLE", (editor) => truncate(node.TruncateStmt, editor)];
  if ("AlterTableStmt" in node && node.AlterTableStmt.objtype === "OBJECT_TABLE") {
    return ["ALTER TABLE", (editor) => alterTable(node.AlterTableStmt, editor)];
  }
  if (!("DropStmt" in node)) return null;
  const kind = node.DropStmt.removeType!.slice("OBJECT_".length);
  return kind === "TABLE" || kind === "INDEX" ? [`DROP ${kind}`, (editor) => drop(node.DropStmt, editor)] : null;
}

/** The command tag, or null for a statement that `runDdl` does not handle. */
export function ddlTagOf(statement: Node): string | null {
  return commandOf(statement)?.[0] ?? null;
}

export function runDdl(statement: Node, execution: Execution, catalog: Catalog): Promise<void> {
  return commandOf(statement)![1](new Editor(execution, catalog));
}
