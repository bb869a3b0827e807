/**
 * Binds VALUES and UNION ALL, each of which becomes the only relation of its query level. A plain UNION is UNION ALL
 * with DISTINCT applied at that level.
 */
import type { Node, SelectStmt } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import { bindExpression } from "../expressions/bind.ts";
import { unify } from "../expressions/coerce.ts";
import { evaluateAll } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { rowsOf } from "./batches.ts";
import { type From, fromRows } from "./from.ts";

export function bindValues(lists: readonly Node[], scope: Scope): From {
  const rows = lists.map((list) =>
    (list as { List: { items: Node[] } }).List.items.map((item) => bindExpression(item, scope, "VALUES")),
  );
  if (rows.some((row) => row.length !== rows[0]!.length))
    throw new SqlError("42601", "VALUES lists must all be the same length");
  const columns = rows[0]!.map((_, index) =>
    unify(
      "VALUES",
      rows.map((row) => row[index]!),
    ),
  );
  return fromRows(scope, undefined, {
    name: "*VALUES*",
    columns: columns.map(({ type, modifier }, index) => ({ name: `column${index + 1}`, type, modifier })),
    async *rows(frame) {
      for (const index of rows.keys())
        yield [
          await evaluateAll(
            columns.map(({ operands }) => operands[index]!),
            frame,
          ),
        ];
    },
  });
}

export function bindUnion(node: SelectStmt, scope: Scope): From {
  if (node.op !== "SETOP_UNION") throw new UnsupportedError(node.op!.replace("SETOP_", ""));
  const sides = [node.larg!, node.rarg!].map((side) => {
    if (side.lockingClause !== undefined)
      throw new SqlError("0A000", "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT");
    return scope.binder.plan(side, scope);
  });
  const left = sides[0]!;
  const right = sides[1]!;
  if (left.outputs.length !== right.outputs.length)
    throw new SqlError("42601", "each UNION query must have the same number of columns");
  const columns = left.outputs.map((output, index) => unify("UNION", [output, right.outputs[index]!]));
  const outputs = sides.map((_, side) => columns.map(({ operands }) => operands[side]!));
  return fromRows(scope, undefined, {
    name: "",
    outline: { text: "Append", inputs: [left.outline, right.outline] },
    columns: columns.map(({ type, modifier }, index) => ({ name: left.columns[index]!.name, type, modifier })),
    async *rows(frame) {
      yield* rowsOf(left, outputs[0]!, frame);
      yield* rowsOf(right, outputs[1]!, frame);
    },
  });
}
