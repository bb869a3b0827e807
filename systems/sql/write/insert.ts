/** Plans INSERT statements. */
import type { InsertStmt, Node, SelectStmt } from "libpg-query";
import type { Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import type { Batches, Execution, Outline, Row, Statement } from "../execution.ts";
import { bindExpression } from "../expressions/bind.ts";
import { type Expression, evaluateAll, type Frame, frameBelow, frameOf } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { batchesOf } from "../query/batches.ts";
import { checkRow } from "../storage/bound-table.ts";
import { refuseOtherFields } from "../syntax.ts";
import { alwaysGenerated, assignTo, bindDefault, targetColumn } from "./assignments.ts";
import { bindOnConflict } from "./on-conflict.ts";
import { BULK_ROWS_MIN } from "./row-writer.ts";
import { after, bindReturning, bindWritten, inTurn, writeStatement } from "./statement.ts";

/**
 * A row to insert that is not evaluated yet: an expression for each column of the table, and the frame to evaluate them
 * on.
 */
type Pending = { readonly expressions: readonly Expression[]; readonly frame: Frame };

/** Maps the values that an INSERT lists to one expression per table column. A null in `given` stands for DEFAULT. */
type Complete = (given: readonly (Expression | null)[]) => Expression[];

const FIELDS = ["relation", "cols", "selectStmt", "onConflictClause", "returningClause", "withClause", "override"];

export function planInsert(node: InsertStmt, parent: Scope): Statement {
  refuseOtherFields("INSERT", node, FIELDS);
  const table = parent.binder.catalog.table(node.relation!);
  const alias = node.relation!.alias?.aliasname ?? table.name;
  const select = (node.selectStmt as { SelectStmt: SelectStmt } | undefined)?.SelectStmt;
  const source = bindSource(select, completion(node, table, parent), parent);
  const bound = bindWritten(table, parent);
  const upsert = node.onConflictClause && bindOnConflict(node.onConflictClause, bound, alias, parent);
  const scope = parent.child();
  scope.addTable(table, alias);
  const returning = bindReturning(node.returningClause, scope);
  return writeStatement("INSERT 0", bound, source.outline, scope, returning, async (execution, writer, report) => {
    const outer = frameOf(execution);
    for await (const batch of source.rows(execution)) {
      const computed: Row[] = [];
      // Only large batches are evaluated in advance. A small batch is evaluated row by row, so that a failure consumes
      // no more sequence values than in Postgres.
      if (batch.length >= BULK_ROWS_MIN) {
        const keep = (row: Row): number => computed.push(row);
        await inTurn(batch.length, (at) => after(evaluateAll(batch[at]!.expressions, batch[at]!.frame), keep));
        const insert = await writer.claimAhead(computed);
        if (insert !== null) {
          await inTurn(batch.length, (at) =>
            after(checkRow(execution, bound, computed[at]!), () => report({ execution, outer, records: [insert(at)] })),
          );
          continue;
        }
      }
      for (const [at, { expressions, frame }] of batch.entries()) {
        const row = computed[at] ?? (await evaluateAll(expressions, frame));
        await checkRow(execution, bound, row);
        const written = await (upsert ? upsert(execution, writer, row) : writer.insert(row));
        if (written !== null) await report({ execution, outer, records: [written] });
      }
    }
  });
}

/**
 * Returns a function that converts an INSERT's values to the types of their columns, and adds the defaults of the other
 * columns.
 */
function completion({ cols, override, selectStmt }: InsertStmt, table: Table, scope: Scope): Complete {
  const positions = cols?.map((node) => targetColumn(table, node)) ?? [...table.columns.keys()];
  const twice = positions.find((position, at) => positions.indexOf(position) < at);
  if (twice !== undefined)
    throw new SqlError("42701", `column "${table.columns[twice]!.name}" specified more than once`);
  const places = table.columns.map((_, position) => positions.indexOf(position));
  const defaults: Expression[] = [];
  return (given) => {
    if (given.length > positions.length) throw new SqlError("42601", "INSERT has more expressions than target columns");
    if (cols !== undefined && selectStmt !== undefined && given.length < positions.length) {
      throw new SqlError("42601", "INSERT has more target columns than expressions");
    }
    const assigned = given.map((value, at) => value && assignTo(table.columns[positions[at]!]!, value, scope));
    return table.columns.map((column, position) => {
      const isIgnored = column.identity !== null && override === "OVERRIDING_USER_VALUE";
      const value = isIgnored ? null : assigned[places[position]!];
      if (value && column.identity === "always" && override !== "OVERRIDING_SYSTEM_VALUE") {
        throw alwaysGenerated(column, `cannot insert a non-DEFAULT value into column "${column.name}"`);
      }
      return value ?? (defaults[position] ??= bindDefault(column, scope));
    });
  };
}

function bindSource(
  node: SelectStmt | undefined,
  complete: Complete,
  parent: Scope,
): { readonly outline: Outline; rows(execution: Execution): Batches<Pending> } {
  const isPlain = Object.keys(node ?? {}).every((field) => ["valuesLists", "limitOption", "op"].includes(field));
  if (node !== undefined && !(isPlain && node.valuesLists !== undefined)) {
    const query = parent.binder.plan(node, parent);
    const expressions = complete(query.outputs);
    return {
      outline: query.outline,
      async *rows(execution) {
        for await (const frames of query.frames(frameOf(execution)))
          yield frames.map((frame) => ({ expressions, frame }));
      },
    };
  }
  const scope = parent.child();
  const lists = node?.valuesLists?.map((list) => (list as { List: { items: Node[] } }).List.items) ?? [[]];
  const rows = lists.map((items) => {
    const given = items.map((item) => ("SetToDefault" in item ? null : bindExpression(item, scope, "VALUES")));
    if (items.length !== lists[0]!.length) throw new SqlError("42601", "VALUES lists must all be the same length");
    return complete(given);
  });
  return {
    outline: { text: "Values" },
    rows(execution) {
      const frame = frameBelow(frameOf(execution));
      return batchesOf(
        rows.map((expressions) => ({ expressions, frame })),
        execution,
      );
    },
  };
}
