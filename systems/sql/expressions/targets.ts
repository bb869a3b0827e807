/** Binds the select list and RETURNING: expands `*`, and names the result columns as Postgres does. */
import type { Node, ResTarget } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { ResultColumn } from "../execution.ts";
import { namesOf, refuseOtherFields } from "../syntax.ts";
import { bindExpression } from "./bind.ts";
import { keywordOf } from "./calls.ts";
import { typed } from "./coerce.ts";
import type { Expression } from "./expression.ts";
import type { NamedColumn, Query, Relation, Scope } from "./scope.ts";

const MAX_COLUMNS = 1664;

type Outputs = Pick<Query, "columns" | "outputs">;

/**
 * Returns the name that Postgres gives to a result column without an alias, or undefined if it has none. A name marked
 * `isWeak` is replaced by the type name of an enclosing cast.
 */
function nameOf(node: Node | undefined, scope: Scope): { name: string; isWeak?: boolean } | undefined {
  const last = (nodes: Node[] | undefined) => namesOf(nodes).at(-1)!;
  const strongOr = (inner: Node | undefined, name: string) => {
    const found = nameOf(inner, scope);
    return found === undefined || found.isWeak ? { name, isWeak: true } : found;
  };
  if (node === undefined) return undefined;
  if ("ColumnRef" in node) return { name: last(node.ColumnRef.fields) };
  if ("FuncCall" in node) return { name: last(node.FuncCall.funcname) };
  if ("A_Indirection" in node) return nameOf(node.A_Indirection.arg, scope);
  if ("CollateClause" in node) return nameOf(node.CollateClause.arg, scope);
  if ("TypeCast" in node) return strongOr(node.TypeCast.arg, last(node.TypeCast.typeName!.names));
  if ("CaseExpr" in node) return strongOr(node.CaseExpr.defresult, "case");
  if ("A_Expr" in node && node.A_Expr.kind === "AEXPR_NULLIF") return { name: "nullif" };
  if ("A_ArrayExpr" in node) return { name: "array" };
  if ("CoalesceExpr" in node) return { name: "coalesce" };
  if ("MinMaxExpr" in node) return { name: node.MinMaxExpr.op === "IS_GREATEST" ? "greatest" : "least" };
  if ("SQLValueFunction" in node) return { name: keywordOf(node.SQLValueFunction) };
  if (!("SubLink" in node)) return undefined;
  const { subLinkType } = node.SubLink;
  if (subLinkType === "EXISTS_SUBLINK") return { name: "exists" };
  if (subLinkType === "ARRAY_SUBLINK") return { name: "array" };
  return subLinkType === "EXPR_SUBLINK" ? { name: scope.binder.subqueryNames.get(node.SubLink)! } : undefined;
}

export function implicitName(node: Node | undefined, scope: Scope): string {
  return nameOf(node, scope)?.name ?? "?column?";
}

function expandStar(qualifier: readonly string[], scope: Scope): readonly NamedColumn[] {
  if (qualifier.length === 0) {
    if (scope.visible.relations.length === 0)
      throw new SqlError("42601", "SELECT * with no tables specified is not valid");
    for (const relation of scope.visible.relations) refuseVirtual(relation);
    return scope.visible.columns;
  }
  const relation = scope.relation(qualifier);
  refuseVirtual(relation);
  return relation.columns.map(({ column, expression }) => ({
    column,
    expression: scope.reach(relation.scope, expression),
  }));
}

/** Returns the columns that `*` or `relation.*` expands to, or null for any other node. */
export function columnsOfStar(node: Node, scope: Scope): NamedColumn[] | null {
  if (!("ColumnRef" in node && "A_Star" in node.ColumnRef.fields!.at(-1)!)) return null;
  return expandStar(namesOf(node.ColumnRef.fields).slice(0, -1), scope).filter(({ column }) => !column.isHidden);
}

function refuseVirtual({ name, kind }: Relation): void {
  if (kind === "virtual") throw new UnsupportedError(`all columns of the catalogue relation ${name}`);
}

/** Binds a select list or a RETURNING list. Literals and parameters among the outputs may remain untyped. */
export function bindOutputs(nodes: readonly Node[], scope: Scope, clause: string): Outputs {
  const columns: Outputs["columns"][number][] = [];
  const outputs: Expression[] = [];
  for (const node of nodes) {
    const target = (node as { ResTarget: ResTarget }).ResTarget;
    refuseOtherFields("a result column", target, ["name", "val"]);
    const fields = "ColumnRef" in target.val! ? target.val.ColumnRef.fields! : null;
    const expanded = columnsOfStar(target.val!, scope);
    if (expanded !== null) {
      for (const { column, expression } of expanded) {
        columns.push(column);
        outputs.push(expression);
      }
    } else {
      outputs.push(bindExpression(target.val!, scope, clause));
      const origin = fields === null ? null : scope.findColumn(namesOf(fields));
      columns.push({ ...origin?.column, isHidden: false, name: target.name ?? implicitName(target.val, scope) });
    }
    if (outputs.length > MAX_COLUMNS)
      throw new SqlError("54011", `target lists can have at most ${MAX_COLUMNS} entries`);
  }
  return { columns, outputs };
}

/** Gives untyped outputs the type text. Returns the descriptions of the result columns, and their expressions. */
export function resultOf({ columns, outputs }: Outputs): { columns: ResultColumn[]; expressions: Expression[] } {
  const expressions = outputs.map(typed);
  return {
    columns: expressions.map(({ type, modifier }, index) => ({ ...columns[index]!, type, modifier })),
    expressions,
  };
}

export function bindTargets(nodes: readonly Node[], scope: Scope, clause: string): ReturnType<typeof resultOf> {
  return resultOf(bindOutputs(nodes, scope, clause));
}
