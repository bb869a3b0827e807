/** Turns a SELECT, INSERT, UPDATE, DELETE, COPY or EXPLAIN into a plan that can run many times. */
import type { Node, RangeVar, WithClause } from "libpg-query";
import type { RelationName } from "./catalog/definition.ts";
import { checkCopy, copyingOut, planCopyIn, queryOf } from "./copy/plan.ts";
import { UnsupportedError } from "./errors.ts";
import { type Cursor, cursorOf, type Execution, type Statement } from "./execution.ts";
import { frameOf } from "./expressions/expression.ts";
import type { Catalog, CommonTable, Scope } from "./expressions/scope.ts";
import { resultOf } from "./expressions/targets.ts";
import { batchesOf, batchesOfCursor, collect, rowsOf } from "./query/batches.ts";
import { explaining } from "./query/explain.ts";
import { rootScope } from "./query/root-scope.ts";
import { bindWith } from "./query/with.ts";
import { kindOf, nodesOf } from "./syntax.ts";
import { enumNameOf, hasLabels, type SqlType } from "./types/index.ts";
import { planDelete } from "./write/delete.ts";
import { planInsert } from "./write/insert.ts";
import { planUpdate } from "./write/update.ts";

export type Plan = Omit<Statement, "outline"> & {
  readonly parameterTypes: readonly SqlType[];
  readonly isReadOnly: boolean;
  /**
   * The command that a read-only transaction names when it rejects this statement, such as "SELECT FOR UPDATE". Null if
   * the statement is read-only.
   */
  readonly writeCommand: string | null;
  /** Throws the errors that Postgres raises while it plans, before a row is read or a sequence advances. */
  check(execution: Execution): void;
};

/**
 * Returns the relation names and the possible enum type names in a statement, in order of appearance. Some of the
 * relation names may refer to WITH queries.
 */
export function namesIn(statement: Node): { relations: RangeVar[]; enums: RelationName[] } {
  const nodes = nodesOf(statement);
  const enums = nodes.map(enumNameOf).filter((name) => name !== null);
  return { relations: nodes.filter((node) => "relname" in node) as RangeVar[], enums };
}

function withClauseOf(node: Node): WithClause | undefined {
  return (Object.values(node)[0] as { withClause?: WithClause }).withClause;
}

function planWrite(node: Node, scope: Scope): Statement {
  scope.binder.writeCommand ??= kindOf(node).replace("Stmt", "").toUpperCase();
  if ("InsertStmt" in node) return planInsert(node.InsertStmt, scope);
  if ("UpdateStmt" in node) return planUpdate(node.UpdateStmt, scope);
  if ("DeleteStmt" in node) return planDelete(node.DeleteStmt, scope);
  throw new UnsupportedError(scope.binder.writeCommand);
}

function planMain(node: Node, scope: Scope): Statement {
  if (!("SelectStmt" in node)) return planWrite(node, scope);
  const { withClause: _bound, ...select } = node.SelectStmt;
  const query = scope.binder.plan(select, scope);
  const { columns, expressions } = resultOf(query);
  return {
    columns,
    outline: query.outline,
    run: (execution) => cursorOf(rowsOf(query, expressions, frameOf(execution)), (count) => `SELECT ${count}`),
  };
}

/**
 * Wraps the main statement's cursor so that data-modifying WITH queries run even if nothing reads them. They run after
 * the main statement, in reverse order, and are followed by the deferred foreign-key checks.
 */
function withPendingWrites(
  main: Cursor,
  writes: readonly CommonTable[],
  execution: Execution,
  { binder }: Scope,
): Cursor {
  async function* rows() {
    binder.postponed.set(execution, []);
    const kept = await collect(batchesOfCursor(main), execution);
    for (const write of writes.toReversed()) for await (const _ of write.rows(frameOf(execution))) break;
    for (const check of binder.postponed.get(execution)!) await check();
    yield* batchesOf(kept, execution);
  }
  return cursorOf(rows(), () => main.tag());
}

function planWhole(node: Node, scope: Scope): Statement {
  if ("ExplainStmt" in node) {
    const { outline } = planWhole(node.ExplainStmt.query!, scope);
    scope.binder.writeCommand = null;
    return explaining(node.ExplainStmt, outline, scope.binder.outlines);
  }
  if ("CopyStmt" in node) {
    checkCopy(node.CopyStmt);
    if (!node.CopyStmt.is_from) return copyingOut(node.CopyStmt, planWhole(queryOf(node.CopyStmt, scope), scope));
    scope.binder.writeCommand = "COPY FROM";
    return planCopyIn(node.CopyStmt, scope);
  }
  const writes = bindWith(withClauseOf(node), scope, (write) => {
    if (withClauseOf(write) !== undefined) throw new UnsupportedError("WITH inside a data-modifying WITH query");
    return planWrite(write, scope);
  });
  const main = planMain(node, scope);
  return writes.length === 0
    ? main
    : { ...main, run: (execution) => withPendingWrites(main.run(execution), writes, execution, scope) };
}

/**
 * Binds and plans a statement. `declared` holds the types that the client declared for the first parameters, with null
 * for an undeclared type. It is itself null if parameters are not allowed.
 */
export function planStatement(node: Node, catalog: Catalog, declared: readonly (SqlType | null)[] | null): Plan {
  const scope = rootScope(catalog, declared);
  const main = planWhole(node, scope);
  const { parameters, failure, assignedParameters, writeCommand } = scope.binder;
  const parameterTypes = parameters.finish();
  const labelled = [...parameterTypes.entries()].filter(([, type]) => hasLabels(type));
  return {
    parameterTypes,
    ...main,
    isReadOnly: writeCommand === null,
    writeCommand,
    check(execution) {
      for (const [at, type] of labelled) {
        const value = execution.parameters[at]!;
        if (value !== null) type.parse(type.format(value));
      }
      if (failure !== undefined) throw failure;
      for (const parameter of assignedParameters) parameter.evaluate(frameOf(execution));
    },
  };
}
