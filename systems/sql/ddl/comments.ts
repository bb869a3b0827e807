/** Implements COMMENT ON. A comment is stored in the definition of the object that it describes. */
import type { CommentStmt } from "libpg-query";
import { hasConstraint } from "../catalog/definition.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { requireSequence, storeSequence } from "../catalog/sequences.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { lockTableOfIndex } from "./drop.ts";
import type { Editor } from "./editor.ts";
import { requireEnum } from "./enums.ts";
import { columnAt, nameOfParts, partsOf } from "./names.ts";

export async function setComment(node: CommentStmt, editor: Editor): Promise<void> {
  const { execution } = editor;
  const kind = node.objtype!.slice("OBJECT_".length);
  const comment = node.comment || undefined;
  const parts = partsOf(node.object!);
  const name = parts.at(-1)!;
  const commented = <Part extends { readonly name: string }>(all: readonly Part[]): Part[] =>
    all.map((part) => (part.name === name ? { ...part, comment } : part));
  if (kind === "TYPE") {
    const type = await requireEnum(editor, parts);
    execution.tables.define(type, { ...type, comment });
  } else if (kind === "SEQUENCE") {
    const found = await requireSequence(execution, nameOfParts(parts), TABLE_LOCKS.freeze);
    storeSequence(execution, found, { ...found.sequence, comment });
  } else if (kind === "INDEX") {
    const table = await lockTableOfIndex(editor, nameOfParts(parts));
    if (table === null) throw new SqlError("42P01", `relation "${parts.join(".")}" does not exist`);
    editor.change(table, ({ indexes }) => ({ indexes: commented(indexes) }));
  } else if (kind === "TABLE") {
    editor.change(await editor.requireNamed(parts, TABLE_LOCKS.freeze), () => ({ comment }));
  } else if (kind === "COLUMN") {
    if (parts.length === 1) throw new SqlError("42601", "column name must be qualified");
    const table = await editor.requireNamed(parts.slice(0, -1), TABLE_LOCKS.freeze);
    editor.changeColumn(table, columnAt(table, name), { comment });
  } else if (kind === "TABCONSTRAINT") {
    const table = await editor.requireNamed(parts.slice(0, -1), TABLE_LOCKS.freeze);
    if (!hasConstraint(table, name))
      throw new SqlError("42704", `constraint "${name}" for table "${table.name}" does not exist`);
    editor.change(table, ({ checks, foreignKeys, indexes }) => ({
      checks: commented(checks),
      foreignKeys: commented(foreignKeys),
      indexes: indexes.map((one) =>
        one.name === name && one.constraint ? { ...one, constraintComment: comment } : one,
      ),
    }));
  } else throw new UnsupportedError(`COMMENT ON ${kind}`);
}
