/** Finds commands in SQL without parsing it. A match inside a string literal is possible, and callers allow for it. */

/** The start of a statement, with the white space and comments before its first word. */
const STATEMENT_START = String.raw`(?:^|;)(?:\s|--[^\n]*\n|/\*(?:[^*]|\*(?!/))*\*/)*`;

/** Matches `command` at the start of a statement, in any letter case. */
export function statementPattern(command: RegExp): RegExp {
  return new RegExp(STATEMENT_START + command.source, "gi");
}
