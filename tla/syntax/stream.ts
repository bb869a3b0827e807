/**
 * The parser's token stream: a position, the column bound of the innermost junction list, and error reporting.
 *
 * In a junction list (bulleted /\ or \/) whose bullets are in column c, a token at or left of c ends the current item.
 * The stream implements that by presenting such a token as the end of the input (Specifying Systems, section 15.2.2).
 */
import { type Span, TlaError } from "../errors.ts";
import type { Node } from "./ast.ts";
import type { Token } from "./lexer.ts";

export type Stream = {
  readonly module: { name: string };
  readonly tokens: readonly Token[];
  position: number;
  /** Tokens at or left of this column end the current junction item; 0 outside junction lists. */
  bound: number;
  /**
   * Parenthesised expressions and bulleted lists. They must not be flattened into an adjacent operator of the same
   * kind, as in `A \X (B \X C)`.
   */
  readonly parenthesised: Set<Node>;
  /** The current nesting depth of expressions. */
  depth: number;
  /** Positions at which `attempt` failed. Trying them again would take exponential time in nested brackets. */
  readonly failedAttempts: Set<number>;
};

/** The deepest nesting of expressions in a module, and of sets in a configuration. */
export const NESTING_MAX = 4_000;
export const NESTED_TOO_DEEP: string = `nested too deep: the limit is ${NESTING_MAX} levels`;

export const reservedWords: ReadonlySet<string> = new Set(
  (
    "ASSUME ASSUMPTION AXIOM CASE CHOOSE CONSTANT CONSTANTS DOMAIN ELSE ENABLED EXCEPT EXTENDS IF IN INSTANCE LET LOCAL " +
    "MODULE OTHER SUBSET THEN THEOREM UNCHANGED UNION VARIABLE VARIABLES WITH LAMBDA RECURSIVE PROOF BY OBVIOUS OMITTED " +
    "QED LEMMA PROPOSITION COROLLARY HAVE TAKE WITNESS PICK SUFFICES NEW PROVE USE HIDE DEF DEFS DEFINE STATE ACTION TEMPORAL"
  ).split(" "),
);

/** Creates a token stream for the module `name`. The last token must be of the kind "eof". */
export function createStream(tokens: readonly Token[], name: string): Stream {
  return {
    module: { name },
    tokens,
    position: 0,
    bound: 0,
    parenthesised: new Set(),
    depth: 0,
    failedAttempts: new Set(),
  };
}

/**
 * Returns the next token. Undefined at the end of the file, or if the token's column ends the current junction item.
 */
export function peek(stream: Stream): Token | undefined {
  const token = stream.tokens[stream.position]!;
  return token.kind === "eof" || token.column <= stream.bound ? undefined : token;
}

export function peekIs(stream: Stream, text: string): boolean {
  const token = peek(stream);
  return token !== undefined && token.text === text && token.kind !== "string";
}

/** Returns the token `ahead` positions after the next one, ignoring the column bound of junction lists. */
export function peekAhead(stream: Stream, ahead: number): Token {
  return stream.tokens[Math.min(stream.position + ahead, stream.tokens.length - 1)]!;
}

export function advance(stream: Stream): Token {
  const token = stream.tokens[stream.position]!;
  if (token.kind !== "eof") stream.position++;
  return token;
}

/** Consumes the next token if it is `text`, and returns whether it was. */
export function accept(stream: Stream, text: string): boolean {
  if (!peekIs(stream, text)) return false;
  stream.position++;
  return true;
}

export function expect(stream: Stream, text: string, where: string): Token {
  if (!peekIs(stream, text)) expected(stream, JSON.stringify(text), where);
  return advance(stream);
}

export function expectIdentifier(stream: Stream, where: string): Token {
  const token = peek(stream);
  if (token === undefined || !isIdentifier(token)) return expected(stream, "an identifier", where);
  return advance(stream);
}

export function isIdentifier(token: Token): boolean {
  return token.kind === "word" && !reservedWords.has(token.text);
}

/** Throws a syntax error at the next token: "expected `what` `where`, found …". */
export function expected(stream: Stream, what: string, where: string): never {
  const token = stream.tokens[stream.position]!;
  const { line, column, endLine, endColumn } = token;
  const found = token.kind === "eof" ? token.text : JSON.stringify(token.text);
  const cut = token.kind !== "eof" && token.column <= stream.bound;
  const hint = cut
    ? ` (column ${column} is not right of the bullet in column ${stream.bound}, so it ends that item)`
    : "";
  throw new TlaError("syntax", `expected ${what} ${where}, found ${found}${hint}`, {
    module: stream.module.name,
    line,
    column,
    endLine,
    endColumn,
  });
}

/** The span from a first token to the last one consumed. */
export function spanFrom(stream: Stream, first: { readonly line: number; readonly column: number }): Span {
  const last = stream.tokens[Math.max(0, stream.position - 1)]!;
  const { line, column } = first;
  return { module: stream.module.name, line, column, endLine: last.endLine, endColumn: last.endColumn };
}

/**
 * Tries a parse. If it returns undefined or throws a syntax error, restores the stream's position and returns
 * undefined.
 */
export function attempt<T>(stream: Stream, parse: () => T | undefined): T | undefined {
  const { position, bound, depth } = stream;
  if (stream.failedAttempts.has(position)) return undefined;
  try {
    const result = parse();
    if (result !== undefined) return result;
  } catch (error) {
    if (!(error instanceof TlaError) || stream.depth > NESTING_MAX) throw error;
  }
  stream.position = position;
  stream.bound = bound;
  stream.depth = depth;
  stream.failedAttempts.add(position);
  return undefined;
}
