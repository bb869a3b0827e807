/** Plans how an UPDATE or DELETE finds the rows that it applies to. */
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
  /** The scope in which SET and RETURNING are bound. */
  readonly scope: Scope;
  /**
   * Yields a frame for each match in the statement's snapshot. The frame's first record is the row of the target table.
   * A join may yield the same target row several times.
   */
  matches(execution: Execution): Batches<Frame>;
  /**
   * Returns `frame` with the target row replaced by its newer version `found`, or null if that version no longer
   * satisfies the conditions.
   */
  recheck(frame: Frame, found: Found): Promise<Frame | null>;
};

type Clauses = {
  readonly relation: RangeVar;
  readonly from?: readonly Node[] | undefined;
  readonly where?: Node | undefined;
};

/**
 * Binds the target table and the FROM (or USING) and WHERE clauses of an UPDATE or DELETE. `parent` is the statement's
 * root scope.
 */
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
