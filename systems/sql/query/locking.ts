/** Implements FOR UPDATE and the other row-locking clauses of SELECT. */
import type { LockingClause, Node, RangeVar } from "libpg-query";
import type { LockMode } from "../../transactions/locking.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { Batches } from "../execution.ts";
import { type Frame, relationsUsed } from "../expressions/expression.ts";
import type { Relation, Scope } from "../expressions/scope.ts";
import { lockRows } from "../storage/row-locks.ts";
import { type Group, recheck, withRecord } from "./joins.ts";

/** The row lock strengths, from weakest to strongest. If several clauses apply to one table, the strongest is used. */
const STRENGTHS = [
  { strength: "LCS_FORKEYSHARE", mode: "key-share", name: "FOR KEY SHARE" },
  { strength: "LCS_FORSHARE", mode: "share", name: "FOR SHARE" },
  { strength: "LCS_FORNOKEYUPDATE", mode: "no-key-update", name: "FOR NO KEY UPDATE" },
  { strength: "LCS_FORUPDATE", mode: "update", name: "FOR UPDATE" },
] as const;
const POLICIES = [
  { policy: "LockWaitBlock", wait: "wait" },
  { policy: "LockWaitSkip", wait: "skip" },
  { policy: "LockWaitError", wait: "nowait" },
] as const;

export type RowLock = {
  readonly relation: Relation;
  readonly mode: LockMode;
  readonly wait: "wait" | "skip" | "nowait";
};

function clausesOf(nodes: readonly Node[]): LockingClause[] {
  return nodes.map((node) => (node as { LockingClause: LockingClause }).LockingClause);
}

export function nameOfLocking(nodes: readonly Node[]): string {
  return STRENGTHS.find(({ strength }) => strength === clausesOf(nodes)[0]!.strength)!.name;
}

export function bindLocks(nodes: readonly Node[], scope: Scope, group: Group): RowLock[] {
  const name = nameOfLocking(nodes);
  const clauses = clausesOf(nodes).map((clause) => {
    const named = clause.lockedRels?.map((node) => {
      const { schemaname, relname } = (node as { RangeVar: RangeVar }).RangeVar;
      if (schemaname !== undefined) throw new SqlError("42601", `${name} must specify unqualified relation names`);
      const relation = scope.relations.find((one) => one.name === relname);
      if (relation === undefined)
        throw new SqlError("42P01", `relation "${relname}" in ${name} clause not found in FROM clause`);
      if (relation.table === null) throw new UnsupportedError(`${name} of something other than a table`);
      return relation;
    });
    return { ...clause, relations: named ?? scope.relations };
  });
  return scope.relations.flatMap((relation) => {
    const own = clauses.filter(({ relations }) => relations.includes(relation));
    if (own.length === 0 || relation.kind === "rows" || relation.kind === "value") return [];
    if (relation.table === null) throw new UnsupportedError(`${name} of a subquery or catalogue relation`);
    if (!group.items.some((item) => "relation" in item && item.relation === relation)) {
      // Postgres allows this lock if a condition reduces the outer join to an inner join. So if a condition reads the
      // relation, report an unsupported feature instead of Postgres's error.
      const message = `${name} cannot be applied to the nullable side of an outer join`;
      const isTested = group.conditions.some((test) => relationsUsed(test, scope).includes(relation));
      throw isTested
        ? new UnsupportedError(`${name} on the nullable side of an outer join`)
        : new SqlError("0A000", message);
    }
    scope.binder.writeCommand ??= `SELECT ${name}`;
    const { mode } = STRENGTHS.findLast(({ strength }) => own.some((clause) => clause.strength === strength))!;
    const { wait } = POLICIES.findLast(({ policy }) => own.some((clause) => clause.waitPolicy === policy))!;
    return [{ relation, mode, wait }];
  });
}

/**
 * Locks the rows of a batch of frames, and returns the frames that remain. A frame is dropped if its row is skipped
 * (SKIP LOCKED) or deleted, or if the row's latest version no longer satisfies the conditions.
 */
async function lockBatch(batch: readonly Frame[], locks: readonly RowLock[], group: Group): Promise<Frame[]> {
  const { execution } = batch[0]!;
  let current = batch.map((frame) => ({ frame, isChanged: false }));
  for (const { relation, mode, wait } of locks) {
    const { position, table } = relation;
    const before = current.map(({ frame }) => frame.records[position]!);
    const after = await lockRows(execution, table!, before, mode, wait);
    current = current.flatMap((entry, index) => {
      const found = after[index]!;
      if (found === null) return [];
      return found === before[index]
        ? [entry]
        : [{ frame: { ...entry.frame, ...withRecord(entry.frame, position, found) }, isChanged: true }];
    });
  }
  const frames: Frame[] = [];
  for (const { frame, isChanged } of current) {
    const kept = isChanged ? await recheck(group, frame) : frame;
    if (kept !== null) frames.push(isChanged ? { ...frame, ...kept } : kept);
  }
  return frames;
}

/**
 * Locks the rows of `frames`, but no more than the consumer reads: the first `wanted` rows in batches, and any further
 * rows one at a time.
 */
export async function* locked(
  frames: Batches<Frame>,
  locks: readonly RowLock[],
  group: Group,
  wanted: number,
): Batches<Frame> {
  let missing = wanted;
  for await (const batch of frames) {
    for (let start = 0; start < batch.length; ) {
      // With several locked tables, handle one joined row at a time. Postgres locks in that order, and the order
      // determines which deadlocks can occur.
      const part = batch.slice(start, start + (locks.length > 1 ? 1 : Math.max(missing, 1)));
      start += part.length;
      const kept = await lockBatch(part, locks, group);
      missing -= kept.length;
      if (kept.length > 0) yield kept;
    }
  }
}
