/** Finds the module specifiers in JavaScript or TypeScript source, which does not have to be valid. */
import { createRequire } from "node:module";

type Lexer = typeof import("js-tokens");
type Token = { readonly type: string; readonly value: string; readonly closed?: boolean };

export const INSIGNIFICANT: ReadonlySet<string> = new Set([
  "WhiteSpace",
  "LineTerminatorSequence",
  "SingleLineComment",
  "MultiLineComment",
]);
const LITERALS = new Set(["StringLiteral", "NoSubstitutionTemplate"]);
/** Matches every text that has a specifier, and few others. A slash may begin a comment between the two tokens. */
const MAY_IMPORT = /(?:import|require|from)\s*[("'/]/;
const JSX_TAG_END = /<\/|\/>/;

/**
 * Maximum number of times that lexing restarts after an unclosed token. Each restart may read to the end of the file.
 */
const RESTARTS_MAX = 100;

/** The specifiers of `import`, `export … from`, `import()` and `require()`, each once. Never throws for any text. */
export function specifiersOf(text: string, { mayHaveJsx }: { readonly mayHaveJsx: boolean }): string[] {
  if (!MAY_IMPORT.test(text)) return [];
  // Lex in both modes: JSX text confuses the plain lexer, and `<T,>() => …` or an unclosed tag confuses the JSX lexer.
  const modes = mayHaveJsx && JSX_TAG_END.test(text) ? [true, false] : [false];
  const found = new Set<string>();
  for (const jsx of modes) {
    let beforeLast = "";
    let last = "";
    for (const { type, value } of tokensOf(text, jsx)) {
      if (INSIGNIFICANT.has(type)) continue;
      const isStatic = type === "StringLiteral" && (last === "from" || last === "import");
      const isCall = LITERALS.has(type) && last === "(" && (beforeLast === "import" || beforeLast === "require");
      if ((isStatic || isCall) && /^.[^\\\n]+.$/.test(value)) found.add(value.slice(1, -1));
      [beforeLast, last] = [last, value];
    }
  }
  return [...found];
}

/**
 * Yields the tokens of JavaScript source. An unclosed comment, string or template would hide later imports, so lexing
 * restarts after its first character.
 */
export function* tokensOf(text: string, jsx: boolean): Generator<Token> {
  // Load the lexer synchronously at first use, because built-in scenarios never need it.
  const lex = createRequire(import.meta.url)("js-tokens") as Lexer;
  let offset = 0;
  for (let restarts = 0; offset < text.length && restarts <= RESTARTS_MAX; restarts++) {
    try {
      for (const token of lex(text.slice(offset), { jsx }) as Iterable<Token>) {
        if (token.closed === false && restarts < RESTARTS_MAX) break;
        offset += token.value.length;
        yield token;
      }
      offset += 1;
    } catch (error) {
      // A literal of many megabytes overflows the stack of the lexer's regular expression. Its line is skipped.
      if (!(error instanceof RangeError)) throw error;
      offset = text.indexOf("\n", offset) + 1 || text.length;
    }
  }
}
