/** Dispatches DDL statements, which change the catalogue. They are transactional, and take their own table locks. */
import type { Node } from "libpg-query";
import type { Execution } from "../execution.ts";
import type { Catalog } from "../expressions/scope.ts";
import { alterTable } from "./alter.ts";
import { setComment } from "./comments.ts";
import { createSchema, createTable } from "./create.ts";
import { drop, truncate } from "./drop.ts";
import { Editor } from "./editor.ts";
import { alterEnum, createEnum, dropEnums } from "./enums.ts";
import { createIndex } from "./indexes.ts";
import { newOwnerOf, ownObject, ownRelation, vacuum } from "./maintenance.ts";
import { rename, renamedKindOf } from "./rename.ts";
import { alterSequence, createSequence } from "./sequences.ts";

type Command = readonly [tag: string, run: (editor: Editor) => Promise<void>];

function commandOf(node: Node): Command | null {
  if ("CreateStmt" in node) return ["CREATE TABLE", (editor) => createTable(node.CreateStmt, editor)];
  if ("CreateSchemaStmt" in node) return ["CREATE SCHEMA", (editor) => createSchema(node.CreateSchemaStmt, editor)];
  if ("IndexStmt" in node) return ["CREATE INDEX", (editor) => createIndex(node.IndexStmt, editor)];
  if ("TruncateStmt" in node) return ["TRUNCATE TABLE", (editor) => truncate(node.TruncateStmt, editor)];
  if ("CreateEnumStmt" in node) return ["CREATE TYPE", (editor) => createEnum(node.CreateEnumStmt, editor)];
  if ("AlterEnumStmt" in node) return ["ALTER TYPE", (editor) => alterEnum(node.AlterEnumStmt, editor)];
  if ("CreateSeqStmt" in node) return ["CREATE SEQUENCE", (editor) => createSequence(node.CreateSeqStmt, editor)];
  if ("AlterSeqStmt" in node) return ["ALTER SEQUENCE", (editor) => alterSequence(node.AlterSeqStmt, editor)];
  if ("CommentStmt" in node) return ["COMMENT", (editor) => setComment(node.CommentStmt, editor)];
  if ("VacuumStmt" in node)
    return [node.VacuumStmt.is_vacuumcmd ? "VACUUM" : "ANALYZE", (editor) => vacuum(node.VacuumStmt, editor)];
  if ("RenameStmt" in node) {
    const kind = renamedKindOf(node.RenameStmt);
    return kind === null ? null : [`ALTER ${kind}`, (editor) => rename(node.RenameStmt, editor)];
  }
  if ("AlterOwnerStmt" in node) {
    const kind = node.AlterOwnerStmt.objectType!.slice("OBJECT_".length);
    return kind === "TYPE" || kind === "SCHEMA"
      ? [`ALTER ${kind}`, (editor) => ownObject(node.AlterOwnerStmt, editor)]
      : null;
  }
  if ("AlterTableStmt" in node) {
    const kind = node.AlterTableStmt.objtype!.slice("OBJECT_".length);
    if (newOwnerOf(node.AlterTableStmt) !== null && (kind === "TABLE" || kind === "SEQUENCE"))
      return [`ALTER ${kind}`, (editor) => ownRelation(node.AlterTableStmt, editor)];
    return kind === "TABLE" ? ["ALTER TABLE", (editor) => alterTable(node.AlterTableStmt, editor)] : null;
  }
  if (!("DropStmt" in node)) return null;
  const kind = node.DropStmt.removeType!.slice("OBJECT_".length);
  if (kind === "TYPE") return ["DROP TYPE", (editor) => dropEnums(node.DropStmt, editor)];
  return ["TABLE", "INDEX", "SEQUENCE"].includes(kind)
    ? [`DROP ${kind}`, (editor) => drop(node.DropStmt, editor)]
    : null;
}

/** Returns the command tag of a DDL statement, or null for a statement that `runDdl` does not handle. */
export function ddlTagOf(statement: Node): string | null {
  return commandOf(statement)?.[0] ?? null;
}

export async function runDdl(statement: Node, execution: Execution, catalog: Catalog): Promise<void> {
  const { databaseName } = execution.tables;
  // Before a CREATE or a DATABASE statement, check the session's database name, or give that name to an unnamed store.
  // Other statements do the same when they lock a relation.
  if (databaseName !== null && /^CREATE|DATABASE$/.test(ddlTagOf(statement)!)) await databaseName.claim();
  const editor = new Editor(execution, catalog);
  await editor.lockEnums("DropStmt" in statement || "CommentStmt" in statement ? [] : statement);
  await commandOf(statement)![1](editor);
}
