/** VALUES, UNION, INTERSECT and EXCEPT. Each becomes the only relation of its query level. */
import type { Node, SelectStmt } from "libpg-query";
import { SqlError } from "../errors.ts";
import type { Batches, Row } from "../execution.ts";
import { bindExpression } from "../expressions/bind.ts";
import { unify } from "../expressions/coerce.ts";
import { evaluateAll, type Frame } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { requireComparable } from "../types/index.ts";
import { keyOfRow, Memory, rowsOf, sizeOfRow } from "./batches.ts";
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

export function bindSetOperation(node: SelectStmt, scope: Scope): From {
  const operation = node.op!.replace("SETOP_", "");
  const sides = [node.larg!, node.rarg!].map((side) => {
    if (side.lockingClause !== undefined)
      throw new SqlError("0A000", "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT");
    return scope.binder.plan(side, scope);
  });
  const [left, right] = [sides[0]!, sides[1]!];
  if (left.outputs.length !== right.outputs.length)
    throw new SqlError("42601", `each ${operation} query must have the same number of columns`);
  const columns = left.outputs.map((output, index) => unify(operation, [output, right.outputs[index]!]));
  const isConcatenation = operation === "UNION" && node.all === true;
  if (!isConcatenation) for (const { type } of columns) requireComparable(type, "equality");
  const outputs = sides.map((_, side) => columns.map(({ operands }) => operands[side]!));
  const read = (side: number, frame: Frame) => rowsOf(sides[side]!, outputs[side]!, frame);

  async function* both(frame: Frame): Batches<Row> {
    yield* read(0, frame);
    yield* read(1, frame);
  }

  async function* compared(frame: Frame): Batches<Row> {
    const memory = new Memory(frame.execution);
    /** For each row, how often the right side has it, less the matches so far, and how often it has been returned. */
    const counts = new Map<string, { right: number; returned: number }>();
    const countOf = (row: Row) => {
      const key = keyOfRow(outputs[0]!, row);
      if (!counts.has(key)) {
        memory.charge(sizeOfRow([key]));
        counts.set(key, { right: 0, returned: 0 });
      }
      return counts.get(key)!;
    };
    const isReturned = (row: Row) => {
      const count = countOf(row);
      const isMatched = node.all ? count.right-- > 0 : count.right > 0;
      return isMatched === (operation === "INTERSECT") && (node.all || count.returned++ === 0);
    };
    try {
      if (operation !== "UNION")
        for await (const batch of read(1, frame)) for (const row of batch) countOf(row).right++;
      for await (const batch of operation === "UNION" ? both(frame) : read(0, frame)) {
        const rows = batch.filter(isReturned);
        if (rows.length > 0) yield rows;
      }
    } finally {
      memory.release();
    }
  }

  return fromRows(scope, undefined, {
    name: "",
    columns: columns.map(({ type, modifier }, index) => ({ name: left.columns[index]!.name, type, modifier })),
    rows: isConcatenation ? both : compared,
  });
}
