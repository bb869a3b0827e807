/** Plans DELETE statements. */
import type { DeleteStmt } from "libpg-query";
import type { Statement } from "../execution.ts";
import type { Frame } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { planTarget } from "../query/target.ts";
import type { StoredRow } from "../storage/rows.ts";
import { refuseOtherFields } from "../syntax.ts";
import { bindReturning, bindWritten, inTurn, writeStatement } from "./statement.ts";

export function planDelete(node: DeleteStmt, parent: Scope): Statement {
  refuseOtherFields("DELETE", node, ["relation", "usingClause", "whereClause", "returningClause", "withClause"]);
  const target = planTarget(parent, { relation: node.relation!, from: node.usingClause, where: node.whereClause });
  const { table, scope } = target;
  const returning = bindReturning(node.returningClause, scope);
  return writeStatement(
    "DELETE",
    bindWritten(table, scope),
    target.outline,
    scope,
    returning,
    async (execution, writer, report) => {
      for await (const matches of target.matches(execution)) {
        const rows = matches.map(({ records }) => records[0] as StoredRow);
        if (rows.length > 1 && (await writer.lockAhead(rows, true))) {
          for (const found of rows) writer.replace(found, null);
          await inTurn(rows.length, (at) => report(matches[at]!));
          continue;
        }
        for (const [at, found] of rows.entries()) {
          let frame: Frame | null = matches[at]!;
          const applies = async (version: StoredRow) => (frame = await target.recheck(matches[at]!, version)) !== null;
          if (await writer.delete(found, applies)) await report(frame);
        }
      }
    },
  );
}
