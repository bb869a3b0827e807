/**
 * Chooses the access path for a table: an index scan or a sequential scan. There are no statistics, so it picks the
 * index that the conditions constrain most.
 */
import { compareBytes } from "../../kit/byte-string.ts";
import type { Index } from "../catalog/table.ts";
import type { Batches, Found, Outline } from "../execution.ts";
import { bindCondition } from "../expressions/bind.ts";
import { conjunctsOf } from "../expressions/conditionals.ts";
import {
  type Comparison,
  type Expression,
  evaluateAll,
  type Frame,
  isSame,
  relationsUsed,
} from "../expressions/expression.ts";
import { namespaceOf, type Relation, type SortKey } from "../expressions/scope.ts";
import { keyPart } from "../storage/keys.ts";
import { scanTable } from "../storage/scan.ts";
import { isSameType, TYPES, type Value } from "../types/index.ts";

const MIRRORED: { readonly [operator: string]: string } = { "=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<=" };

export const SCORES = { unique: 100, equality: 10, list: 8, bound: 3, order: 2, partial: 4 } as const;

export type Path = {
  readonly score: number;
  /** True if this access path returns rows in the requested sort order. */
  readonly isOrdered: boolean;
  /** True if the scan's index keys depend on other relations of the same query level, as in a lookup join. */
  readonly isLookup: boolean;
  /** True if the scan uses only equalities with single values: no range, no list and no partial index. */
  readonly isEquality: boolean;
  readonly outline: Outline;
  /** Yields a superset of the rows that satisfy the conditions, so the caller must still filter them. */
  scan(frame: Frame, wanted?: number): Batches<Found>;
};

/**
 * Returns the comparisons in `conditions` whose left side reads only `relation`, and whose right side reads only the
 * `known` relations. The sides are swapped where necessary.
 */
export function comparisonsOf(
  relation: Relation,
  conditions: readonly Expression[],
  known: ReadonlySet<Relation>,
): Comparison[] {
  const used = (side: Expression) => relationsUsed(side, relation.scope);
  return conditions
    .flatMap(({ comparison, volatility }) => {
      if (comparison === undefined || volatility === "volatile") return [];
      const { operator, left, right, isList } = comparison;
      if (isList) return [comparison];
      return [comparison, { operator: MIRRORED[operator]!, left: right, right: left, rightType: left.type, isList }];
    })
    .filter(({ left, right }) => {
      const own = used(left);
      return own.length === 1 && own[0] === relation && used(right).every((other) => known.has(other));
    });
}

/**
 * If the expression is a plain column of `relation`, returns its position, and otherwise -1. A cast to another type
 * also gives -1, except from varchar to text, because even a cast that keeps the value may change the sort order.
 */
function positionIn(relation: Relation, { column, type }: Expression): number {
  if (column?.relation !== relation) return -1;
  const stored = relation.table!.columns[column.index]!.type;
  return isSameType(stored, type) || (stored === TYPES.varchar && type === TYPES.text) ? column.index : -1;
}

/**
 * True if the index contains every row that satisfies `conditions`: either it is not partial, or the conditions imply
 * its predicate.
 */
function isCovered(relation: Relation, index: Index, conditions: readonly Expression[]): boolean {
  if (index.predicate === null) return true;
  const { scope } = relation;
  const names = namespaceOf(relation);
  const { table } = relation;
  const aliased = { ...names, relations: [{ ...relation, name: table!.name }] };
  const predicate = scope.withVisible(aliased, () => bindCondition(index.predicate!, scope, "index predicates"));
  const isImplied = (part: Expression, condition: Expression) => {
    const { comparison } = condition;
    const isCompared =
      part.label === "IS NOT NULL" &&
      [comparison?.left, comparison?.left.uncast].some((left) => left && isSame(part.operands[0]!, left));
    return isCompared || isSame(part, condition);
  };
  return conjunctsOf(predicate).every((part) => conditions.some((condition) => isImplied(part, condition)));
}

/**
 * Returns the scan direction in which the index yields rows in `order`, or null if there is none. `fixed` lists the
 * columns that the conditions restrict to a single value.
 */
function directionOf(relation: Relation, index: Index, fixed: readonly number[], order: readonly SortKey[]) {
  const columns = index.columns.filter((column) => !fixed.includes(column));
  const keys = order.filter(({ expression }) => !fixed.includes(positionIn(relation, expression)));
  const isBackward = keys[0]?.isDescending ?? false;
  const fits = keys.every(({ expression, isDescending, isNullsFirst }, at) => {
    const column = positionIn(relation, expression);
    if (column !== columns[at] || isDescending !== isBackward) return false;
    return isNullsFirst === isBackward || relation.table!.columns[column]!.isNotNull;
  });
  return order.length > 0 && fits ? { isBackward } : null;
}

function nameOf({ table, name }: Relation): string {
  return name === table!.name ? name : `${table!.name} ${name}`;
}

function pathOf(relation: Relation, index: Index, comparisons: readonly Comparison[], order: readonly SortKey[]): Path {
  const on = (column: number | undefined) => comparisons.filter(({ left }) => positionIn(relation, left) === column);
  const equalities: Comparison[] = [];
  for (const column of index.columns) {
    const tests = on(column).filter(({ operator }) => operator === "=");
    // Use at most one IN list for the index key, because a second list would multiply the number of lookups.
    const test =
      tests.find(({ isList }) => !isList) ?? (equalities.some(({ isList }) => isList) ? undefined : tests[0]);
    if (test === undefined) break;
    equalities.push(test);
  }
  const next = on(index.columns[equalities.length]);
  const low = next.find(({ operator }) => operator[0] === ">");
  const high = next.find(({ operator }) => operator[0] === "<");
  const tests = [...equalities, low, high].filter((test) => test !== undefined);
  const operands = tests.map(({ right }) => right);
  const fixed = index.columns.filter((_, at) => equalities[at]?.isList === false);
  const direction = directionOf(relation, index, fixed, order);

  let score = (tests.length - equalities.length) * SCORES.bound + (direction === null ? 0 : SCORES.order);
  if (index.isUnique && equalities.length === index.columns.length) score += SCORES.unique;
  for (const { isList } of equalities) score += isList ? SCORES.list : SCORES.equality;
  if (index.predicate !== null) score += SCORES.partial;

  const read = (frame: Frame, values: readonly Value[], wanted: number | undefined): Batches<Found> => {
    let prefixes = values.includes(null) ? [] : [""];
    for (const [at, { isList, rightType }] of equalities.entries()) {
      if (!isList) {
        const part = keyPart(rightType, values[at]!);
        prefixes = prefixes.map((prefix) => prefix + part);
        continue;
      }
      const items = ((values[at] ?? []) as readonly Value[]).filter((item) => item !== null);
      const distinct = [...new Set(items.map((item) => keyPart(rightType, item)))].sort(compareBytes);
      prefixes = prefixes.flatMap((prefix) => distinct.map((part) => prefix + part));
    }
    const bound = (test: Comparison | undefined) =>
      test === undefined
        ? null
        : { part: keyPart(test.rightType, values[tests.indexOf(test)]!), isInclusive: test.operator.endsWith("=") };
    return scanTable(frame.execution, relation.table!, {
      index,
      prefixes,
      length: equalities.length,
      low: bound(low),
      high: bound(high),
      isBackward: direction?.isBackward ?? false,
      limitHint: wanted,
    });
  };
  async function* readLater(frame: Frame, values: Promise<Value[]>, wanted: number | undefined): Batches<Found> {
    yield* read(frame, await values, wanted);
  }
  return {
    score,
    isOrdered: direction !== null,
    isEquality: fixed.length === tests.length && index.predicate === null,
    outline: {
      text: `Index Scan ${direction?.isBackward ? "Backward " : ""}using ${index.name} on ${nameOf(relation)}`,
      details: { "Index Key": [...new Set(tests.map(({ left }) => left))] },
    },
    isLookup: operands.some((operand) => relationsUsed(operand, relation.scope).length > 0),
    scan(frame, wanted) {
      const values = evaluateAll(operands, frame);
      return values instanceof Promise ? readLater(frame, values, wanted) : read(frame, values, wanted);
    },
  };
}

/**
 * Returns the access path with the highest score for a table. `known` are the relations that are joined before it,
 * whose values an index lookup may use.
 */
export function choosePath(
  relation: Relation,
  conditions: readonly Expression[],
  known: ReadonlySet<Relation>,
  order: readonly SortKey[],
): Path {
  const table = relation.table!;
  const comparisons = comparisonsOf(relation, conditions, known);
  let best: Path = {
    score: 0,
    isOrdered: false,
    isLookup: false,
    isEquality: false,
    outline: { text: `Seq Scan on ${nameOf(relation)}` },
    scan: (frame) => scanTable(frame.execution, table, null),
  };
  for (const index of table.readableIndexes) {
    if (!isCovered(relation, index, conditions)) continue;
    const path = pathOf(relation, index, comparisons, order);
    if (path.score > best.score) best = path;
  }
  return best;
}
