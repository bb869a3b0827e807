/**
 * Builds and rewrites TLA+ syntax trees. Each new node gets the source location of the PlusCal text from which it was
 * translated.
 */
import type { Span } from "../errors.ts";
import type { Node, NodeOf, OperatorUnit } from "../syntax/ast.ts";
import { tokensFrom } from "../syntax/lexer.ts";
import { parseExpression } from "../syntax/parse-expression.ts";
import { createStream } from "../syntax/stream.ts";

/** Copies a tree from the leaves up, and passes each of its objects except the spans through `change`. */
export function mapObjects<T>(tree: T, change: (part: object) => object): T {
  if (typeof tree !== "object" || tree === null) return tree;
  if (Array.isArray(tree)) return tree.map((item) => mapObjects(item, change)) as T;
  const copy = { ...tree } as Record<string, unknown>;
  for (const key in copy)
    if (key !== "span" && typeof copy[key] === "object") copy[key] = mapObjects(copy[key], change);
  return change(copy) as T;
}

/**
 * Copies a tree, applying `change` to each node from the leaves up. `change` also receives the definitions of a LET,
 * and must return unknown kinds unchanged.
 */
export function rewrite<T>(tree: T, change: (node: Node) => Node): T {
  return mapObjects(tree, (part) => ("kind" in part && "span" in part ? change(part as Node) : part));
}

/** Returns the name if the expression is a bare name, without arguments or an instance prefix. Otherwise undefined. */
export function plainName(node: Node): string | undefined {
  return node.kind === "apply" && node.prefix.length === 0 && node.args.length === 0 ? node.name : undefined;
}

export function apply(span: Span, name: string, ...args: Node[]): NodeOf<"apply"> {
  return { kind: "apply", prefix: [], name, args, span };
}

export function quote(span: Span, value: string): Node {
  return { kind: "string", value, span };
}

export function junction(span: Span, kind: "and" | "or", items: readonly Node[]): Node {
  return items.length === 1 ? items[0]! : { kind, items, span };
}

export function definition(name: string, body: Node, hasSelf: boolean = false): OperatorUnit {
  const params = hasSelf ? [{ name: "self", arity: 0 }] : [];
  return { kind: "operator", name, params, body, isLocal: false, span: body.span };
}

const templates = new Map<TemplateStringsArray, Node>();

/**
 * Returns a template tag that builds a TLA+ expression at `span`. An interpolated subtree or name is inserted as a
 * whole, so it needs no parentheses.
 */
export function tla(span: Span): (parts: TemplateStringsArray, ...holes: (Node | string)[]) => Node {
  return (parts, ...holes) => {
    if (!templates.has(parts)) {
      const text = String.raw(parts, ...holes.map((_hole, i) => `hole${i}`));
      templates.set(parts, parseExpression(createStream([...tokensFrom(text, "", 0)], "")));
    }
    return rewrite(templates.get(parts)!, (node) => {
      const name = plainName(node);
      if (!name?.startsWith("hole")) return { ...node, span };
      const hole = holes[Number(name.slice("hole".length))]!;
      return typeof hole === "string" ? apply(span, hole) : hole;
    });
  };
}
