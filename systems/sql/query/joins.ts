/** Plans the order of a FROM clause's relations, and joins them by index lookups or hash tables. */
import type { Batches, Found } from "../execution.ts";
import { checkCount, type Expression, evaluateAll, type Frame, relationsUsed } from "../expressions/expression.ts";
import type { Relation, Scope, SortKey } from "../expressions/scope.ts";
import { choosePath, comparisonsOf, type Path, SCORES } from "./access.ts";
import { batchesOf, filtered, keyOfRow, type Memory, passes, sizeOfRow } from "./batches.ts";

export type Leaf = {
  readonly relation: Relation;
  /** The relations of the same level that it reads (LATERAL). */
  readonly needs: readonly Relation[];
  /** Null for a table. */
  readonly scan: Path["scan"] | null;
};

/** An inner join of its items. An item that is a group is the optional side of an outer join. */
export type Group = { readonly items: readonly (Leaf | Group)[]; readonly conditions: readonly Expression[] };

/** Extends a frame with the rows of more relations. */
type Extend = (frame: Frame) => Batches<Frame>;
/** Called once for each run, so that it can keep a hash table. */
type Step = (memory: Memory, wanted?: number) => Extend;

type Source = { readonly isOrdered: boolean; readonly open: Step };

/** Subqueries, functions and WITH queries are assumed to be small, and they have no index for lookups. */
const DERIVED_SCORE = SCORES.unique / 2;
/** A relation that a condition connects with the earlier ones goes before any cross product. */
const CONNECTED_SCORE = SCORES.unique * 10;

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

export function withRecord(frame: Frame, position: number, found: Found | undefined): Frame {
  const records = frame.records.slice();
  records[position] = found;
  return { execution: frame.execution, outer: frame.outer, records };
}

async function* attach(frame: Frame, { position }: Relation, rows: Batches<Found>): Batches<Frame> {
  for await (const batch of rows) yield batch.map((found) => withRecord(frame, position, found));
}

/** Reads the relation once, and finds the partners of each frame by the equalities among the conditions. */
function hashStep(
  relation: Relation,
  scan: Path["scan"],
  conditions: readonly Expression[],
  known: ReadonlySet<Relation>,
): Step {
  const { scope, position } = relation;
  const isLocal = (test: Expression) =>
    test.volatility !== "volatile" && relationsUsed(test, scope).every((used) => used === relation);
  const local = conditions.filter(isLocal);
  const others = conditions.filter((test) => !isLocal(test));
  const pairs = comparisonsOf(relation, others, known).filter(({ operator, isList }) => operator === "=" && !isList);
  const keyOf = async (sides: readonly Expression[], frame: Frame) => {
    const values = await evaluateAll(sides, frame);
    return values.includes(null) ? null : keyOfRow(sides, values);
  };
  const [inner, outer] = [pairs.map(({ left }) => left), pairs.map(({ right }) => right)];
  const build = async (frame: Frame, memory: Memory) => {
    const buckets = new Map<string | null, Found[]>();
    for await (const batch of filtered(attach(frame, relation, scan(frame)), local)) {
      for (const joined of batch) {
        const key = await keyOf(inner, joined);
        if (key === null) continue;
        memory.charge(sizeOfRow(joined.records[position]!.row) + key.length);
        if (!buckets.has(key)) buckets.set(key, []);
        buckets.get(key)!.push(joined.records[position]!);
      }
    }
    return buckets;
  };
  return (memory) => {
    let buckets: Map<string | null, Found[]> | undefined;
    return async function* (frame) {
      buckets ??= await build(frame, memory);
      const partners = buckets.size === 0 ? undefined : buckets.get(await keyOf(outer, frame));
      if (partners !== undefined)
        yield* filtered(attach(frame, relation, batchesOf(partners, frame.execution)), others);
    };
  };
}

function optionalStep({ open }: Source, conditions: readonly Expression[]): Step {
  return (memory) => {
    const extend = open(memory);
    async function* padded(frame: Frame): Batches<Frame> {
      let isMatched = false;
      for await (const batch of extend(frame)) {
        isMatched = true;
        yield batch;
      }
      if (!isMatched) yield [frame];
    }
    return (frame) => filtered(padded(frame), conditions);
  };
}

async function* chain(frames: Batches<Frame>, extend: Extend): Batches<Frame> {
  for await (const batch of frames) {
    for (const frame of batch) {
      await frame.execution.checkpoint();
      yield* extend(frame);
    }
  }
}

/** Cheap conditions first, so that subqueries and side effects happen for as few rows as possible. */
function byCost(conditions: readonly Expression[]): Expression[] {
  const costOf = ({ isAsync, volatility }: Expression) => (volatility === "volatile" ? 2 : isAsync ? 1 : 0);
  return conditions.toSorted((a, b) => costOf(a) - costOf(b));
}

/** `outside` is null for a whole FROM clause, and else holds the relations that are joined before the group. */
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
      steps.push(optionalStep(planGroup(scope, item, [], before), conditions));
      continue;
    }
    const scan = item.scan ?? path!.scan;
    if (isFirst) isOrdered = path?.isOrdered ?? false;
    // A sort reads everything, however few rows the query returns.
    const isLimited = isFirst && (order.length === 0 || isOrdered);
    if (isFirst || path?.isLookup || item.needs.length > 0)
      steps.push(
        (_memory, wanted) => (frame) =>
          filtered(attach(frame, item.relation, scan(frame, isLimited ? wanted : undefined)), conditions),
      );
    else steps.push(hashStep(item.relation, scan, conditions, before));
  }

  if (steps.length === 1) return { isOrdered, open: steps[0]! };
  const open: Step = (memory, wanted) => {
    const [first, ...rest] = steps.map((step) => step(memory, wanted));
    return (frame) => rest.reduce(chain, first!(frame));
  };
  return { isOrdered, open };
}

/**
 * Evaluates a group's conditions again for a frame in which a locked row was replaced by a newer version, as Postgres
 * does under READ COMMITTED. The other relations keep their rows, and an optional side that stops matching becomes
 * null.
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
