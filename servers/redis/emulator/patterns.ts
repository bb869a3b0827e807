/** Matches the glob patterns of KEYS, SCAN and PSUBSCRIBE. */
const compiled = new Map<string, RegExp>();
const COMPILED_MAX = 1_000;

/** True if `text` matches a glob pattern, which supports `*`, `?`, `[a-c]`, `[^a]` and backslash escapes. */
export function matches(pattern: string, text: string): boolean {
  let expression = compiled.get(pattern);
  if (expression === undefined) {
    if (compiled.size >= COMPILED_MAX) compiled.clear();
    expression = new RegExp(`^${sourceOf(pattern)}$`, "s");
    compiled.set(pattern, expression);
  }
  return expression.test(text);
}

const quoted = (letter: string): string => letter.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");

function sourceOf(pattern: string): string {
  const beforeStars: string[] = [];
  let source = "";
  for (let i = 0; i < pattern.length; i++) {
    const letter = pattern[i]!;
    if (letter === "*") {
      beforeStars.push(source);
      source = "";
    } else if (letter === "?") source += ".";
    else if (letter === "[") {
      const [set, end] = setFrom(pattern, i + 1);
      source += set;
      i = end;
    } else source += quoted(letter === "\\" && i + 1 < pattern.length ? pattern[++i]! : letter);
  }
  const [head, ...middle] = beforeStars;
  if (head === undefined) return source;
  // Match each part between two stars at its first occurrence only, which is sufficient. The lookahead prevents
  // backtracking, which could take exponential time.
  return `${head}${middle.map((part, i) => `(?=(.*?${part}))\\${i + 1}`).join("")}.*${source}`;
}

/**
 * Converts a glob character class to a regular expression. Also returns the index of its closing bracket, or the
 * pattern's length if there is none.
 */
function setFrom(pattern: string, start: number): [string, number] {
  let at = start;
  const isNegated = pattern[at] === "^";
  if (isNegated) at++;
  let letters = "";
  for (; at < pattern.length && pattern[at] !== "]"; at++) {
    if (pattern[at] === "\\" && at + 1 < pattern.length) letters += quoted(pattern[++at]!);
    else if (pattern[at + 1] === "-" && at + 2 < pattern.length) {
      const [low, high] = [pattern[at]!, pattern[at + 2]!].sort((a, b) => (a < b ? -1 : 1)) as [string, string];
      letters += `${quoted(low)}-${quoted(high)}`;
      at += 2;
    } else letters += quoted(pattern[at]!);
  }
  // An empty character class matches nothing, and its negation matches any character.
  const set = letters === "" ? (isNegated ? "." : "(?!)") : `[${isNegated ? "^" : ""}${letters}]`;
  return [set, Math.min(at, pattern.length)];
}
