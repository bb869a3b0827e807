/**
 * Implements EXPLAIN, which prints the plan that would run. It shows no costs, because the planner has no statistics.
 */
import type { ExplainStmt } from "libpg-query";
import { UnsupportedError } from "../errors.ts";
import { cursorOf, type Outline, type Statement } from "../execution.ts";
import type { SortKey } from "../expressions/call-types.ts";
import type { Expression } from "../expressions/expression.ts";
import { isOptionOn, optionsOf, textOfOption } from "../syntax.ts";
import { TYPES } from "../types/index.ts";
import { batchesOf } from "./batches.ts";

/**
 * Builds the EXPLAIN statement for the plan `main`. `all` lists every outline of the statement. Outlines outside `main`
 * belong to subqueries in expressions or to WITH queries, and are printed as SubPlans.
 */
export function explaining({ options: nodes = [] }: ExplainStmt, main: Outline, all: readonly Outline[]): Statement {
  const options = optionsOf("EXPLAIN option", nodes, "analyze verbose costs format");
  const other = ["analyze", "verbose", "costs"].find((name) => isOptionOn(options, name));
  if (other !== undefined) throw new UnsupportedError(`the EXPLAIN option ${other.toUpperCase()}`);
  if (options.has("format") && textOfOption(options.get("format")) !== "text")
    throw new UnsupportedError("EXPLAIN in this format");
  const lines: string[] = [];
  const printed = new Set<Outline>();
  const print = (outline: Outline, margin: string, arrow: string): void => {
    const inner = `${margin}${" ".repeat(arrow.length)}  `;
    printed.add(outline);
    lines.push(margin + arrow + outline.text);
    for (const [title, items] of Object.entries(outline.details ?? {}))
      if (items.length > 0)
        lines.push(`${inner}${title}: ${items.map(textOfDetail).join(title.endsWith("Key") ? ", " : " AND ")}`);
    for (const input of outline.inputs ?? []) print(input, inner, "->  ");
  };
  print(main, "", "");
  for (const outline of all.toReversed())
    if (!printed.has(outline)) print({ text: "SubPlan", inputs: [outline] }, "  ", "");
  const rows = lines.map((line) => [line]);
  return {
    columns: [{ name: "QUERY PLAN", type: TYPES.text, modifier: -1 }],
    outline: main,
    run: (execution) => cursorOf(batchesOf(rows, execution), () => "EXPLAIN"),
  };
}

function textOfDetail(item: Expression | SortKey): string {
  if (!("isDescending" in item)) return textOf(item);
  const { expression, isDescending, isNullsFirst } = item;
  const nulls = isNullsFirst === isDescending ? "" : isNullsFirst ? " NULLS FIRST" : " NULLS LAST";
  return `${textOf(expression)}${isDescending ? " DESC" : ""}${nulls}`;
}

function textOf({ label, operands, column, constant, type }: Expression): string {
  if (column !== undefined) {
    const { name, columns } = column.relation;
    return `${name && `${name}.`}${columns[column.index]?.column.name ?? "?"}`;
  }
  if (constant === null) return "NULL";
  if (constant !== undefined)
    return type.category === "N" ? type.format(constant) : `'${type.format(constant).replaceAll("'", "''")}'`;
  if (label.startsWith("subquery ")) return "(SubPlan)";
  const texts = operands.map(textOf);
  if (label.startsWith("$")) return label;
  if (label === "cast") return `${texts[0]}::${type.displayName}`;
  if (label.startsWith("IS ") && texts.length === 1) return `(${texts[0]} ${label})`;
  if (texts.length > 1 && /^([^\w[]|AND$|OR$|IS )/.test(label)) return `(${texts.join(` ${label} `)})`;
  return `${label.replace(/^(aggregate|window) (\w+).*/, "$2")}(${texts.join(", ")})`;
}
