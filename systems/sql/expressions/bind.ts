/** Binds the parse tree of an expression: resolves its names and types, and builds the closure that evaluates it. */
import type { A_ArrayExpr, A_Indirection, BooleanTest, CaseExpr, MinMaxExpr, Node, TypeCast } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import { kindOf, namesOf, refuseOtherFields } from "../syntax.ts";
import { firstIndexOf } from "../types/catalogue.ts";
import { constantOf, requireComparable, type SqlType, TYPES, typeOfName, type Value } from "../types/index.ts";
import { bindCall, bindValueFunction, readsSet } from "./calls.ts";
import { coerce, fitted, required, tryCoerce, typed, unify } from "./coerce.ts";
import { choice, coalesce, junction, negation, sharing } from "./conditionals.ts";
import { computed, constant, type Expression } from "./expression.ts";
import { arrayExpression, binary, bindOperator, fieldsOf, nullTest } from "./operators.ts";
import type { Scope } from "./scope.ts";
import { bindSubquery, STORED_CLAUSES } from "./subqueries.ts";

const FEATURES: { readonly [kind: string]: string } = {
  RowExpr: "row values",
  GroupingFunc: "GROUPING",
  GroupingSet: "grouping sets",
  NamedArgExpr: "named arguments",
  CurrentOfExpr: "WHERE CURRENT OF",
  XmlExpr: "XML",
};

/**
 * Binds an expression that occurs in `clause`. The clause is named as in Postgres's error messages, such as "WHERE" or
 * "check constraints".
 */
export function bindExpression(node: Node, scope: Scope, clause: string): Expression {
  const before = scope.clause;
  scope.clause = clause;
  const expression = scope.bind(node);
  scope.clause = before;
  scope.binder.failure ??= expression.failure;
  if (expression.volatility === "volatile") for (const level of scope.levels()) level.isVolatile = true;
  return expression;
}

export function bindCondition(node: Node, scope: Scope, clause: string): Expression {
  const construct = { "JOIN conditions": "JOIN/ON", "check constraints": "CHECK", "index predicates": "WHERE" }[clause];
  return required(bindExpression(node, scope, clause), TYPES.bool, construct ?? clause);
}

export function bindNode(node: Node, scope: Scope): Expression {
  const bindAll = (nodes: readonly Node[] = []) => nodes.map((operand) => scope.bind(operand));
  if ("ColumnRef" in node) {
    const names = namesOf(node.ColumnRef.fields);
    if ("A_Star" in node.ColumnRef.fields!.at(-1)!) throw new UnsupportedError("whole-row references");
    if (scope.clause === "DEFAULT expressions")
      throw new SqlError("0A000", "cannot use column reference in DEFAULT expression");
    return scope.column(names, node.ColumnRef.location).expression;
  }
  if ("A_Const" in node) {
    const { type, value } = constantOf(node.A_Const);
    const { zoneUs = 0, isDefining } = scope.binder.catalog;
    if (zoneUs === 0) return constant(type, value);
    // Literals in stored expressions are parsed in UTC, so that they mean the same in every session. While such an
    // expression is being defined, NaN requires a time literal to state its offset.
    return {
      ...constant(type, value),
      zoneUs: !(scope.clause in STORED_CLAUSES) ? zoneUs : isDefining ? Number.NaN : 0,
    };
  }
  if ("ParamRef" in node) return scope.binder.parameters.reference(node.ParamRef.number ?? 0);
  if ("A_Expr" in node) return bindOperator(node.A_Expr, scope);
  if ("TypeCast" in node) return bindCast(node.TypeCast, scope);
  if ("FuncCall" in node) return bindCall(node.FuncCall, scope);
  if ("SQLValueFunction" in node) return bindValueFunction(node.SQLValueFunction, scope);
  if ("SubLink" in node) return bindSubquery(node.SubLink, scope);
  if ("CaseExpr" in node) return withoutSets("CASE", bindCase(node.CaseExpr, scope), scope);
  if ("CoalesceExpr" in node) return withoutSets("COALESCE", coalesce(bindAll(node.CoalesceExpr.args)), scope);
  if ("MinMaxExpr" in node) return extreme(node.MinMaxExpr, bindAll(node.MinMaxExpr.args));
  if ("BooleanTest" in node) return booleanTest(node.BooleanTest, scope.bind(node.BooleanTest.arg!));
  if ("A_ArrayExpr" in node) return bindArray(node.A_ArrayExpr, scope, null);
  if ("A_Indirection" in node) return bindSubscripts(node.A_Indirection, scope);
  if ("CollateClause" in node)
    return collated(scope.bind(node.CollateClause.arg!), namesOf(node.CollateClause.collname));
  if ("BoolExpr" in node) {
    const { boolop, args } = node.BoolExpr;
    if (boolop === "NOT_EXPR") return negation(scope.bind(args![0]!));
    const label = boolop === "AND_EXPR" ? "AND" : "OR";
    return junction(
      label,
      args!.map((operand) => required(scope.bind(operand), TYPES.bool, label)),
    );
  }
  if ("NullTest" in node) {
    const { arg, nulltesttype } = node.NullTest;
    const fields = fieldsOf(arg, scope) ?? [scope.bind(arg!)];
    return junction(
      "AND",
      fields.map((field) => nullTest(field, nulltesttype === "IS_NULL")),
    );
  }
  if ("SetToDefault" in node) throw new SqlError("42601", "DEFAULT is not allowed in this context");
  throw new UnsupportedError(FEATURES[kindOf(node)] ?? `expressions of the kind ${kindOf(node)}`);
}

/**
 * Validates a COLLATE clause, and returns the operand unchanged. Only "default", "C" and "POSIX" are accepted, which
 * all equal the database's collation.
 */
function collated(operand: Expression, names: readonly string[]): Expression {
  if (!/^(pg_catalog\.)?(default|C|POSIX)$/.test(names.join(".")))
    throw new UnsupportedError(`COLLATE ${names.at(-1)}`);
  if ("SX".includes((operand.type.element ?? operand.type).category)) return operand;
  throw new SqlError("42804", `collations are not supported by type ${operand.type.displayName}`);
}

function withoutSets(construct: string, expression: Expression, scope: Scope): Expression {
  if (readsSet(expression, scope))
    throw new SqlError("0A000", `set-returning functions are not allowed in ${construct}`);
  return expression;
}

function bindCast({ arg, typeName }: TypeCast, scope: Scope): Expression {
  const { type, modifier } = typeOfName(typeName!, scope.binder.catalog.type);
  const operand =
    type.element && "A_ArrayExpr" in arg! ? bindArray(arg.A_ArrayExpr, scope, type.element) : scope.bind(arg!);
  return fitted(coerce(operand, type, "explicit"), modifier, true);
}

/**
 * Binds `ARRAY[...]`. `element` is the target element type if the array is the direct operand of a cast, and null
 * otherwise.
 */
function bindArray(node: A_ArrayExpr, scope: Scope, element: SqlType | null): Expression {
  const items = (node.elements ?? []).map((item) => scope.bind(item));
  if (items.some(({ type }) => type.element)) throw new UnsupportedError("multidimensional arrays");
  if (element !== null)
    return arrayExpression(
      element,
      items.map((item) => coerce(item, element, "explicit")),
    );
  if (items.length === 0) throw new SqlError("42P18", "cannot determine type of empty array");
  const { type, modifier, operands } = unify("ARRAY", items);
  return arrayExpression(type, operands, modifier);
}

function bindCase(node: CaseExpr, scope: Scope): Expression {
  refuseOtherFields("CASE", node, ["arg", "args", "defresult"]);
  const build = (subject?: Expression): Expression => {
    const tests: Expression[] = [];
    const results: Expression[] = [];
    for (const branch of node.args!) {
      if (!("CaseWhen" in branch)) throw new UnsupportedError(`CASE with ${kindOf(branch)}`);
      const test = scope.bind(branch.CaseWhen.expr!);
      tests.push(required(subject === undefined ? test : binary("=", subject, test), TYPES.bool, "CASE/WHEN"));
      results.push(scope.bind(branch.CaseWhen.result!));
    }
    return choice(tests, results, node.defresult && scope.bind(node.defresult));
  };
  return node.arg === undefined ? build() : sharing(typed(scope.bind(node.arg)), build);
}

function extreme({ op }: MinMaxExpr, items: readonly Expression[]): Expression {
  const [label, sign] = op === "IS_GREATEST" ? ["GREATEST", 1] : ["LEAST", -1];
  const { type, modifier, operands } = unify(label, items);
  requireComparable(type, "ordering");
  return computed({ type, modifier, label, operands }, (values) =>
    values.reduce((best, value) =>
      best === null || (value !== null && sign * type.compare(value, best) > 0) ? value : best,
    ),
  );
}

function booleanTest({ booltesttype }: BooleanTest, operand: Expression): Expression {
  const label = booltesttype!.replaceAll("_", " ");
  const sought = label.endsWith("UNKNOWN") ? null : label.endsWith("TRUE");
  const isNegated = label.includes("NOT");
  const operands = [required(operand, TYPES.bool, label)];
  return computed({ type: TYPES.bool, label, operands }, ([value]) => (value === sought) !== isNegated);
}

function bindSubscripts({ arg, indirection = [] }: A_Indirection, scope: Scope): Expression {
  const [subscript] = indirection;
  if (subscript === undefined || !("A_Indices" in subscript)) throw new UnsupportedError("fields of composite values");
  if (subscript.A_Indices.is_slice) throw new UnsupportedError("array slices");
  const array = scope.bind(arg!);
  const isName = array.type === TYPES.name;
  const element = isName ? TYPES.char : array.type.element;
  const first = isName ? 0 : firstIndexOf((array.uncast ?? array).type);
  if (!element || indirection.length > 1) throw new UnsupportedError(`this subscript of ${array.type.displayName}`);
  const index = tryCoerce(scope.bind(subscript.A_Indices.uidx!), TYPES.int4, "assignment");
  if (index === null) throw new SqlError("42804", "array subscript must have type integer");
  return computed({ type: element, modifier: array.modifier, label: "[]", operands: [array, index] }, ([items, at]) =>
    items === null || at === null ? null : ((items as readonly Value[])[(at as number) - first] ?? null),
  );
}
