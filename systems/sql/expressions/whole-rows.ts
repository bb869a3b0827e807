/**
 * Whole rows, as in `json_agg(t)`. There are no composite types, so only functions that turn them into JSON or count
 * them take them.
 */
import type { Node } from "libpg-query";
import { UnsupportedError } from "../errors.ts";
import { JSON_ROW, jsonTextOf } from "../functions/json-builders.ts";
import { joined } from "../functions/text.ts";
import { namesOf } from "../syntax.ts";
import { type Expression, expressionOf } from "./expression.ts";
import type { Scope } from "./scope.ts";

const TAKES_ROWS = /^(count|row_to_json|to_jsonb?|jsonb?_(agg|object_agg|build_object|build_array))$/;

/** Binds an argument of the function `name`. */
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
  // A table's row has the table's type, which aliases do not change.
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
