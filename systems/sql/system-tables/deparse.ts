/**
 * Prints a bound expression as SQL, as Postgres's ruleutils.c does, including the implicit casts that binding added.
 * Schema tools compare this text with their own models, and pg_dump writes it into a dump.
 */
import { UnsupportedError } from "../errors.ts";
import type { Expression } from "../expressions/expression.ts";
import { regclass } from "../types/catalogue.ts";
import { type SqlType, TYPES } from "../types/index.ts";
import { literal, quoted } from "./identifiers.ts";

export type Style = {
  /** If true, omits the parentheses that Postgres's pretty-printing considers unnecessary. */
  readonly isPretty: boolean;
  typeName(type: SqlType, modifier: number): string;
  /** Returns the canonical text of a regclass or similar value that was written as `name`. */
  objectName(type: SqlType, name: string): string;
};

const OPERATOR = /^[-+*/<>=~!@#%^&|`?]+$/;
const QUANTIFIED = /^\S+ (ANY|ALL)$/;
const JUNCTIONS: readonly string[] = ["AND", "OR", "NOT"];
const LISTS: readonly string[] = ["COALESCE", "NULLIF", "GREATEST", "LEAST"];
const PRIORITIES: { readonly [operator: string]: number } = { "+": 1, "-": 1, "*": 2, "/": 2, "%": 2 };

const labelOf = ({ uncast, label, keyword }: Expression): string =>
  uncast !== undefined ? "cast" : keyword !== undefined ? "keyword" : label;
const priorityOf = ({ label, operands }: Expression): number => (operands.length === 2 && PRIORITIES[label]) || 0;

/** Whether the pretty form of `child`, an operand of `parent`, needs no parentheses. */
function isSimple(child: Expression, parent: Expression): boolean {
  const inner = labelOf(child);
  const outer = labelOf(parent);
  if (JUNCTIONS.includes(inner)) return outer === "OR" || (outer === "AND" && inner !== "OR");
  if (OPERATOR.test(inner) && OPERATOR.test(outer)) {
    const own = priorityOf(child);
    const other = priorityOf(parent);
    return other > 0 && (own > other || (own === other && parent.operands[0] === child));
  }
  if (OPERATOR.test(inner) || inner.startsWith("IS ")) return JUNCTIONS.includes(outer);
  return !QUANTIFIED.test(inner);
}

/**
 * Returns a constant as SQL text, with a `::type` suffix where Postgres prints one. Pass false for `hasType` if the
 * caller appends a cast itself.
 */
function constantText({ type, constant = null }: Expression, style: Style, hasType = true): string {
  const text = constant === null ? null : type.format(constant);
  if (text !== null && type === TYPES.bool) return String(constant);
  if (
    text !== null &&
    (type === TYPES.int4 ? /^\d/ : /^\d.*\./).test(text) &&
    [TYPES.int4, TYPES.numeric].includes(type)
  )
    return text;
  const suffix = hasType && type !== TYPES.unknown ? `::${style.typeName(type, -1)}` : "";
  return (text === null ? "NULL" : literal(text)) + suffix;
}

export function deparse(root: Expression, style: Style): string {
  const wrapped = (text: string): string => (style.isPretty ? text : `(${text})`);
  let indent = "";

  const operand = (child: Expression, parent: Expression): string =>
    style.isPretty && !isSimple(child, parent) ? `(${print(child)})` : print(child);

  function cast(node: Expression): string {
    let inner = node.uncast ?? node.operands[0]!;
    const suffix = `::${style.typeName(node.type, node.modifier)}`;
    // A cast to a type such as varchar(5) is bound as two casts, one for the type and one for the length. Print them as
    // one.
    if (inner.type === node.type && inner.modifier < 0 && labelOf(inner) === "cast")
      inner = inner.uncast ?? inner.operands[0]!;
    if (labelOf(inner) !== "constant") return wrapped(operand(inner, node)) + suffix;
    if (inner.type === TYPES.unknown && inner.constant !== null)
      return literal(style.objectName(node.type, inner.constant as string)) + suffix;
    return (inner.type === node.type ? constantText(inner, style, false) : wrapped(print(inner))) + suffix;
  }

  function choice({ operands }: Expression, subject?: Expression): string {
    const outer = indent;
    const count = operands.length >> 1;
    const head = subject === undefined ? "" : ` ${print(subject)}`;
    indent += "    ";
    const tests = operands.slice(0, count).map((test) => (subject === undefined ? test : test.operands[1]!));
    const lines = tests.map((test, at) => `WHEN ${print(test)} THEN ${print(operands[count + at]!)}`);
    lines.push(`ELSE ${print(operands.at(-1)!)}`);
    indent = outer;
    return `\n${outer}CASE${head}${lines.map((line) => `\n${outer}    ${line}`).join("")}\n${outer}END`;
  }

  function print(node: Expression): string {
    const { operands, column, keyword } = node;
    const label = labelOf(node);
    const [first, second] = operands as [Expression, Expression];
    const list = (): string => operands.map(print).join(", ");
    if (label === "keyword") return keyword!;
    if (label === "cast") return cast(node);
    if (column !== undefined) return quoted(column.relation.columns[column.index]!.column.name);
    if (label === "constant") return constantText(node, style);
    if (label === "CASE") return choice(node);
    if (label === "sharing") return choice(second, first);
    if (label === "[]") return `${first.column ? print(first) : `(${print(first)})`}[${print(second)}]`;
    if (label === "ARRAY") return `ARRAY[${list()}]${operands.length > 0 ? "" : `::${style.typeName(node.type, -1)}`}`;
    if (LISTS.includes(label)) return `${label}(${list()})`;
    if (label === "extract" && labelOf(first) === "constant" && /^[a-z]+$/i.test(first.constant as string))
      return `EXTRACT(${first.constant} FROM ${print(second)})`;
    if (/^(next|curr|set)val$/.test(label) && labelOf(first) === "constant" && first.constant !== null) {
      const sequence = `${literal(style.objectName(regclass, first.constant as string))}::regclass`;
      return `${label}(${[sequence, ...operands.slice(1).map(print)].join(", ")})`;
    }
    if (/^[a-z]\w*$/.test(label)) return `${quoted(label)}(${list()})`;
    if (QUANTIFIED.test(label)) return wrapped(`${operand(first, node)} ${label} (${operand(second, node)})`);
    if (!OPERATOR.test(label) && !JUNCTIONS.includes(label) && !label.startsWith("IS "))
      throw new UnsupportedError(`printing the expression ${label}`);
    const parts = operands.map((child) => operand(child, node));
    if (parts.length > 1) return wrapped(parts.join(` ${label} `));
    return wrapped(label.startsWith("IS ") ? `${parts[0]} ${label}` : `${label} ${parts[0]}`);
  }

  return print(root);
}
