/**
 * Implements INSERT … ON CONFLICT: infers the arbiter indexes from the clause, and then inserts, updates or skips each
 * row.
 */
import type { InferClause, Node, OnConflictClause } from "libpg-query";
import { hasConstraint } from "../catalog/definition.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Execution, Row } from "../execution.ts";
import { bindCondition, bindExpression } from "../expressions/bind.ts";
import { type Expression, type Frame, frameOf, isSame } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { conjunctsOf } from "../expressions/conditionals.ts";
import { reportUpdate } from "../row-access.ts";
import { type BoundIndex, type BoundTable, entryOf, keysOf } from "../storage/bound-table.ts";
import { concurrentUpdate, keepsSnapshot, type RowLock } from "../storage/row-locks.ts";
import type { StoredRow } from "../storage/rows.ts";
import { refuseOtherFields } from "../syntax.ts";
import { bindAssignments } from "./assignments.ts";
import type { Holder, RowWriter } from "./row-writer.ts";

/**
 * Inserts a row, or applies the ON CONFLICT action. Returns the inserted or updated row, or null if the row was
 * skipped.
 */
export type Upsert = (execution: Execution, writer: RowWriter, row: Row) => Promise<StoredRow | null>;

/**
 * The ON CONFLICT action for a row whose unique key the existing row `holder` has. Returns the updated row, null if the
 * row is skipped, or undefined if `holder` no longer has the key and the insert must be retried.
 */
type Action = (
  execution: Execution,
  writer: RowWriter,
  row: Row,
  holder: Holder,
) => Promise<StoredRow | null | undefined>;

export function bindOnConflict(node: OnConflictClause, bound: BoundTable, alias: string, parent: Scope): Upsert {
  refuseOtherFields("ON CONFLICT", node, ["action", "infer", "targetList", "whereClause"]);
  const isUpdate = node.action === "ONCONFLICT_UPDATE";
  if (isUpdate && node.infer === undefined) {
    throw new SqlError("42601", "ON CONFLICT DO UPDATE requires inference specification or constraint name");
  }
  const scope = parent.child();
  scope.addTable(bound.table, alias);
  const unique = bound.indexes.filter(({ index }) => index.isUnique);
  const arbiters = node.infer === undefined ? unique : infer(node.infer, bound, unique, scope);
  const act = isUpdate ? bindUpdate(node, bound, scope) : skip;
  if (node.infer !== undefined && arbiters.length === 0) {
    // Defer this error: Postgres detects it while planning, after any errors in the other clauses.
    const message = "there is no unique or exclusion constraint matching the ON CONFLICT specification";
    scope.binder.failure ??= new SqlError("42P10", message);
  }
  return async (execution, writer, row) => {
    for (; ; await execution.checkpoint()) {
      let holder: Holder | null = null;
      for (const arbiter of arbiters) {
        const entry = entryOf(execution, arbiter, row, "");
        if (entry?.isUnique) holder ??= await writer.holderOf(arbiter, entry.key);
      }
      const outcome = holder
        ? await act(execution, writer, row, holder)
        : ((await writer.insert(row, arbiters)) ?? undefined);
      if (outcome !== undefined) return outcome;
    }
  };
}

function infer(node: InferClause, { table }: BoundTable, unique: readonly BoundIndex[], scope: Scope): BoundIndex[] {
  refuseOtherFields("ON CONFLICT", node, ["indexElems", "whereClause", "conname"]);
  const { conname } = node;
  if (conname !== undefined) {
    const named = unique.filter(({ index }) => index.name === conname && index.constraint !== null);
    if (named.length > 0) return named;
    if (hasConstraint(table, conname))
      throw new SqlError("42809", "constraint in ON CONFLICT clause has no associated index");
    throw new SqlError("42704", `constraint "${conname}" for table "${table.name}" does not exist`);
  }
  const bindKey = (key: string | Node): Expression =>
    typeof key === "string" ? scope.column([key]).expression : bindExpression(key, scope, "index expressions");
  const bindParts = (condition: Node | null = null): readonly Expression[] =>
    condition === null ? [] : conjunctsOf(bindCondition(condition, scope, "index predicates"));
  const isWithin = (some: readonly Expression[], all: readonly Expression[]): boolean =>
    some.every((one) => all.some((other) => isSame(one, other)));
  const keys = keysOf(node.indexElems!).map(bindKey);
  const conditions = bindParts(node.whereClause);
  const candidates = unique.filter(({ index }) => {
    const own = index.keys.map(bindKey);
    return isWithin(own, keys) && isWithin(keys, own);
  });
  const arbiters = candidates.filter(({ index }) => isWithin(bindParts(index.predicate), conditions));
  if (arbiters.length === candidates.length || conditions.length === 0) return arbiters;
  throw new UnsupportedError("ON CONFLICT … WHERE that does not repeat the condition of the partial index");
}

async function skip(execution: Execution, _writer: RowWriter, _row: Row, { found, isChanged }: Holder): Promise<null> {
  if (isChanged && keepsSnapshot(execution)) throw concurrentUpdate();
  // Skipping depends on the conflicting row, so a serializable transaction must record a read of it.
  if (execution.transaction.isolation === "serializable") await execution.reader.get(found.key);
  return null;
}

/** Binds ON CONFLICT DO UPDATE. The conflicting row is locked even if the WHERE condition rejects it. */
function bindUpdate(node: OnConflictClause, { table }: BoundTable, scope: Scope): Action {
  scope.addTable(table, "excluded");
  const assignments = bindAssignments(table, node.targetList!, scope);
  const condition = node.whereClause && bindCondition(node.whereClause, scope, "WHERE");
  const lock: RowLock = { mode: assignments.touchesKey ? "update" : "no-key-update", isWrite: condition === undefined };
  return async (execution, writer, row, holder) => {
    if (holder.isWrittenByStatement) {
      throw new SqlError("21000", "ON CONFLICT DO UPDATE command cannot affect row a second time");
    }
    const found = await writer.lockHolder(holder, lock);
    if (found === null) return undefined;
    const frame: Frame = { execution, outer: frameOf(execution), records: [found, { key: "", row }] };
    if (condition !== undefined && (await condition.evaluate(frame)) !== true) return null;
    const written = await writer.update(found, async () => assignments.apply(frame));
    if (written !== null && execution.onAccess)
      reportUpdate(execution, scope, assignments.assigned, found, written.row);
    return written;
  };
}
