/** Plans UPDATE statements. */
import type { UpdateStmt } from "libpg-query";
import type { Statement } from "../execution.ts";
import type { Frame } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { withRecord } from "../query/joins.ts";
import { planTarget } from "../query/target.ts";
import { reportUpdate } from "../row-access.ts";
import { checkRow } from "../storage/bound-table.ts";
import type { StoredRow } from "../storage/rows.ts";
import { refuseOtherFields } from "../syntax.ts";
import { bindAssignments } from "./assignments.ts";
import { after, bindReturning, bindWritten, inTurn, writeStatement } from "./statement.ts";

export function planUpdate(node: UpdateStmt, parent: Scope): Statement {
  refuseOtherFields("UPDATE", node, [
    "relation",
    "targetList",
    "whereClause",
    "fromClause",
    "returningClause",
    "withClause",
  ]);
  const target = planTarget(parent, { relation: node.relation!, from: node.fromClause, where: node.whereClause });
  const { table, scope } = target;
  const returning = bindReturning(node.returningClause, scope);
  const assignments = bindAssignments(table, node.targetList!, scope);
  const bound = bindWritten(table, scope);
  const isAssigned = (at: number): boolean => at < 0 || assignments.assigned.some(({ position }) => position === at);
  const mayClaim = table.indexes.some(
    ({ isUnique, predicate, columns }) => isUnique && (predicate !== null || columns.some(isAssigned)),
  );
  return writeStatement("UPDATE", bound, target.outline, scope, returning, async (execution, writer, report) => {
    const finish = (frame: Frame, written: StoredRow): Promise<void> | undefined => {
      if (execution.onAccess) reportUpdate(execution, scope, assignments.assigned, frame.records[0]!, written.row);
      return report(withRecord(frame, 0, written));
    };
    for await (const matches of target.matches(execution)) {
      const rows = matches.map(({ records }) => records[0] as StoredRow);
      if (rows.length > 1 && !assignments.touchesKey && (await writer.lockAhead(rows, false, mayClaim))) {
        await inTurn(rows.length, (at) =>
          after(assignments.apply(matches[at]!), (row) =>
            after(checkRow(execution, bound, row), () => finish(matches[at]!, writer.replace(rows[at]!, row)!)),
          ),
        );
        continue;
      }
      for (const [at, found] of rows.entries()) {
        let frame: Frame | null = matches[at]!;
        const written = await writer.update(found, async (version) => {
          if (version !== found) frame = await target.recheck(matches[at]!, version);
          return frame && assignments.apply(frame);
        });
        if (written !== null) await finish(frame, written);
      }
    }
  });
}
