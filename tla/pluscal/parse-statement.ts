/**
 * Parses PlusCal statements in the P-syntax (`if … then … end if`) and the C-syntax (`if (…) {…}`). Expressions use the
 * TLA+ parser.
 */
import type { Node, PathStep } from "../syntax/ast.ts";
import { parseExpression, parseList } from "../syntax/parse-expression.ts";
import {
  accept,
  advance,
  expect,
  expected,
  isIdentifier,
  NESTED_TOO_DEEP,
  NESTING_MAX,
  peekAhead,
  peekIs,
  type Stream,
  spanFrom,
} from "../syntax/stream.ts";
import {
  type Assignment,
  type Block,
  type Declaration,
  type Label,
  type Name,
  refuse,
  type Statement,
  type StatementShape,
} from "./ast.ts";

export type Parser = Stream & { readonly hasBraces: boolean };

const KEYWORDS: ReadonlySet<string> = new Set(
  (
    "assert await begin call define do either else elsif end fair goto if macro or print procedure process return skip " +
    "then variable variables when while with"
  ).split(" "),
);
const BLOCK_ENDS = ["end", "else", "elsif", "or", "}"];

export function atName(p: Parser): boolean {
  const token = peekAhead(p, 0);
  return isIdentifier(token) && !KEYWORDS.has(token.text);
}

export function parseName(p: Parser, where: string): Name {
  if (!atName(p)) expected(p, "a name", where);
  const token = advance(p);
  return { name: token.text, span: spanFrom(p, token) };
}

function parseValue(p: Parser): Node {
  const { kind, text } = peekAhead(p, 0);
  return kind === "word" && KEYWORDS.has(text) ? expected(p, "an expression", "here") : parseExpression(p);
}

export function parseDeclaration(p: Parser, where: string): Declaration {
  const name = parseName(p, where);
  const isChoice = accept(p, "\\in");
  return { ...name, isChoice, value: isChoice || accept(p, "=") ? parseValue(p) : undefined };
}

/** Parses a declaration that must have a value: `x = e` or `x \in e`. */
export function parseBinding(p: Parser, where: string): Declaration {
  const binding = parseDeclaration(p, where);
  return binding.value === undefined ? expected(p, '"=" or "\\in"', `after ${binding.name}`) : binding;
}

/** Runs `parse` between parentheses, which are required in the C-syntax and optional in the P-syntax. */
export function inParentheses<T>(p: Parser, keyword: string, parse: () => T): T {
  if (!p.hasBraces && !peekIs(p, "(")) return parse();
  expect(p, "(", `after "${keyword}"`);
  const result = parse();
  expect(p, ")", `to close the parenthesis after "${keyword}"`);
  return result;
}

/** Consumes `end <keyword>` in the P-syntax. Does nothing in the C-syntax. */
export function parseEnd(p: Parser, keyword: string, line: number): void {
  if (!p.hasBraces && !(accept(p, "end") && accept(p, keyword)))
    expected(p, `"end ${keyword}"`, `to close the ${keyword} of line ${line}`);
}

/**
 * Parses a block: in the C-syntax one statement, which may be compound; in the P-syntax all statements up to a closing
 * keyword.
 */
export function parseBlock(p: Parser): Block {
  return p.hasBraces ? parseLabelled(p) : parseSequence(p);
}

function atBlockEnd(p: Parser): boolean {
  return peekAhead(p, 0).kind === "eof" || BLOCK_ENDS.some((word) => peekIs(p, word));
}

function parseSequence(p: Parser): Block {
  const block: Statement[] = [];
  do for (const statement of parseLabelled(p)) block.push(statement);
  while (!atBlockEnd(p));
  return block;
}

function parseLabelled(p: Parser): Block {
  const label = parseLabel(p);
  const first = peekAhead(p, 0);
  if (++p.depth > NESTING_MAX) refuse({ span: spanFrom(p, first) }, NESTED_TOO_DEEP);
  let block: Block;
  if (p.hasBraces && accept(p, "{")) {
    block = parseSequence(p);
    expect(p, "}", `to close the brace of line ${first.line}`);
  } else block = [{ ...parseStatement(p), span: spanFrom(p, first) }];
  p.depth--;
  const isClosed = p.hasBraces && [";", "}"].includes(peekAhead(p, -1).text);
  if (!accept(p, ";") && !isClosed && !atBlockEnd(p)) expected(p, '";"', `after the statement of line ${first.line}`);
  if (label === undefined) return block;
  if (block[0]!.label !== undefined) refuse(block[0]!.label, `this statement already has the label ${label.name}`);
  return block.with(0, { ...block[0]!, label });
}

function parseLabel(p: Parser): Label | undefined {
  if (peekAhead(p, 1).text !== ":" || peekAhead(p, 1).kind !== "op") return undefined;
  const name = parseName(p, "as a label");
  advance(p);
  return { ...name, fairness: (["+", "-"] as const).find((sign) => accept(p, sign)) };
}

function parseStatement(p: Parser): StatementShape {
  const { line } = peekAhead(p, 0);
  const compound = parseCompound(p);
  if (compound !== undefined) {
    parseEnd(p, compound.kind, line);
    return compound;
  }
  if (accept(p, "when")) return { kind: "await", value: parseValue(p) };
  for (const kind of ["await", "print", "assert"] as const) if (accept(p, kind)) return { kind, value: parseValue(p) };
  for (const kind of ["skip", "return"] as const) if (accept(p, kind)) return { kind };
  if (accept(p, "goto"))
    return {
      kind: "goto",
      target: peekAhead(p, 0).kind === "string" ? advance(p).text : parseName(p, 'after "goto"').name,
    };
  const isCall = accept(p, "call");
  if (!isCall && !atName(p)) expected(p, "a statement", "here");
  if (isCall || peekAhead(p, 1).text === "(") {
    const target = parseName(p, 'after "call"').name;
    expect(p, "(", `after ${target}`);
    return { kind: isCall ? "call" : "macro", target, args: parseList(p, ")", `in the arguments of ${target}`) };
  }
  const assignments = [parseAssignment(p)];
  while (accept(p, "||")) assignments.push(parseAssignment(p));
  return { kind: "assign", assignments };
}

function parseCompound(p: Parser): StatementShape | undefined {
  if (accept(p, "if")) return parseIf(p);
  if (accept(p, "while")) return { kind: "while", test: parseTest(p, "while", "do"), blocks: [parseBlock(p)] };
  if (accept(p, "either")) {
    const blocks = [parseBlock(p)];
    while (accept(p, "or")) blocks.push(parseBlock(p));
    return { kind: "either", blocks };
  }
  if (!accept(p, "with")) return undefined;
  const bindings: Declaration[] = [];
  inParentheses(p, "with", () => {
    do bindings.push(parseBinding(p, 'after "with"'));
    while ((accept(p, ",") || accept(p, ";")) && atName(p));
  });
  if (!p.hasBraces) expect(p, "do", 'after the variables of "with"');
  return { kind: "with", bindings, blocks: [parseBlock(p)] };
}

function parseTest(p: Parser, keyword: string, closer: string): Node {
  if (p.hasBraces) return inParentheses(p, keyword, () => parseValue(p));
  const test = parseValue(p);
  expect(p, closer, `after the condition of "${keyword}"`);
  return test;
}

function parseIf(p: Parser): StatementShape {
  const test = parseTest(p, "if", "then");
  const blocks = [parseBlock(p)];
  const next = peekAhead(p, 0);
  if (!p.hasBraces && accept(p, "elsif")) {
    p.depth++;
    blocks.push([{ ...parseIf(p), span: spanFrom(p, next) }]);
    p.depth--;
  } else blocks.push(accept(p, "else") ? parseBlock(p) : []);
  return { kind: "if", test, blocks };
}

function parseAssignment(p: Parser): Assignment {
  const { name, span } = parseName(p, "to assign to");
  const path: PathStep[] = [];
  for (;;) {
    if (accept(p, "[")) {
      const items = parseList(p, "]", `in the index of ${name}`);
      path.push({ kind: "index", index: items.length === 1 ? items[0]! : { kind: "tuple", items, span } });
    } else if (peekAhead(p, 1).kind === "word" && accept(p, ".")) path.push({ kind: "field", field: advance(p).text });
    else break;
  }
  expect(p, ":=", `in an assignment to ${name}`);
  return { name, path, value: parseValue(p), span: spanFrom(p, span) };
}
