/**
 * Rewrites `import()` in a guest's code to call the guest's loader, because it would otherwise reach Node's real
 * loader. It also rewrites calls inside the strings of `eval` and `Function`, where compiled CommonJS hides them. Line
 * and column numbers do not change.
 */
import { createRequire } from "node:module";

/**
 * Replacement names for `import` and `Function`. They have the same lengths as the originals, to preserve column
 * numbers.
 */
export const IMPORT_NAME = "$mport";
export const FUNCTION_NAME = "$unction";

type Token = { readonly type: string; value: string };

/** Matches the keyword of an `import()` call. It begins with the literal, for which V8 searches much faster. */
const CALL = /import(?<![\w$.]import)(?=\s*(?:\(|\/\*))/g;
const INSIGNIFICANT = /^(?:WhiteSpace|LineTerminatorSequence|\w+Comment)$/;

export function withOwnImports(code: string): string {
  if (![...code.matchAll(CALL)].some(({ index }) => !isInComment(code, index))) return code;
  const lex = createRequire(import.meta.url)("js-tokens") as typeof import("js-tokens");
  const all: Token[] = [...lex(code)];
  const tokens = all.filter(({ type }) => !INSIGNIFICANT.test(type));
  for (const [i, token] of tokens.entries()) {
    if (!/^(?:import|eval|Function)$/.test(token.value) || tokens[i + 1]?.value !== "(") continue;
    if (/^\??\.$/.test(tokens[i - 1]?.value ?? "")) continue;
    const end = closingOf(tokens, i + 1);
    if (token.value === "import") {
      // Do not rename the definition of a method called `import`, which is followed by a body.
      if (tokens[end + 1]?.value !== "{") token.value = IMPORT_NAME;
      continue;
    }
    for (const text of tokens.slice(i, end).filter(({ type }) => /String|Template/.test(type))) {
      const before = text.value;
      text.value = before.replace(CALL, () => IMPORT_NAME);
      if (text.value !== before && token.value === "Function") token.value = FUNCTION_NAME;
    }
  }
  return all.map(({ value }) => value).join("");
}

/** A quick test for a match inside a comment. It only avoids running the lexer, as most matches are types in JSDoc. */
function isInComment(code: string, index: number): boolean {
  const before = code.slice(code.lastIndexOf("\n", index) + 1, index);
  return /^\s*(?:\* |\/\/|\/\*)/.test(before) && !before.includes("*/");
}

function closingOf(tokens: readonly Token[], opening: number): number {
  let depth = 0;
  for (let i = opening; i < tokens.length; i++) {
    if (tokens[i]!.value === "(") depth++;
    if (tokens[i]!.value === ")" && --depth === 0) return i;
  }
  return tokens.length;
}

/** Returns a replacement for the `Function` constructor, whose code can call the renamed `import()` to reach `load`. */
export function functionWith(load: (specifier: string) => Promise<unknown>): (...parts: string[]) => unknown {
  // biome-ignore lint/complexity/useArrowFunction: it is also called with `new`
  return function (...parts) {
    return new Function(IMPORT_NAME, `return function (${parts.slice(0, -1)}) {\n${parts.at(-1)}\n}`)(load);
  };
}
