/** Creates and builds indexes, including those of primary keys and unique constraints. */
import type { IndexElem, IndexStmt, Node } from "libpg-query";
import type { Bytes } from "../../kit/byte-string.ts";
import { hasConstraint, type IndexDefinition, type RelationName } from "../catalog/definition.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { positionOf, type Table, tableOf } from "../catalog/table.ts";
import { fieldsOfTable, SqlError, UnsupportedError } from "../errors.ts";
import type { Row } from "../execution.ts";
import { type BoundIndex, describeKey, entryOf, keysOf } from "../storage/bound-table.ts";
import { refuseOtherFields } from "../syntax.ts";
import type { Editor } from "./editor.ts";
import { chooseName, duplicateConstraint, namesOfKeys } from "./names.ts";

export type NewIndex = Omit<IndexDefinition, "id" | "name"> & { readonly name: string | undefined };

const KEYS_MAX = 32;
const LABELS = { "primary key": "pkey", unique: "key" } as const;

export async function createIndex(node: IndexStmt, editor: Editor): Promise<void> {
  const handled = ["idxname", "relation", "accessMethod", "indexParams", "whereClause", "unique", "if_not_exists"];
  refuseOtherFields("CREATE INDEX", node, handled, {
    concurrent: "CREATE INDEX CONCURRENTLY",
    indexIncludingParams: "INCLUDE in an index",
    nulls_not_distinct: "NULLS NOT DISTINCT",
  });
  if (node.accessMethod !== "btree") throw new UnsupportedError(`${node.accessMethod} indexes`);
  const keys = keysOf(node.indexParams!);
  const table = await editor.require(node.relation!, TABLE_LOCKS.freeze);
  const index = {
    name: node.idxname,
    keys,
    orders: ordersOf(node.indexParams!),
    predicate: node.whereClause ?? null,
    isUnique: node.unique ?? false,
    constraint: null,
    isClustered: false,
  };
  await addIndex(editor, table, index, node.if_not_exists);
}

function ordersOf(elements: readonly Node[]): string[] | undefined {
  const orders = elements.map((element) => {
    const { ordering, nulls_ordering: nulls } = (element as { IndexElem: IndexElem }).IndexElem;
    if (ordering === "SORTBY_DESC") return nulls === "SORTBY_NULLS_LAST" ? "DESC NULLS LAST" : "DESC";
    return nulls === "SORTBY_NULLS_FIRST" ? "NULLS FIRST" : "";
  });
  return orders.some((order) => order !== "") ? orders : undefined;
}

export async function addIndex(editor: Editor, of: RelationName, wanted: NewIndex, mayExist = false): Promise<void> {
  const table = editor.table(of);
  const { schema } = table;
  const { constraint, keys } = wanted;
  const bound = validate(editor, table, wanted);
  const isTaken = (name: string) =>
    (constraint !== null && hasConstraint(table, name)) || editor.exists({ schema, name });
  const columns = constraint === "primary key" ? [] : namesOfKeys(keys);
  const name = wanted.name ?? (await chooseName(table.name, columns, constraint ? LABELS[constraint] : "idx", isTaken));
  if (mayExist && (await editor.skipIfExists({ schema, name }))) return;
  await editor.create({ schema, name }, { kind: "index", table: table.name });
  if (constraint !== null && hasConstraint(table, name)) throw duplicateConstraint(table.name, name);
  const index = { ...wanted, name, id: await editor.newId() };
  const changed = editor.change(table, ({ indexes }) => ({ indexes: [...indexes, index] }));
  if (!index.isClustered) await build(editor, changed, { ...bound, index: changed.indexes.at(-1)! });
}

export function validate(editor: Editor, table: Table, wanted: NewIndex): BoundIndex {
  if (wanted.keys.length > KEYS_MAX)
    throw new SqlError("54011", `cannot use more than ${KEYS_MAX} columns in an index`);
  const absent = wanted.keys.find((key) => typeof key === "string" && positionOf(table, key) < 0);
  if (absent !== undefined) {
    throw new SqlError(
      "42703",
      `column "${absent}" ${wanted.constraint === null ? "" : "named in key "}does not exist`,
    );
  }
  const draft = tableOf({ ...table.definition, checks: [], indexes: [{ ...wanted, name: "", id: 0 }] });
  const bound = editor.bind(draft).indexes[0]!;
  const mutable = [bound.predicate, ...bound.keys].findIndex(
    (part) => part !== null && part.volatility !== "immutable",
  );
  if (mutable >= 0) {
    throw new SqlError(
      "42P17",
      `functions in index ${mutable === 0 ? "predicate" : "expression"} must be marked IMMUTABLE`,
    );
  }
  const type = bound.keys.find((key) => !key.type.isComparable)?.type.displayName;
  if (type === undefined) return bound;
  throw new SqlError("42704", `data type ${type} has no default operator class for access method "btree"`);
}

export async function build(editor: Editor, table: Table, bound: BoundIndex): Promise<void> {
  const { execution } = editor;
  const seen = new Set<Bytes>();
  for await (const rows of editor.rows(table)) {
    for (const { key, row } of rows) {
      const suffix = key.slice(table.prefix.length);
      const entry = entryOf(execution, bound, row, suffix);
      if (entry === null) continue;
      if (entry.isUnique && seen.size === seen.add(entry.key).size) throw duplicated(editor, table, bound, row);
      execution.transaction.put(entry.key, suffix);
    }
  }
}

export function duplicated({ execution }: Editor, table: Table, bound: BoundIndex, row: Row): SqlError {
  const constraint = bound.index.name;
  const detail = `${describeKey(execution, bound, row)} is duplicated.`;
  const fields = { detail, ...fieldsOfTable(table), constraint };
  return new SqlError("23505", `could not create unique index "${constraint}"`, fields);
}
