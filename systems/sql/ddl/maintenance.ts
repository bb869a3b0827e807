/**
 * VACUUM, ANALYZE and OWNER TO, which have no effect in this database. They only validate their arguments, and are
 * accepted so that dumps and tools can send them.
 */
import type { AlterOwnerStmt, AlterTableStmt, RoleSpec, VacuumRelation, VacuumStmt } from "libpg-query";
import { missingRelation, nameOf, TABLE_LOCKS } from "../catalog/open-tables.ts";
import { UnsupportedError } from "../errors.ts";
import { namesOf, optionsOf } from "../syntax.ts";
import type { Editor } from "./editor.ts";
import { requireEnum } from "./enums.ts";
import { columnAt, partsOf } from "./names.ts";

/**
 * Validates the arguments of VACUUM or ANALYZE, and does nothing else: the store removes old versions by itself, and
 * the planner uses no statistics.
 */
export async function vacuum(node: VacuumStmt, editor: Editor): Promise<void> {
  optionsOf("option", node.options ?? [], node.is_vacuumcmd ? "analyze freeze" : "");
  for (const one of node.rels ?? []) {
    const { relation, va_cols } = (one as { VacuumRelation: VacuumRelation }).VacuumRelation;
    const table = await editor.require(relation!, TABLE_LOCKS.read);
    for (const name of namesOf(va_cols)) columnAt(table, name);
  }
}

/** Throws unless the role is the session's user. This database has no roles, so the session's user owns everything. */
function requireOwnRole({ execution }: Editor, { roletype, rolename }: RoleSpec): void {
  if (roletype === "ROLESPEC_PUBLIC" || (rolename ?? execution.environment.user) !== execution.environment.user)
    throw new UnsupportedError("OWNER TO another user");
}

/** Returns the new owner if the statement's only subcommand is OWNER TO, and null otherwise. */
export function newOwnerOf({ cmds: [command, other] = [] }: AlterTableStmt): RoleSpec | null {
  return (other === undefined && command && "AlterTableCmd" in command && command.AlterTableCmd.newowner) || null;
}

export async function ownRelation(node: AlterTableStmt, editor: Editor): Promise<void> {
  if (!(await editor.exists(nameOf(node.relation!))) && !node.missing_ok) throw missingRelation(node.relation!);
  requireOwnRole(editor, newOwnerOf(node)!);
}

export async function ownObject({ objectType, object, newowner }: AlterOwnerStmt, editor: Editor): Promise<void> {
  requireOwnRole(editor, newowner!);
  if (objectType === "OBJECT_TYPE") await requireEnum(editor, partsOf(object!));
  else await editor.requireSchema(partsOf(object!)[0]!);
}
