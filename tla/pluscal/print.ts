/** Prints TLA+ syntax trees so that they parse to the same trees, with the parentheses that precedence needs. */
import type { Bound, Node, NodeOf, Param, Pattern, Unit } from "../syntax/ast.ts";
import { infixOperators, type OperatorInfo, postfixOperators, prefixOperators } from "../syntax/operators.ts";
import { refuse } from "./ast.ts";

/** A marker character for the places where a long line may be broken. */
const BREAK = "\0";
/**
 * Formulas indented beyond this column are printed on one line. Aligning them would make the text quadratic in the
 * nesting depth.
 */
const COLUMN_MAX = 400;

const SYMBOLS: Partial<Record<Node["kind"], string>> = {
  and: "/\\",
  or: "\\/",
  times: "\\X",
  always: "[]",
  eventually: "<>",
  enabled: "ENABLED",
  unchanged: "UNCHANGED",
  forall: "\\A",
  exists: "\\E",
};
/** Kinds of expressions that extend as far to the right as possible, and so need parentheses as operands. */
const OPEN_ENDED = new Set([
  "if",
  "case",
  "let",
  "choose",
  "forall",
  "exists",
  "unboundedQuantifier",
  "temporalQuantifier",
]);
const ESCAPES: Readonly<Record<string, string>> = { "\n": "n", "\t": "t", "\r": "r", "\f": "f" };

export function unitOnOneLine(unit: Unit): string {
  return unitText(unit).replaceAll(BREAK, " ");
}

export function onOneLine(node: Node): string {
  return show(node).replaceAll(BREAK, " ");
}

/**
 * Prints a definition or declaration with aligned junction lists. Where possible, lines are broken after commas to fit
 * `width`.
 */
export function printUnit(unit: Unit, width: number): string {
  const lines = [""];
  const column = (): number => lines.at(-1)!.length;
  const newLine = (indent: number): void => void lines.push(" ".repeat(indent));
  const write = (text: string): void => {
    const indent = column() + 4;
    for (const [i, piece] of text.split(BREAK).entries()) {
      const isBroken = i > 0 && column() + piece.length >= Math.max(width, indent + width / 2);
      if (isBroken) newLine(indent);
      lines[lines.length - 1] += i === 0 || isBroken ? piece : ` ${piece}`;
    }
  };
  const block = (node: Node): void => {
    const indent = column();
    const below = (head: string, body: Node): void => {
      newLine(indent + 2);
      write(head);
      block(body);
    };
    if (node.label !== undefined || indent > COLUMN_MAX) write(show(node));
    else if (node.kind === "and" || node.kind === "or") {
      for (const [i, item] of node.items.entries()) {
        if (i > 0) newLine(indent);
        write(`${SYMBOLS[node.kind]} `);
        block(item);
      }
    } else if (node.kind === "if") {
      write(`IF ${show(node.test)}`);
      below("THEN ", node.then);
      below("ELSE ", node.else);
    } else if (
      (node.kind === "exists" || node.kind === "forall" || node.kind === "let") &&
      node.body.kind !== "apply"
    ) {
      write(binder(node));
      below("", node.body);
    } else write(show(node));
  };
  if (unit.kind === "operator") {
    write(`${head(unit.name, unit.params)} == `);
    block(unit.body);
  } else write(unitText(unit));
  return lines.join("\n");
}

function list(items: readonly string[]): string {
  return items.join(`,${BREAK}`);
}

/**
 * Formats an operator application in prefix, infix, postfix or call form. The operands must already have any
 * parentheses that they need.
 */
function applied(name: string, args: readonly string[]): string {
  // Spaces keep an operator that is passed as an argument from forming `(+)` or `(*`.
  if (args.length === 0) return infixOperators.has(name) ? ` ${name} ` : name;
  if (infixOperators.has(name)) return args.join(` ${name === "=<" ? "<=" : name} `);
  if (postfixOperators.has(name)) return args[0] + name;
  if (prefixOperators.has(name)) return `${name}${/^\w/.test(name) ? " " : ""}${args[0]}`;
  return `${name}(${list(args)})`;
}

function parameter({ name, arity }: Param): string {
  return applied(name, new Array<string>(arity).fill("_"));
}

function head(name: string, params: readonly Param[]): string {
  return applied(name, params.map(parameter));
}

function unitText(unit: Unit): string {
  switch (unit.kind) {
    case "operator":
      return `${head(unit.name, unit.params)} == ${show(unit.body)}`;
    case "function":
      return `${unit.name}[${bounds(unit.bounds)}] == ${show(unit.body)}`;
    case "instance": {
      const name = unit.name === undefined ? "" : `${head(unit.name, unit.params)} == `;
      const given = unit.substitutions.map((each) => `${each.name} <- ${show(each.value)}`);
      return `${name}INSTANCE ${unit.module}${given.length === 0 ? "" : ` WITH ${list(given)}`}`;
    }
    case "variables":
      return `VARIABLES ${list(unit.names)}`;
    case "assume":
      return `ASSUME ${unit.name === undefined ? "" : `${unit.name} == `}${show(unit.body)}`;
    case "module":
      return refuse(unit, "a translation cannot contain a module");
    default:
      return `${unit.kind === "recursive" ? "RECURSIVE" : "CONSTANT"} ${list(unit.params.map(parameter))}`;
  }
}

function operatorOf(node: Node): OperatorInfo | undefined {
  const name = (node.kind === "apply" && node.prefix.length === 0 ? node.name : SYMBOLS[node.kind]) ?? "";
  return (
    infixOperators.get(name) ?? prefixOperators.get(name) ?? postfixOperators.get(node.kind === "prime" ? "'" : name)
  );
}

/** Formats an operand, in parentheses unless it binds tighter than the precedence `above`. */
function operand(node: Node, above: number): string {
  const inner = operatorOf(node);
  // Tools disagree about the precedence of SUBSET, UNION and DOMAIN, so assume the lowest.
  const low = inner === undefined ? Infinity : prefixOperators.has(inner.name) ? Math.min(inner.low, 8) : inner.low;
  return OPEN_ENDED.has(node.kind) || low <= above ? `(${show(node)})` : show(node);
}

function operation(node: Node, operands: readonly Node[]): string {
  const operator = operatorOf(node)!;
  const texts = operands.map((each, i) =>
    i === 0 && operator.isLeft && node.kind === "apply" && operatorOf(each) === operator
      ? show(each)
      : operand(each, operator.high),
  );
  return operator.name === "-." ? `-${texts[0]}` : applied(operator.name, texts);
}

function pattern({ names, isTuple }: Pattern): string {
  return isTuple ? `<<${list(names)}>>` : list(names);
}

function bounds(all: readonly Bound[]): string {
  return list(all.map(({ patterns, set }) => `${list(patterns.map(pattern))} \\in ${operand(set, 5)}`));
}

function binder(node: NodeOf<"exists"> | NodeOf<"let">): string {
  return node.kind === "let"
    ? `LET ${node.units.map(unitText).join(BREAK)} IN`
    : `${SYMBOLS[node.kind]} ${bounds(node.bounds)} :`;
}

function subscript(node: Node): string {
  return node.kind === "apply" && node.args.length === 0 ? show(node) : `(${show(node)})`;
}

function show(node: Node): string {
  return node.label === undefined ? shape(node) : `(${applied(node.label.name, node.label.params)} :: ${shape(node)})`;
}

function shape(node: Node): string {
  switch (node.kind) {
    case "number":
    case "boolean":
      return String(node.value).toUpperCase();
    case "string":
      return `"${node.value.replace(/["\\\n\t\r\f]/g, (char) => `\\${ESCAPES[char] ?? char}`)}"`;
    case "at":
      return "@";
    case "apply":
      if (operatorOf(node) !== undefined) return operation(node, node.args);
      return [...node.prefix, node]
        .map(({ name, args }) => (args.length === 0 ? name : `${name}(${list(args.map(show))})`))
        .join("!");
    case "and":
    case "or":
    case "times":
      return operation(node, node.items);
    case "index":
      return `${operand(node.fcn, 14)}[${show(node.index)}]`;
    case "field":
      return `${operand(node.record, 14)}.${node.field}`;
    case "tuple":
      return `<<${list(node.items.map(show))}>>`;
    case "set":
      return `{${list(node.items.map((item) => operand(item, 5)))}}`;
    case "filter":
      return `{${bounds([node.bound])} : ${show(node.body)}}`;
    case "map":
      return `{${operand(node.body, 5)} : ${bounds(node.bounds)}}`;
    case "fcn":
      return `[${bounds(node.bounds)} |-> ${show(node.body)}]`;
    case "fcnSet":
      return `[${operand(node.domain, 5)} -> ${show(node.range)}]`;
    case "record":
    case "recordSet":
      return `[${list(node.fields.map(({ name, value }) => `${name} ${node.kind === "record" ? "|->" : ":"} ${show(value)}`))}]`;
    case "except": {
      const updates = node.updates.map(({ path, value }) => {
        const steps = path.map((step) => (step.kind === "index" ? `[${show(step.index)}]` : `.${step.field}`));
        return `!${steps.join("")} = ${show(value)}`;
      });
      return `[${operand(node.fcn, 5)} EXCEPT ${list(updates)}]`;
    }
    case "forall":
    case "exists":
    case "let":
      return `${binder(node)} ${show(node.body)}`;
    case "unboundedQuantifier":
    case "temporalQuantifier":
      return `${node.symbol} ${list(node.names)} : ${show(node.body)}`;
    case "choose":
      return `CHOOSE ${pattern(node.pattern)}${node.set === undefined ? "" : ` \\in ${operand(node.set, 5)}`} : ${show(node.body)}`;
    case "if":
      return `IF ${show(node.test)} THEN ${show(node.then)} ELSE ${show(node.else)}`;
    case "case": {
      const arms = node.arms.map(({ guard, value }) => `${operand(guard, 0)} -> ${operand(value, 0)}`);
      if (node.other !== undefined) arms.push(`OTHER -> ${operand(node.other, 0)}`);
      return `CASE ${arms.join(`${BREAK}[] `)}`;
    }
    case "boxAction":
      return `[${show(node.body)}]_${subscript(node.subscript)}`;
    case "angleAction":
      return `<<${show(node.body)}>>_${subscript(node.subscript)}`;
    case "fairness":
      return `${node.strong ? "SF" : "WF"}_${subscript(node.subscript)}(${show(node.action)})`;
    case "lambda":
      return `LAMBDA ${list(node.params)} : ${show(node.body)}`;
    default:
      return operation(node, [node.body]);
  }
}
