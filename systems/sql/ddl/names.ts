/**
 * Helpers for names in DDL statements. They include Postgres's rules for naming indexes, constraints and sequences,
 * such as `orders_customer_id_fkey`.
 */
import type { Node } from "libpg-query";
import { utf8Length } from "../../kit/text.ts";
import { type RelationName, textOfTree } from "../catalog/definition.ts";
import { positionOf, type Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { namesOf, nodesOf } from "../syntax.ts";

const NAME_BYTES_MAX = 63;

/**
 * Generates a name of the form `table_columns_label`, with a number appended if the name is taken. The longer of the
 * table part and the column part is shortened to fit the limit of 63 bytes.
 */
export async function chooseName(
  table: string,
  columns: readonly string[],
  label: string,
  isTaken: (name: string) => boolean | Promise<boolean>,
): Promise<string> {
  const middle = columns.join("_");
  for (let attempt = 0; ; attempt++) {
    const ending = attempt === 0 ? label : label + attempt;
    const room = NAME_BYTES_MAX - ending.length - (middle === "" ? 1 : 2);
    let first = utf8Length(table);
    let second = utf8Length(middle);
    while (first + second > room) {
      if (first > second) first -= 1;
      else second -= 1;
    }
    const name = [clip(table, first), ...(middle === "" ? [] : [clip(middle, second)]), ending].join("_");
    if (!(await isTaken(name))) return name;
  }
}

function clip(text: string, bytes: number): string {
  const characters = [...text].slice(0, bytes);
  while (utf8Length(characters.join("")) > bytes) characters.pop();
  return characters.join("");
}

/** Returns a column name for each key of an index. Repeated names get a numeric suffix. */
export function namesOfKeys(keys: readonly (string | Node)[]): string[] {
  const names: string[] = [];
  for (const base of keys.map(nameOfKey)) {
    let name = base;
    for (let number = 1; names.includes(name); number++) name = base + number;
    names.push(name);
  }
  return names;
}

function nameOfKey(key: string | Node): string {
  if (typeof key === "string") return key;
  if ("ColumnRef" in key) return namesOf(key.ColumnRef.fields).at(-1)!;
  if ("FuncCall" in key) return namesOf(key.FuncCall.funcname).at(-1)!;
  if ("CoalesceExpr" in key) return "coalesce";
  if (!("TypeCast" in key)) return "expr";
  const inner = nameOfKey(key.TypeCast.arg!);
  return inner === "expr" ? namesOf(key.TypeCast.typeName!.names).at(-1)! : inner;
}

/**
 * Returns the distinct names of the columns that the parse trees in `tree` refer to. The trees must contain no
 * subqueries, which holds for stored expressions.
 */
export function columnsIn(tree: unknown): string[] {
  if (typeof tree !== "object" || tree === null) return [];
  const node = tree as Node;
  if ("ColumnRef" in node) return namesOf(node.ColumnRef.fields).slice(-1);
  return [...new Set(Object.values(tree).flatMap(columnsIn))];
}

export function duplicateConstraint(table: string, name: string): SqlError {
  return new SqlError("42710", `constraint "${name}" for relation "${table}" already exists`);
}

export function columnAt(table: Table, name: string): number {
  const position = positionOf(table, name);
  if (position >= 0) return position;
  throw new SqlError("42703", `column "${name}" of relation "${table.name}" does not exist`);
}

/** Returns the dot-separated parts of an object's name in a statement such as DROP or COMMENT. */
export function partsOf(object: Node): string[] {
  if ("TypeName" in object) return namesOf(object.TypeName.names);
  return namesOf("List" in object ? object.List.items : [object]);
}

export function nameOfParts(parts: readonly string[]): RelationName {
  const [name, schema = "public", database] = parts.toReversed();
  if (database !== undefined) throw new UnsupportedError("names with a database");
  return { schema, name: name! };
}

/** Returns a deep copy of a definition or an expression, after calling `edit` on each node of the copy. */
export function rewritten<Tree extends object>(tree: Tree, edit: (node: object) => void): Tree {
  const copy = JSON.parse(textOfTree(tree)) as Tree;
  for (const node of nodesOf(copy)) edit(node);
  return copy;
}

export function hasDependents(what: string): SqlError {
  const message = `cannot drop ${what} because other objects depend on ${what.endsWith("(s)") ? "them" : "it"}`;
  return new SqlError("2BP01", message, { hint: "Use DROP ... CASCADE to drop the dependent objects too." });
}
