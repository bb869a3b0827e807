/** Parses column definitions, and adds columns to a table. */
import type { ColumnDef, Constraint, Node, TypeName } from "libpg-query";
import type { ColumnDefinition, EnumDefinition, RelationName } from "../catalog/definition.ts";
import { positionOf, type Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { frameOf } from "../expressions/expression.ts";
import { encodeRow, hasMoved, rowIdOf } from "../storage/rows.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { CATALOGUE_TYPES } from "../types/catalogue.ts";
import { type SqlType, TYPES, typeOfName } from "../types/index.ts";
import { bindDefault } from "../write/assignments.ts";
import { setNotNull } from "./constraints.ts";
import type { Editor } from "./editor.ts";
import { addOwnSequence, type NewSequence, readIdentity, setDefault } from "./sequences.ts";

export type NewColumn = Omit<ColumnDefinition, "attribute" | "sequence" | "missing"> & {
  /** The options of the sequence to create for a serial or identity column. Null for other columns. */
  readonly sequence: NewSequence | null;
  readonly enums: readonly EnumDefinition[];
  /** The column's PRIMARY KEY, UNIQUE, CHECK and REFERENCES clauses, converted to table constraints. */
  readonly constraints: readonly Constraint[];
};

const SERIALS: ReadonlyMap<string, SqlType> = new Map([
  ["smallserial", TYPES.int2],
  ["serial2", TYPES.int2],
  ["serial", TYPES.int4],
  ["serial4", TYPES.int4],
  ["bigserial", TYPES.int8],
  ["serial8", TYPES.int8],
]);
const SYSTEM_COLUMNS: readonly string[] = ["ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"];
/**
 * The kinds of column constraint that do not become table constraints. The last two, NOT DEFERRABLE and INITIALLY
 * IMMEDIATE, only state the default.
 */
const OWN_CONSTRAINTS = ["NULL", "NOTNULL", "DEFAULT", "IDENTITY", "ATTR_NOT_DEFERRABLE", "ATTR_IMMEDIATE"];
const COLUMNS_MAX = 1_600;

/**
 * Resolves a column's declared type. `enums` holds the definition of the enum that the type uses, and is otherwise
 * empty.
 */
export function readType(
  editor: Editor,
  column: string,
  node: TypeName,
): Pick<NewColumn, "modifier" | "enums"> & { type: SqlType } {
  const { type, modifier } = typeOfName(node, editor.findEnum);
  if (type === TYPES.unknown || type === TYPES.void)
    throw new SqlError("42P16", `column "${column}" has pseudo-type ${type.name}`);
  if (CATALOGUE_TYPES.includes(type)) throw new UnsupportedError(`columns of type ${type.displayName}`);
  const { enumeration } = type.element ?? type;
  return { type, modifier, enums: enumeration === undefined ? [] : [enumeration] };
}

export function checkColumnName(name: string): void {
  if (SYSTEM_COLUMNS.includes(name))
    throw new SqlError("42701", `column name "${name}" conflicts with a system column name`);
}

export function readColumn(editor: Editor, node: ColumnDef, table: string): NewColumn {
  refuseOtherFields("a column", node, ["colname", "typeName", "is_local", "constraints"], { collClause: "COLLATE" });
  const name = node.colname!;
  const serial = SERIALS.get(namesOf(node.typeName!.names).join("."));
  if (serial !== undefined) refuseOtherFields("a serial type", node.typeName!, ["names", "typemod"]);
  const { type, modifier, enums } =
    serial === undefined ? readType(editor, name, node.typeName!) : { type: serial, modifier: -1, enums: [] };
  const all = (node.constraints ?? []).map((one) => (one as { Constraint: Constraint }).Constraint);
  const [nulls = [], notNulls = [], defaults = [], identities = []] = OWN_CONSTRAINTS.map((kind) =>
    all.filter(({ contype }) => contype === `CONSTR_${kind}`),
  );
  for (const one of notNulls)
    refuseOtherFields("NOT NULL", one, ["contype", "conname", "is_enforced", "initially_valid"]);
  const [identity] = identities;
  const hasSequence = serial !== undefined || identity !== undefined;
  const defaultCount = defaults.length + (serial === undefined ? 0 : 1);
  const isNotNull = hasSequence || notNulls.length > 0;
  const problem =
    (isNotNull && nulls.length > 0 && "conflicting NULL/NOT NULL declarations") ||
    (defaultCount > 1 && "multiple default values specified") ||
    (identities.length > 1 && "multiple identity specifications") ||
    (identity !== undefined && defaultCount > 0 && "both default and identity specified");
  if (problem) throw new SqlError("42601", `${problem} for column "${name}" of table "${table}"`);
  const own: Node[] = [{ String: { sval: name } }];
  const constraints = all
    .filter(({ contype }) => !OWN_CONSTRAINTS.includes(contype!.replace("CONSTR_", "")))
    .map((one) => {
      if (one.contype === "CONSTR_CHECK") return one;
      return one.contype === "CONSTR_FOREIGN" ? { ...one, fk_attrs: own } : { ...one, keys: own };
    });
  return {
    name,
    typeOid: type.oid,
    modifier,
    isNotNull,
    default: defaults[0]?.raw_expr ?? null,
    identity: identity === undefined ? null : identity.generated_when === "a" ? "always" : "by default",
    sequence: hasSequence ? readIdentity(type, identity?.options ?? []) : null,
    enums,
    constraints,
  };
}

/**
 * Adds a column to the table's definition. It neither creates the column's `constraints` nor fills in existing rows.
 */
export async function addColumn(editor: Editor, of: RelationName, wanted: NewColumn): Promise<Table> {
  const { constraints: _, enums, ...column } = wanted;
  const { attributes } = editor.table(of);
  checkColumnName(column.name);
  if (attributes === COLUMNS_MAX) throw new SqlError("54011", `tables can have at most ${COLUMNS_MAX} columns`);
  await editor.execution.checkpoint();
  const sequence = column.sequence && (await addOwnSequence(editor, of, column.name, column.sequence));
  const added = { ...column, sequence, attribute: attributes + 1, missing: null };
  const table = editor.change(
    of,
    ({ columns }) => ({ columns: [...columns, added], attributes: added.attribute }),
    enums,
  );
  if (column.default !== null) await setDefault(editor, table, table.columns.length - 1, column.default);
  return editor.table(of);
}

/**
 * Gives the table's existing rows a value for the new column `name`. Rows are rewritten only if the default is
 * volatile. Otherwise the value is stored once, in the column's definition.
 */
export async function fillColumn(editor: Editor, table: Table, name: string): Promise<void> {
  const { execution } = editor;
  const position = positionOf(table, name);
  const column = table.columns[position]!;
  const expression = bindDefault(column, editor.scope());
  if (expression.volatility === "volatile") {
    for await (const rows of editor.rows(table)) {
      for (const { key, row, stored } of rows) {
        const filled = row.with(position, await expression.evaluate(frameOf(execution)));
        execution.transaction.put(key, encodeRow(table, filled, rowIdOf(stored), hasMoved(stored)));
      }
    }
  } else {
    const value = await expression.evaluate(frameOf(execution));
    if (value !== null) {
      editor.changeColumn(table, position, { missing: column.type.store(value) });
      return;
    }
  }
  if (column.isNotNull) await setNotNull(editor, table, name);
}
