/** Binds WITH queries. Each runs at most once, and a SELECT runs only as far as its rows are read. */
import type { CommonTableExpr, Node, SelectStmt, WithClause } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Batches, Execution, Row, Statement } from "../execution.ts";
import { checkCount } from "../expressions/expression.ts";
import type { CommonTable, Scope } from "../expressions/scope.ts";
import { cached } from "../expressions/subqueries.ts";
import { resultOf } from "../expressions/targets.ts";
import { refuseOtherFields } from "../syntax.ts";
import { batchesOf, batchesOfCursor, collect, rowsOf, sizeOfRow } from "./batches.ts";
import { MAX_RELATIONS, renamed } from "./from.ts";
import { bindRecursion, countReads } from "./recursion.ts";

/**
 * Buffers the batches of `source` as they are first read, so that several readers can each iterate over the whole
 * stream.
 */
function shared(source: Batches<Row>, execution: Execution): Batches<Row> {
  const iterator = source[Symbol.asyncIterator]();
  const steps: Promise<IteratorResult<readonly Row[]>>[] = [];
  const advance = async () => {
    const step = await iterator.next();
    if (!step.done) for (const row of step.value) execution.charge(sizeOfRow(row));
    return step;
  };
  return {
    async *[Symbol.asyncIterator]() {
      for (let index = 0; ; index++) {
        const step = await (steps[index] ??= advance());
        if (step.done) return;
        await execution.checkpoint();
        yield step.value;
      }
    },
  };
}

function bindQuery(body: SelectStmt, scope: Scope): CommonTable {
  const query = scope.binder.plan(body, scope);
  const { columns, expressions } = resultOf(query);
  const outerReferences = [...query.scope.outerReferences];
  return { columns, outerReferences, rows: (frame) => rowsOf(query, expressions, frame) };
}

/**
 * Wraps a data-modifying statement as a WITH query. The statement runs once, and to completion, when its rows are first
 * read.
 */
function modifyingQuery(statement: Statement, scope: Scope): CommonTable {
  const run = cached(scope, [], ({ execution }) => collect(batchesOfCursor(statement.run(execution)), execution));
  return {
    columns: statement.columns,
    outerReferences: [],
    async *rows(frame) {
      yield* batchesOf(await run(frame), frame.execution);
    },
  };
}

/**
 * Binds the queries of a WITH clause, adds them to `scope`, and returns the data-modifying ones. `planWrite` is given
 * only at the top level of a statement, the only place where those are allowed.
 */
export function bindWith(
  clause: WithClause | undefined,
  scope: Scope,
  planWrite?: (node: Node) => Statement,
): CommonTable[] {
  checkCount(clause?.ctes?.length ?? 0, "queries in one WITH clause", MAX_RELATIONS);
  const writes: CommonTable[] = [];
  const nodes = (clause?.ctes ?? []).map((item) => (item as { CommonTableExpr: CommonTableExpr }).CommonTableExpr);
  for (const [at, node] of nodes.entries()) {
    refuseOtherFields("WITH", node, ["ctename", "aliascolnames", "ctematerialized", "ctequery"]);
    const name = node.ctename!;
    const body = node.ctequery!;
    if (scope.commonTables.has(name)) throw new SqlError("42712", `WITH query name "${name}" specified more than once`);
    const later = nodes.slice("SelectStmt" in body ? at + 1 : at);
    if (clause!.recursive && later.some(({ ctename }) => countReads(body, ctename!) > 0))
      throw new UnsupportedError("WITH RECURSIVE with a query that is read before it is defined");
    let table: CommonTable;
    if ("SelectStmt" in body) {
      const { failure } = scope.binder;
      const isRecursive = clause!.recursive && countReads(body, name) > 0;
      const source = isRecursive ? bindRecursion(node, body.SelectStmt, scope) : bindQuery(body.SelectStmt, scope);
      // Discard the constant-folding errors from binding this WITH query, because the query may never be read.
      scope.binder.failure = failure;
      const rows = cached(scope, source.outerReferences, (frame) => shared(source.rows(frame), frame.execution));
      table = { ...source, rows };
    } else if (planWrite === undefined) {
      throw new SqlError("0A000", "WITH clause containing a data-modifying statement must be at the top level");
    } else writes.push((table = modifyingQuery(planWrite(body), scope)));
    const columns = table.columns && renamed(`WITH query "${name}"`, table.columns, node.aliascolnames);
    scope.commonTables.set(name, { ...table, columns });
  }
  return writes;
}
