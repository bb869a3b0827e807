/** The rows that an UPDATE or DELETE applies to. */
import type { Node, RangeVar } from "libpg-query";
import type { Table } from "../catalog/table.ts";
import { SqlError } from "../errors.ts";
import type { Batches, Execution, Found, Outline } from "../execution.ts";
import { type Frame, frameBelow, frameOf } from "../expressions/expression.ts";
import type { Scope } from "../expressions/scope.ts";
import { Memory } from "./batches.ts";
import { bindFrom, fromTable, withWhere } from "./from.ts";
import { leavesOf, planGroup, recheck, withRecord } from "./joins.ts";

export type Target = {
  readonly table: Table;
  readonly outline: Outline;
  /** For SET and RETURNING. */
  readonly scope: Scope;
  /** The first record of each frame is a row of the table in the snapshot. A join may give a row several times. */
  matches(execution: Execution): Batches<Frame>;
  /** The frame with a newer version of the table's row, or null if that does not match. */
  recheck(frame: Frame, found: Found): Promise<Frame | null>;
};

type Clauses = {
  readonly relation: RangeVar;
  readonly from?: readonly Node[] | undefined;
  readonly where?: Node | undefined;
};

/** `parent` is the statement's outermost level. */
export function planTarget(parent: Scope, { relation, from = [], where }: Clauses): Target {
  const scope = parent.child();
  const joined = bindFrom(from, scope, fromTable(relation, scope));
  const target = scope.relations[0]!;
  if (leavesOf(joined).some(({ needs }) => needs.includes(target))) {
    const hint = `There is an entry for table "${target.name}", but it cannot be referenced from this part of the query.`;
    throw new SqlError("42P10", `invalid reference to FROM-clause entry for table "${target.name}"`, { hint });
  }
  const group = withWhere(joined, where, scope);
  const { open, outline } = planGroup(scope, group, []);
  return {
    table: target.table!,
    scope,
    outline,
    matches: (execution) => open(new Memory(execution))(frameBelow(frameOf(execution))),
    recheck: (frame, found) => recheck(group, withRecord(frame, 0, found)),
  };
}
