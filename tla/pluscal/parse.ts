/** Parses the sections of a PlusCal algorithm: variables, definitions, macros, procedures and processes. */
import type { Unit } from "../syntax/ast.ts";
import { type Token, tokensFrom } from "../syntax/lexer.ts";
import { parseUnit } from "../syntax/parse-module.ts";
import { accept, advance, createStream, expect, expected, peekAhead, peekIs, spanFrom } from "../syntax/stream.ts";
import { type Algorithm, type Block, type Declaration, type Routine, refuse } from "./ast.ts";
import type { Range } from "./locate.ts";
import {
  atName,
  inParentheses,
  type Parser,
  parseBinding,
  parseBlock,
  parseDeclaration,
  parseEnd,
  parseName,
} from "./parse-statement.ts";

const COMMENTS = /\\\*.*|\(\*[\s\S]*?(\*\)|$)/g;

/** Parses the PlusCal algorithm in `range` of a file's text. Throws TlaError (syntax). */
export function parseAlgorithm(text: string, module: string, range: Range): Algorithm {
  const { tokens, hasBraces } = readTokens(text, module, range);
  const p: Parser = { ...createStream(tokens, module), hasBraces };
  const first = peekAhead(p, 0);
  const isFair = accept(p, "fair");
  advance(p);
  const { name } = parseName(p, 'after "--algorithm"');
  const span = spanFrom(p, first);
  accept(p, "{");
  const variables = parseVariables(p);
  const definitions = parseDefinitions(p, text);
  // After the `define` section, `||` and `:=` are PlusCal separators. Change their token kind, so that the TLA+ parser
  // does not read them as infix operators.
  for (const [i, token] of tokens.entries())
    if (token.kind === "op" && (token.text === "||" || token.text === ":=")) tokens[i] = { ...token, kind: "step" };
  const macros: Routine[] = [];
  const routines: Routine[] = [];
  for (;;) {
    if (accept(p, "macro")) macros.push(parseCallable(p, "macro"));
    else if (accept(p, "procedure")) routines.push(parseCallable(p, "procedure"));
    else break;
  }
  while (peekIs(p, "fair") || peekIs(p, "process")) routines.push(parseProcess(p));
  if (routines.at(-1)?.kind !== "process")
    routines.push({ kind: "main", name, span, params: [], variables: [], body: parseBody(p, "or a process") });
  if (hasBraces) expect(p, "}", `to close the algorithm of line ${span.line}`);
  parseEnd(p, "algorithm", span.line);
  // Detect an extra closing brace, which would otherwise silently turn the remaining processes into a comment.
  const last = peekAhead(p, -1);
  if (hasBraces && /^[\s;]*(fair[\s+]+)?process\s*\(/.test(text.slice(last.end, range.end).replace(COMMENTS, "")))
    refuse({ span: spanFrom(p, last) }, "this brace closes the algorithm, but another process follows it");
  return { span, isFair, variables, ...definitions, macros, routines };
}

/**
 * Tokenizes an algorithm from after `--` to its last token. It stops there, because prose may follow in the same
 * comment.
 */
function readTokens(text: string, module: string, { start, end }: Range): { tokens: Token[]; hasBraces: boolean } {
  const tokens: Token[] = [];
  let hasBraces = false;
  let depth = 0;
  let last = end;
  if (text.endsWith("*)", end)) for (last--; text[last - 1] === "*"; ) last--;
  for (const token of tokensFrom(text.slice(0, last), module, start + "--".length)) {
    if (token.kind === "eof") break;
    tokens.push(token);
    if (token.kind === "string") continue;
    if (token.text === "{" && tokens.length === (tokens[0]!.text === "fair" ? 4 : 3)) hasBraces = true;
    if (token.text === "{") depth++;
    if (hasBraces ? token.text === "}" && --depth === 0 : token.text === "algorithm" && tokens.at(-2)?.text === "end")
      break;
  }
  tokens.push({ ...tokens.at(-1)!, kind: "eof", text: "the end of the algorithm" });
  return { tokens, hasBraces };
}

function parseVariables(p: Parser): Declaration[] {
  const variables: Declaration[] = [];
  if (!accept(p, "variables") && !accept(p, "variable")) return variables;
  do {
    const variable = parseDeclaration(p, "as a variable");
    variables.push(variable);
    if (peekIs(p, ":=")) expected(p, '"=" or "\\in"', `in the declaration of ${variable.name}`);
    if (!accept(p, ",") && !accept(p, ";") && atName(p))
      expected(p, '"," or ";"', `after the declaration of ${variable.name}`);
  } while (atName(p) && peekAhead(p, 1).text !== ":");
  return variables;
}

function parseDefinitions(p: Parser, text: string): Pick<Algorithm, "definitions" | "definitionsText"> {
  const definitions: Unit[] = [];
  const { line } = peekAhead(p, 0);
  if (!accept(p, "define")) return { definitions, definitionsText: "" };
  if (p.hasBraces) expect(p, "{", 'after "define"');
  const start = p.position;
  while (!["}", "end", ";", "begin", "macro", "procedure", "process", "fair"].some((word) => peekIs(p, word)))
    definitions.push(...parseUnit(p, peekAhead(p, 0)));
  const definitionsText = layOut(p.tokens.slice(start, p.position), text);
  accept(p, ";");
  if (p.hasBraces) expect(p, "}", `to close the define of line ${line}`);
  parseEnd(p, "define", line);
  accept(p, ";");
  return { definitions, definitionsText };
}

/** Rebuilds source text from tokens. It preserves line breaks and relative columns, on which junction lists depend. */
function layOut(tokens: readonly Token[], text: string): string {
  const margin = tokens.reduce((least, { column }) => Math.min(least, column), Infinity);
  const pieces = tokens.map(({ line, column, start, end }, i) => {
    const previous = tokens[i - 1];
    const breaks = Math.min(2, line - (previous?.line ?? line));
    const from = previous?.line === line ? previous.endColumn + 1 : margin;
    return "\n".repeat(breaks) + " ".repeat(column - from) + text.slice(start, end);
  });
  return pieces.join("");
}

function parseBody(p: Parser, where: string): Block {
  if (!p.hasBraces) expect(p, "begin", where);
  else if (!peekIs(p, "{")) expected(p, '"{"', where);
  return parseBlock(p);
}

function finishRoutine(p: Parser, head: Omit<Routine, "variables" | "body">): Routine {
  accept(p, ";");
  const variables = head.kind === "macro" ? [] : parseVariables(p);
  const body = parseBody(p, `before the body of ${head.name}`);
  parseEnd(p, head.kind, head.span.line);
  accept(p, ";");
  return { ...head, variables, body };
}

function parseCallable(p: Parser, kind: "macro" | "procedure"): Routine {
  const name = parseName(p, `after "${kind}"`);
  const params: Declaration[] = [];
  expect(p, "(", `after ${name.name}`);
  if (!peekIs(p, ")")) {
    do params.push(parseDeclaration(p, "as a parameter"));
    while (accept(p, ","));
  }
  expect(p, ")", `after the parameters of ${name.name}`);
  const routine = finishRoutine(p, { kind, ...name, params });
  for (const variable of [...params, ...routine.variables]) {
    if (kind === "macro" && variable.value !== undefined) refuse(variable, "a macro's parameter has no initial value");
    if (variable.isChoice) refuse(variable, 'a variable of a procedure is initialized with "=", not with "\\in"');
  }
  return routine;
}

function parseProcess(p: Parser): Routine {
  const fairness = accept(p, "fair") ? (accept(p, "+") ? "sf" : "wf") : undefined;
  expect(p, "process", 'after "fair"');
  const { name, span, isChoice, value } = inParentheses(p, "process", () => parseBinding(p, 'after "process"'));
  return finishRoutine(p, {
    kind: "process",
    name,
    span,
    params: [],
    id: { isSet: isChoice, value: value! },
    fairness,
  });
}
