/** Chooses the join order of a FROM clause's relations, and the method of each join. */
import type { Outline } from "../execution.ts";
import { checkCount, type Expression, type Frame, relationsUsed } from "../expressions/expression.ts";
import type { Relation, Scope, SortKey } from "../expressions/scope.ts";
import { choosePath, type Path, SCORES } from "./access.ts";
import { batchesOf, filtered, passes } from "./batches.ts";
import { attach, chain, hashJoin, lookupJoin, optionalStep, type Step, withRecord } from "./join-steps.ts";

export { withRecord };

export type Leaf = {
  readonly relation: Relation;
  /**
   * The relations of the same FROM clause that this relation reads through LATERAL references. They must be joined
   * first.
   */
  readonly needs: readonly Relation[];
  /**
   * Produces the rows of a derived relation, such as a subquery. Null for a table, whose access path the planner
   * chooses.
   */
  readonly scan: Path["scan"] | null;
  readonly outline?: Outline;
};

/**
 * An inner join of `items` under `conditions`. An item that is itself a Group is the nullable side of an outer join.
 */
export type Group = { readonly items: readonly (Leaf | Group)[]; readonly conditions: readonly Expression[] };

type Source = { readonly isOrdered: boolean; readonly open: Step; readonly outline: Outline };

/**
 * The join-order score of subqueries, functions and WITH queries. It is high so that they are joined early: they are
 * assumed to be small, and have no index for lookups.
 */
const DERIVED_SCORE = SCORES.unique / 2;
/**
 * Bonus to the join-order score of a relation that a condition links to an already joined relation, so that it is
 * joined before any cross product.
 */
const CONNECTED_SCORE = SCORES.unique * 10;

const RESULT: Outline = { text: "Result" };

export function leavesOf(item: Leaf | Group): Leaf[] {
  return "items" in item ? item.items.flatMap(leavesOf) : [item];
}

function needsOf(item: Leaf | Group, scope: Scope): readonly Relation[] {
  if (!("items" in item)) return item.needs;
  const own = leavesOf(item).map(({ relation }) => relation);
  const used = [
    ...item.items.flatMap((inner) => needsOf(inner, scope)),
    ...item.conditions.flatMap((test) => relationsUsed(test, scope)),
  ];
  return used.filter((relation) => !own.includes(relation));
}

/**
 * Sorts conditions from cheap to expensive, so that subqueries and volatile functions run for as few rows as possible.
 */
function byCost(conditions: readonly Expression[]): Expression[] {
  const costOf = ({ isAsync, volatility }: Expression) => (volatility === "volatile" ? 2 : isAsync ? 1 : 0);
  return conditions.toSorted((a, b) => costOf(a) - costOf(b));
}

/**
 * Plans the joins of `group`, greedily picking the relation with the highest score next. `outside` is null for a whole
 * FROM clause. For the nullable side of an outer join, it holds the relations that are joined earlier.
 */
export function planGroup(
  scope: Scope,
  group: Group,
  order: readonly SortKey[],
  outside: ReadonlySet<Relation> | null = null,
): Source {
  checkCount(group.conditions.length, "conditions joined by AND");
  const known = new Set(outside);
  const items = new Set(group.items);
  const pending = new Map(byCost(group.conditions).map((test) => [test, relationsUsed(test, scope)]));
  const takeReady = (): Expression[] => {
    const ready = [...pending.keys()].filter(
      (test) =>
        pending.get(test)!.every((used) => known.has(used)) && (test.volatility !== "volatile" || items.size === 0),
    );
    for (const test of ready) pending.delete(test);
    return ready;
  };
  const steps: Step[] = [];
  const gate = takeReady();
  if (gate.length > 0 || items.size === 0)
    steps.push(() => (frame) => filtered(batchesOf([frame], frame.execution), gate));
  let isOrdered = false;
  let outline: Outline | null = null;

  while (items.size > 0) {
    const isFirst = outside === null && known.size === 0;
    const before = new Set(known);
    const rate = (item: Leaf | Group) => {
      if ("items" in item) return { item, score: -1, path: null };
      const { relation } = item;
      const path = item.scan === null ? choosePath(relation, [...pending.keys()], before, isFirst ? order : []) : null;
      const connects = (used: Relation[]) => used.includes(relation) && used.some((other) => known.has(other));
      return {
        item,
        path,
        score: (path?.score ?? DERIVED_SCORE) + ([...pending.values()].some(connects) ? CONNECTED_SCORE : 0),
      };
    };
    const candidates = [...items].filter((item) => needsOf(item, scope).every((needed) => known.has(needed))).map(rate);
    const { item, path } = candidates.reduce((best, other) => (other.score > best.score ? other : best));
    items.delete(item);
    for (const { relation } of leavesOf(item)) known.add(relation);
    const conditions = takeReady();
    if ("items" in item) {
      const side = planGroup(scope, item, [], before);
      steps.push(optionalStep(side.open, conditions));
      outline = { text: "Left Join", details: { Filter: conditions }, inputs: [outline ?? RESULT, side.outline] };
      continue;
    }
    const scan = item.scan ?? path!.scan;
    if (isFirst) isOrdered = path?.isOrdered ?? false;
    // Pass the row limit to the first scan only if no sort follows, because a sort reads all rows however few the query
    // returns.
    const isLimited = isFirst && (order.length === 0 || isOrdered);
    const read = item.outline ?? path!.outline;
    if (isFirst || item.needs.length > 0) {
      steps.push(
        (_memory, wanted) => (frame) =>
          filtered(attach(frame, item.relation, scan(frame, isLimited ? wanted : undefined)), conditions),
      );
      const own: Outline = { ...read, details: { ...read.details, Filter: conditions } };
      outline = outline === null ? own : { text: "Nested Loop", inputs: [outline, own] };
      continue;
    }
    const { step, ...join } = path?.isLookup
      ? lookupJoin(item.relation, path, conditions, before)
      : hashJoin(item.relation, scan, conditions, before);
    steps.push(step);
    outline = { ...join, inputs: outline === null ? [read] : [outline, read] };
  }

  if (outline === null || gate.length > 0)
    outline = { ...RESULT, details: { "One-Time Filter": gate }, inputs: outline ? [outline] : [] };
  if (steps.length === 1) return { isOrdered, outline, open: steps[0]! };
  const open: Step = (memory, wanted) => {
    const [first, ...rest] = steps.map((step) => step(memory, wanted));
    return (frame) => rest.reduce(chain, first!(frame));
  };
  return { isOrdered, outline, open };
}

/**
 * Re-evaluates a group's conditions after a locked row in the frame was replaced by a newer version, as Postgres does
 * under READ COMMITTED. Returns null if the frame no longer matches. The other relations keep their rows, except that
 * the nullable side of an outer join becomes null if it stops matching.
 */
export async function recheck(group: Group, changed: Frame): Promise<Frame | null> {
  let frame = changed;
  for (const item of group.items) {
    if (!("items" in item)) {
      if (frame.records[item.relation.position] === undefined) return null;
      continue;
    }
    const without = (rest: Frame, { relation }: Leaf) => withRecord(rest, relation.position, undefined);
    frame = (await recheck(item, frame)) ?? leavesOf(item).reduce(without, frame);
  }
  return (await passes(byCost(group.conditions), frame)) ? frame : null;
}
