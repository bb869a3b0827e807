/** Reads column definitions, and adds columns to a table. */
import type { ColumnDef, Constraint, DefElem, Node } from "libpg-query";
import type { ColumnDefinition, RelationName, Sequence } from "../catalog/definition.ts";
import { positionOf, type Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { frameOf } from "../expressions/expression.ts";
import { encodeRow, hasMoved, rowIdOf } from "../storage/rows.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { type SqlType, TYPES, typeOfName } from "../types/index.ts";
import { bindDefault } from "../write/assignments.ts";
import { setNotNull } from "./constraints.ts";
import type { Editor } from "./editor.ts";
import { chooseName } from "./names.ts";

export type NewColumn = Omit<ColumnDefinition, "attribute" | "sequence" | "missing"> & {
  /** Null unless it is a serial or identity column. */
  readonly sequence: (Omit<Sequence, "id" | "name"> & { readonly name: string | undefined }) | null;
  /** Its keys, checks and references, in the form of table constraints. */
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
const INTEGERS: readonly SqlType[] = [TYPES.int2, TYPES.int4, TYPES.int8];
const SYSTEM_COLUMNS: readonly string[] = ["ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"];
/** The last two say what holds anyway. */
const OWN_CONSTRAINTS = ["NULL", "NOTNULL", "DEFAULT", "IDENTITY", "ATTR_NOT_DEFERRABLE", "ATTR_IMMEDIATE"];
const COLUMNS_MAX = 1_600;

export function readColumn(node: ColumnDef, table: string): NewColumn {
  refuseOtherFields("a column", node, ["colname", "typeName", "is_local", "constraints"], { collClause: "COLLATE" });
  const name = node.colname!;
  const serial = SERIALS.get(namesOf(node.typeName!.names).join("."));
  if (serial !== undefined) refuseOtherFields("a serial type", node.typeName!, ["names", "typemod"]);
  const { type, modifier } = serial === undefined ? typeOfName(node.typeName!) : { type: serial, modifier: -1 };
  if (type === TYPES.unknown || type === TYPES.void)
    throw new SqlError("42P16", `column "${name}" has pseudo-type ${type.name}`);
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
    sequence: hasSequence ? readSequence(type, identity?.options ?? []) : null,
    constraints,
  };
}

function readSequence(type: SqlType, nodes: readonly Node[]): NewColumn["sequence"] {
  const invalid = (message: string): SqlError => new SqlError("22023", message);
  if (!INTEGERS.includes(type)) throw invalid("identity column type must be smallint, integer, or bigint");
  const options = new Map(
    nodes.map((node) => (node as { DefElem: DefElem }).DefElem).map(({ defname, arg }) => [defname!, arg]),
  );
  if (options.size < nodes.length) throw new SqlError("42601", "conflicting or redundant options");
  for (const [option, value] of options) {
    const isNoCycle = option === "cycle" && !(value as { Boolean: { boolval?: boolean } }).Boolean.boolval;
    if (isNoCycle || ["start", "increment", "minvalue", "maxvalue", "cache", "sequence_name"].includes(option))
      continue;
    throw new UnsupportedError(`the sequence option ${option.toUpperCase()}`);
  }
  const integer = (option: string, otherwise: bigint): bigint => {
    const value = options.get(option);
    if (value === undefined) return otherwise;
    if ("Integer" in value) return BigInt(value.Integer.ival ?? 0);
    return TYPES.int8.parse((value as { Float: { fval: string } }).Float.fval) as bigint;
  };
  const limit = 1n << BigInt(type.length * 8 - 1);
  const increment = integer("increment", 1n);
  const min = integer("minvalue", increment > 0n ? 1n : -limit);
  const max = integer("maxvalue", increment > 0n ? limit - 1n : -1n);
  const start = integer("start", increment > 0n ? min : max);
  if (increment === 0n) throw invalid("INCREMENT must not be zero");
  if (min < -limit || max >= limit)
    throw invalid(`MINVALUE or MAXVALUE is out of range for sequence data type ${type.displayName}`);
  if (min >= max) throw invalid(`MINVALUE (${min}) must be less than MAXVALUE (${max})`);
  if (start < min) throw invalid(`START value (${start}) cannot be less than MINVALUE (${min})`);
  if (start > max) throw invalid(`START value (${start}) cannot be greater than MAXVALUE (${max})`);
  // The front end chooses the size of its blocks, which is what CACHE sets.
  if (integer("cache", 1n) < 1n) throw invalid(`CACHE (${integer("cache", 1n)}) must be greater than zero`);
  const given = options.get("sequence_name");
  const [name, ...more] = given !== undefined && "List" in given ? namesOf(given.List.items) : [];
  if (more.length > 0) throw new UnsupportedError("SEQUENCE NAME with a schema");
  return { name, start: `${start}`, increment: `${increment}`, min: `${min}`, max: `${max}` };
}

/** Adds the column without its `constraints`, and without regard to existing rows. */
export async function addColumn(editor: Editor, of: RelationName, wanted: NewColumn): Promise<Table> {
  const { constraints: _, ...column } = wanted;
  const { schema, name: tableName, attributes } = editor.table(of);
  if (SYSTEM_COLUMNS.includes(column.name)) {
    throw new SqlError("42701", `column name "${column.name}" conflicts with a system column name`);
  }
  if (attributes === COLUMNS_MAX) throw new SqlError("54011", `tables can have at most ${COLUMNS_MAX} columns`);
  await editor.execution.checkpoint();
  let sequence: Sequence | null = null;
  if (column.sequence !== null) {
    const isTaken = (name: string) => editor.exists({ schema, name });
    const name = column.sequence.name ?? (await chooseName(tableName, [column.name], "seq", isTaken));
    await editor.create({ schema, name }, { kind: "sequence", table: tableName });
    sequence = { ...column.sequence, name, id: await editor.newId() };
  }
  const added = { ...column, sequence, attribute: attributes + 1, missing: null };
  const table = editor.change(of, ({ columns }) => ({ columns: [...columns, added], attributes: added.attribute }));
  bindDefault(table.columns.at(-1)!, editor.scope());
  return table;
}

/** Gives the existing rows their value in a new column. They are rewritten only if each needs its own. */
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
