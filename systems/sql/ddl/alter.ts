/** Implements ALTER TABLE. */
import type { AlterTableCmd, AlterTableStmt, ColumnDef, Constraint } from "libpg-query";
import { hasConstraint, isSerial } from "../catalog/definition.ts";
import { nameOf, TABLE_LOCKS } from "../catalog/open-tables.ts";
import { positionOf, type Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { refuseOtherFields } from "../syntax.ts";
import { addColumn, fillColumn, readColumn } from "./columns.ts";
import { addConstraints, setNotNull } from "./constraints.ts";
import { dropColumn, dropForeignKey, dropIndex } from "./drop.ts";
import type { Editor } from "./editor.ts";
import { columnAt, columnsIn } from "./names.ts";
import { changeTypes } from "./retype.ts";
import { addOwnSequence, readIdentity, setDefault } from "./sequences.ts";

/**
 * Applies one subcommand of ALTER TABLE. It appends new constraints to `constraints`, and they are created after all
 * subcommands.
 */
type Action = (editor: Editor, table: Table, command: AlterTableCmd, constraints: Constraint[]) => Promise<void> | void;

/**
 * The subcommands of ALTER TABLE, in the order in which Postgres applies them, regardless of their order in the
 * statement.
 */
const ACTIONS: ReadonlyMap<string, Action | null> = new Map<string, Action | null>([
  ["AT_DropConstraint", dropConstraint],
  ["AT_DropNotNull", dropNotNull],
  ["drop default", changeDefault],
  ["AT_DropColumn", dropNamedColumn],
  // No action of its own: `changeTypes` applies all type changes of a statement together.
  ["AT_AlterColumnType", null],
  ["AT_AddColumn", addNewColumn],
  [
    "AT_SetNotNull",
    (editor, table, { name }) => setNotNull(editor, table, table.columns[columnAt(table, name!)]!.name),
  ],
  ["AT_ColumnDefault", changeDefault],
  ["AT_AddIdentity", addIdentity],
  ["AT_AddConstraint", (_editor, _table, command, constraints) => void constraints.push(constraintOf(command)!)],
]);

export async function alterTable(node: AlterTableStmt, editor: Editor): Promise<void> {
  refuseOtherFields("ALTER TABLE", node, ["relation", "cmds", "objtype", "missing_ok"]);
  const commands = node.cmds!.map((command) => (command as { AlterTableCmd: AlterTableCmd }).AlterTableCmd);
  for (const command of commands) {
    const words = command.subtype!.slice("AT_".length).replace(/\B[A-Z]/g, " $&");
    if (!ACTIONS.has(command.subtype!)) throw new UnsupportedError(`ALTER TABLE … ${words.toUpperCase()}`);
    refuseOtherFields("ALTER TABLE", command, ["subtype", "name", "def", "behavior", "missing_ok"]);
  }
  const read = columnsIn(commands.filter(({ subtype }) => subtype === "AT_AlterColumnType"));
  if (commands.some(({ subtype, name }) => subtype === "AT_DropColumn" && read.includes(name!)))
    throw new UnsupportedError("USING with a column that the same statement drops");
  const allowsReaders = commands.every((command) => constraintOf(command)?.contype === "CONSTR_FOREIGN");
  const mode = allowsReaders ? TABLE_LOCKS.freeze : TABLE_LOCKS.exclusive;
  const name = nameOf(node.relation!);
  if (node.missing_ok && (await editor.lock(name, mode)) === null) {
    return editor.execution.notice("00000", `relation "${name.name}" does not exist, skipping`);
  }
  await editor.require(node.relation!, mode);
  const constraints: Constraint[] = [];
  for (const [subtype, action] of ACTIONS) {
    const own = commands.filter((command) => stepOf(command) === subtype);
    if (action !== null) for (const command of own) await action(editor, editor.table(name), command, constraints);
    else if (own.length > 0) await changeTypes(editor, editor.table(name), own);
  }
  await addConstraints(editor, name, constraints, false);
}

function stepOf({ subtype, def }: AlterTableCmd): string {
  return subtype === "AT_ColumnDefault" && def === undefined ? "drop default" : subtype!;
}

function constraintOf({ subtype, def }: AlterTableCmd): Constraint | null {
  return subtype === "AT_AddConstraint" ? (def as { Constraint: Constraint }).Constraint : null;
}

async function addNewColumn(
  editor: Editor,
  table: Table,
  command: AlterTableCmd,
  constraints: Constraint[],
): Promise<void> {
  const node = (command.def as { ColumnDef: ColumnDef }).ColumnDef;
  if (positionOf(table, node.colname!) >= 0) {
    const message = `column "${node.colname}" of relation "${table.name}" already exists`;
    if (!command.missing_ok) throw new SqlError("42701", message);
    return editor.execution.notice("42701", `${message}, skipping`);
  }
  const column = readColumn(editor, node, table.name);
  await fillColumn(editor, await addColumn(editor, table, column), column.name);
  constraints.push(...column.constraints);
}

async function dropNamedColumn(
  editor: Editor,
  table: Table,
  { name = "", behavior, missing_ok }: AlterTableCmd,
): Promise<void> {
  if (!missing_ok || positionOf(table, name) >= 0) return dropColumn(editor, table, name, behavior === "DROP_CASCADE");
  editor.execution.notice("00000", `column "${name}" of relation "${table.name}" does not exist, skipping`);
}

async function dropConstraint(
  editor: Editor,
  table: Table,
  { name = "", behavior, missing_ok }: AlterTableCmd,
): Promise<void> {
  if (!hasConstraint(table, name)) {
    const message = `constraint "${name}" of relation "${table.name}" does not exist`;
    if (!missing_ok) throw new SqlError("42704", message);
    return editor.execution.notice("00000", `${message}, skipping`);
  }
  const index = table.indexes.find((one) => one.name === name && one.constraint !== null);
  const key = table.foreignKeys.find((one) => one.name === name);
  if (index)
    await dropIndex(editor, table, index, `constraint ${name} on table ${table.name}`, behavior === "DROP_CASCADE");
  else if (key) await dropForeignKey(editor, key);
  else editor.change(table, ({ checks }) => ({ checks: checks.filter((check) => check.name !== name) }));
}

function ordinaryColumnAt(table: Table, name: string): number {
  const position = columnAt(table, name);
  if (table.columns[position]!.identity === null) return position;
  throw new SqlError("42601", `column "${name}" of relation "${table.name}" is an identity column`);
}

function dropNotNull(editor: Editor, table: Table, { name = "" }: AlterTableCmd): void {
  const position = ordinaryColumnAt(table, name);
  if (table.indexes.some(({ constraint, keys }) => constraint === "primary key" && keys.includes(name))) {
    throw new SqlError("42P16", `column "${name}" is in a primary key`);
  }
  editor.changeColumn(table, position, { isNotNull: false });
}

function changeDefault(editor: Editor, table: Table, { name = "", def }: AlterTableCmd): Promise<void> {
  return setDefault(editor, table, ordinaryColumnAt(table, name), def ?? null);
}

async function addIdentity(editor: Editor, table: Table, { name = "", def }: AlterTableCmd): Promise<void> {
  const { generated_when, options = [] } = (def as { Constraint: Constraint }).Constraint;
  const position = columnAt(table, name);
  const column = table.columns[position]!;
  const wanted = readIdentity(column.type, options);
  const problem =
    (!column.isNotNull && "must be declared NOT NULL before identity can be added") ||
    (column.identity !== null && "is already an identity column") ||
    ((column.default !== null || isSerial(column)) && "already has a default value");
  if (problem) throw new SqlError("55000", `column "${name}" of relation "${table.name}" ${problem}`);
  if (column.sequence !== null) throw new UnsupportedError("a column that owns several sequences");
  const sequence = await addOwnSequence(editor, table, name, wanted);
  editor.changeColumn(table, position, { sequence, identity: generated_when === "a" ? "always" : "by default" });
}
