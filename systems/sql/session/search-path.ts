/**
 * Support for an empty search_path, which pg_dump and its scripts set. The only other supported search path is the
 * schema public.
 */
import type { Node, RangeVar } from "libpg-query";
import { sequenceLiteralOf } from "../catalog/sequence-names.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { namesOf, nodesOf } from "../syntax.ts";
import { systemTableOf } from "../system-tables/tables.ts";
import { enumNameOf } from "../types/index.ts";

/** The fields of parse nodes that can hold the name of a database object. */
type Parts = RangeVar & {
  readonly [field in
    | "ctename"
    | "missing_ok"
    | "typeName"
    | "names"
    | "defname"
    | "objtype"
    | "objects"
    | "object"
    | "arg"]?: unknown;
};

/**
 * The number of parts in a schema-qualified name, for the kinds of object that have more than two, such as
 * schema.table.column.
 */
const PARTS: { readonly [kind: string]: number } = { OBJECT_COLUMN: 3, OBJECT_TABCONSTRAINT: 3 };

/**
 * Throws if the statement names an object without a schema. Called while search_path is empty, because all other code
 * assumes that an unqualified name is in the schema public.
 */
export function requireSchemas(statement: Node): void {
  const nodes = nodesOf(statement) as Parts[];
  const queries = new Set(nodes.map(({ ctename }) => ctename));
  const refuse = (): never => {
    throw new UnsupportedError("a name without a schema in this statement while search_path is empty");
  };
  for (const node of nodes) {
    const { schemaname, relname, location } = node;
    if (relname !== undefined && schemaname === undefined && !queries.has(relname) && !systemTableOf(node)) {
      if ("CreateStmt" in statement) throw new SqlError("3F000", "no schema has been selected to create in");
      if (nodes.some(({ missing_ok }) => missing_ok)) refuse();
      throw new SqlError("42P01", `relation "${relname}" does not exist`, { position: location ?? 0 });
    }
    const type = enumNameOf(node) === null ? node.typeName : node.names;
    if ((Array.isArray(type) && type.length === 1) || sequenceLiteralOf(node)?.sval?.sval?.includes(".") === false)
      refuse();
    const parts = node.defname === "owned_by" ? 3 : (PARTS[node.objtype as string] ?? 2);
    const objects = [node.objects, node.object, node.defname === "owned_by" ? node.arg : undefined].flat() as (
      | Node
      | undefined
    )[];
    for (const object of objects)
      if (
        object &&
        "List" in object &&
        object.List.items!.length < parts &&
        namesOf(object.List.items).join() !== "none"
      )
        refuse();
  }
}
