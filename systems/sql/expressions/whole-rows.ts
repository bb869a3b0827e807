/**
 * Binds whole-row references, as in `json_agg(t)`. Composite types are not supported, so only functions that convert a
 * row to JSON, and `count`, accept them.
 */
import type { Node } from "libpg-query";
import { UnsupportedError } from "../errors.ts";
import { JSON_ROW, jsonTextOf } from "../functions/json-builders.ts";
import { joined } from "../functions/text.ts";
import { namesOf } from "../syntax.ts";
import { type Expression, expressionOf } from "./expression.ts";
import type { Scope } from "./scope.ts";

const TAKES_ROWS = /^(count|row_to_json|to_jsonb?|jsonb?_(agg|object_agg|build_object|build_array))$/;

/** Binds an argument of the function `name`. The argument may be a whole-row reference if that function accepts one. */
export function bindArgument(name: string, node: Node, scope: Scope): Expression {
  const fields = "ColumnRef" in node && TAKES_ROWS.test(name) ? node.ColumnRef.fields! : [];
  const names = namesOf(fields);
  const isRow = fields.length === 1 ? scope.findColumn(names) === null : fields.length === 2 && "A_Star" in fields[1]!;
  const relation = isRow ? scope.findRelation(names[0]!) : undefined;
  if (relation === undefined || relation.kind === "value") return scope.bind(node);
  const { position } = relation;
  const columns = relation.columns.filter(({ column }) => !column.isHidden);
  if (relation.kind === "virtual" || columns.length === 0)
    throw new UnsupportedError(`the whole row of ${relation.name}`);
  // For a table, the JSON keys are its original column names: as in Postgres, column aliases do not change a table's
  // row type.
  const keys = (relation.table?.columns ?? columns.map(({ column }) => column)).map(({ name }) => JSON.stringify(name));
  const row = expressionOf({
    type: JSON_ROW,
    label: "row",
    operands: columns.map(({ expression }) => expression),
    evaluate(frame) {
      const values = frame.records[position]?.row;
      if (values === undefined) return null;
      const { zoneUs = 0 } = frame.execution.environment;
      const members = columns.map(({ column }, at) => `${keys[at]}:${jsonTextOf(column.type, values[at]!, zoneUs)}`);
      return `{${joined(members, ",")}}`;
    },
  });
  return scope.reach(relation.scope, row);
}
