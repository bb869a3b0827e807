/**
 * Binds operators, and the constructs built on them: IN, ANY, BETWEEN, IS DISTINCT FROM, NULLIF and row comparisons.
 */
import type { A_Expr, Node } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import { type Routine, resolveOperator } from "../functions/index.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { arrayOf, castOf, commonType, type SqlType, TYPES, type Value } from "../types/index.ts";
import { localOf, midnightOf } from "../types/timestamps.ts";
import { coerce, coerceAll } from "./coerce.ts";
import { junction, negation } from "./conditionals.ts";
import { applied, computed, type Expression, invoke, isUntyped, relationsUsed } from "./expression.ts";
import type { Scope } from "./scope.ts";

const COMPARISONS: readonly string[] = ["=", "<", "<=", ">", ">="];
/**
 * Minimum length at which the list of an IN or ANY test is put into a hash set, once the same list is searched a second
 * time.
 */
const HASHED_LIST_LENGTH = 9;

/**
 * Returns the name of a function or an operator without the optional qualifier `pg_catalog`. Throws for any other
 * schema.
 */
export function builtInName(what: string, nodes: readonly Node[] | undefined): string {
  const names = namesOf(nodes);
  if (names.length === 1 || (names.length === 2 && names[0] === "pg_catalog")) return names.at(-1)!;
  throw new UnsupportedError(`the ${what} ${names.join(".")}`);
}

/** True if the operator `name` is a comparison between a timestamptz and a date or timestamp without a time zone. */
function mixesZones(name: string, a: SqlType, b: SqlType): boolean {
  const isMixed = a.category === "D" && b.category === "D" && (a === TYPES.timestamptz) !== (b === TYPES.timestamptz);
  return isMixed && (name === "<>" || COMPARISONS.includes(name));
}

/**
 * Converts a timestamptz to a timestamp in the session's time zone, or a date or timestamp to a timestamptz. Unlike a
 * cast, it does not check the range.
 */
function acrossZone(operand: Expression): Expression {
  const [type, sign] = operand.type === TYPES.timestamptz ? [TYPES.timestamp, 1] : [TYPES.timestamptz, -1];
  return computed({ type, label: "cast", operands: [operand], volatility: "stable" }, ([value], { execution }) => {
    const us = typeof value === "number" ? midnightOf(value) : (value as bigint | null);
    return us === null ? null : localOf(us, sign * (execution.environment.zoneUs ?? 0));
  });
}

function resolved(name: string, left: Expression, right: Expression): [Routine, Expression[]] {
  // If the left operand is a column, convert the right operand instead, so that an index on the column stays usable.
  if (mixesZones(name, left.type, right.type))
    return left.column ? resolved(name, left, acrossZone(right)) : resolved(name, acrossZone(left), right);
  const routine = resolveOperator(name, left.type, right.type);
  return [routine, coerceAll([left, right], routine.parameters)];
}

export function binary(name: string, a: Expression, b: Expression): Expression {
  const [routine, operands] = resolved(name, a, b);
  const [left, right] = operands as [Expression, Expression];
  const comparison = { operator: name, left, right, rightType: right.type, isList: false };
  return applied(name, routine, operands, COMPARISONS.includes(name) ? comparison : undefined);
}

/**
 * Builds `subject op ANY (list)`, or `subject op ALL (list)` if `isAny` is false, where `name` is the operator.
 * `listOf` receives the required element type, and returns the expression for the array.
 */
export function quantified(
  name: string,
  isAny: boolean,
  subject: Expression,
  element: SqlType,
  listOf: (element: SqlType) => Expression,
): Expression {
  if (mixesZones(name, subject.type, element)) return quantified(name, isAny, acrossZone(subject), element, listOf);
  const routine = resolveOperator(name, subject.type, element);
  if (routine.result !== TYPES.bool)
    throw new SqlError("42809", "op ANY/ALL (array) requires operator to yield boolean");
  const [leftType, rightType] = routine.parameters as [SqlType, SqlType];
  const left = coerce(subject, leftType);
  const right = listOf(rightType);
  const isMembership = name === (isAny ? "=" : "<>");
  const comparison = isAny && isMembership ? { operator: name, left, right, rightType, isList: true } : undefined;
  /** Caches a hash set of the keys of each list. The entry is null for a list that has been searched only once. */
  const tables = new WeakMap<readonly Value[], Set<string | null> | null>();
  const label = `${name} ${isAny ? "ANY" : "ALL"}`;
  const { volatility } = routine;
  return computed({ type: TYPES.bool, label, operands: [left, right], volatility, comparison }, (values, frame) => {
    const [value, list] = values as [Value, readonly Value[] | null];
    if (list === null) return null;
    if (isMembership && value !== null && list.length >= HASHED_LIST_LENGTH) {
      let keys = tables.get(list);
      if (keys === null)
        tables.set(list, (keys = new Set(list.map((item) => (item === null ? null : rightType.key(item))))));
      if (keys !== undefined) return keys.has(leftType.key(value)) ? isAny : keys.has(null) ? null : !isAny;
      tables.set(list, null);
    }
    let sawNull = false;
    for (const item of list) {
      const result = invoke(routine, [value, item], frame.execution.environment);
      if (result === isAny) return isAny;
      sawNull ||= result === null;
    }
    return sawNull ? null : !isAny;
  });
}

export function arrayExpression(element: SqlType, operands: readonly Expression[], modifier = -1): Expression {
  if (element.element) throw new UnsupportedError("multidimensional arrays");
  return computed({ type: arrayOf(element), modifier, label: "ARRAY", operands }, (values) => values);
}

function overArray(name: string, isAny: boolean, left: Expression, array: Expression): Expression {
  const element = isUntyped(array) ? TYPES.unknown : array.type.element;
  if (!element) throw new SqlError("42809", "op ANY/ALL (array) requires array on right side");
  return quantified(name, isAny, left, element, (type) => coerce(array, arrayOf(type)));
}

function commonTypeOrNull(expressions: readonly Expression[]): SqlType | null {
  const types = expressions.map(({ type }) => type);
  try {
    const common = commonType("IN", types);
    return types.every((type) => castOf(type, common, "implicit") !== null) ? common : null;
  } catch (error) {
    if (error instanceof SqlError && (error.code === "42804" || error.code === "42846")) return null;
    throw error;
  }
}

/**
 * Builds IN or NOT IN over a list. As in Postgres, the items that read no column of this query level become one array
 * if they have a common type. The remaining items are compared one by one.
 */
function inList(name: string, left: Expression, items: readonly Expression[], scope: Scope): Expression {
  const isAny = name === "=";
  const fixed = new Set(items.filter((item) => relationsUsed(item, scope).length === 0));
  const type = fixed.size > 1 ? commonTypeOrNull([left, ...fixed]) : null;
  const tests: Expression[] = [];
  if (type !== null && !type.element) {
    const elements = [...fixed].map((item) => coerce(item, type));
    tests.push(overArray(name, isAny, left, arrayExpression(type, elements)));
  } else fixed.clear();
  for (const item of items) if (!fixed.has(item)) tests.push(binary(name, left, item));
  return junction(isAny ? "OR" : "AND", tests);
}

export function nullTest(operand: Expression, isNull: boolean): Expression {
  const label = isNull ? "IS NULL" : "IS NOT NULL";
  return computed({ type: TYPES.bool, label, operands: [operand] }, ([value]) => (value === null) === isNull);
}

function distinct(a: Expression, b: Expression): Expression {
  if (b.constant === null && isUntyped(b)) return nullTest(a, false);
  if (a.constant === null && isUntyped(a)) return nullTest(b, false);
  const [routine, operands] = resolved("=", a, b);
  const { volatility } = routine;
  return computed({ type: TYPES.bool, label: "IS DISTINCT FROM", operands, volatility }, (values, frame) =>
    values.includes(null) ? values[0] !== values[1] : !routine.call(values, frame.execution.environment),
  );
}

function nullIf(a: Expression, b: Expression): Expression {
  const [routine, operands] = resolved("=", a, b);
  const { type, modifier } = operands[0]!;
  return computed({ type, modifier, label: "NULLIF", operands, volatility: routine.volatility }, (values, frame) =>
    invoke(routine, values, frame.execution.environment) === true ? null : values[0]!,
  );
}

/** Binds the fields of the row constructor `(a, b)` or `ROW(a, b)`. Returns null for any other node. */
export function fieldsOf(node: Node | undefined, scope: Scope): Expression[] | null {
  if (node === undefined || !("RowExpr" in node)) return null;
  if (node.RowExpr.args === undefined) throw new UnsupportedError("empty rows");
  return node.RowExpr.args.map((field) => scope.bind(field));
}

function pairwise(left: Expression[], right: Expression[], test: (a: Expression, b: Expression) => Expression) {
  if (left.length !== right.length) throw new SqlError("42601", "unequal number of entries in row expressions");
  return left.map((field, index) => test(field, right[index]!));
}

function compareRows(name: string, left: Expression[], right: Expression[]): Expression {
  const each = (operator: string) => pairwise(left, right, (a, b) => binary(operator, a, b));
  if (name === "=" || name === "<>") return junction(name === "=" ? "AND" : "OR", each(name));
  if (!COMPARISONS.includes(name)) throw new UnsupportedError(`the operator ${name} on rows`);
  const last = each(name).at(-1)!;
  const strict = each(name[0]!);
  const equal = each("=");
  const earlier = strict.slice(0, -1);
  if (earlier.length > 32 || [...left, ...right].some(({ volatility }) => volatility === "volatile"))
    throw new UnsupportedError("ordering comparisons of long or volatile rows");
  const whole = earlier.reduceRight(
    (rest, test, index) => junction("OR", [test, junction("AND", [equal[index]!, rest])]),
    last,
  );
  // The added test on the first field is implied by the whole row comparison. It lets an index serve keyset pagination.
  return junction("AND", [binary(`${name[0]}=`, left[0]!, right[0]!), whole]);
}

function itemsOf(node: Node | undefined): Node[] {
  return (node as { List: { items: Node[] } }).List.items;
}

export function bindOperator(node: A_Expr, scope: Scope): Expression {
  refuseOtherFields("an operator", node, ["kind", "name", "lexpr", "rexpr", "rexpr_list_start", "rexpr_list_end"]);
  const name = builtInName("operator", node.name);
  const left = () => scope.bind(node.lexpr!);
  const right = () => scope.bind(node.rexpr!);
  const rowOf = (side: Node | undefined) => fieldsOf(side, scope);
  const isRows = [node.lexpr, node.rexpr].every((side) => side !== undefined && "RowExpr" in side);
  switch (node.kind) {
    case "AEXPR_OP":
    case "AEXPR_LIKE":
    case "AEXPR_ILIKE": {
      if (isRows) return compareRows(name, rowOf(node.lexpr)!, rowOf(node.rexpr)!);
      if (node.lexpr !== undefined) return binary(name, left(), right());
      const operand = right();
      const routine = resolveOperator(name, null, operand.type);
      return applied(name, routine, coerceAll([operand], routine.parameters));
    }
    case "AEXPR_OP_ANY":
    case "AEXPR_OP_ALL":
      return overArray(name, node.kind === "AEXPR_OP_ANY", left(), right());
    case "AEXPR_DISTINCT":
    case "AEXPR_NOT_DISTINCT": {
      const test = isRows
        ? junction("OR", pairwise(rowOf(node.lexpr)!, rowOf(node.rexpr)!, distinct))
        : distinct(left(), right());
      return node.kind === "AEXPR_DISTINCT" ? test : negation(test);
    }
    case "AEXPR_NULLIF":
      return nullIf(left(), right());
    case "AEXPR_IN": {
      const items = itemsOf(node.rexpr);
      if (![node.lexpr!, ...items].every((item) => "RowExpr" in item))
        return inList(
          name,
          left(),
          items.map((item) => scope.bind(item)),
          scope,
        );
      const row = rowOf(node.lexpr)!;
      return junction(
        name === "=" ? "OR" : "AND",
        items.map((item) => compareRows(name, row, rowOf(item)!)),
      );
    }
    case "AEXPR_BETWEEN":
    case "AEXPR_NOT_BETWEEN": {
      const [low, high] = itemsOf(node.rexpr) as [Node, Node];
      const subject = left();
      const above = binary(">=", subject, scope.bind(low));
      const test = junction("AND", [above, binary("<=", isUntyped(subject) ? left() : subject, scope.bind(high))]);
      return node.kind === "AEXPR_BETWEEN" ? test : negation(test);
    }
    default:
      throw new UnsupportedError(node.kind === "AEXPR_SIMILAR" ? "SIMILAR TO" : "BETWEEN SYMMETRIC");
  }
}
