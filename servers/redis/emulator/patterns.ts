/** The patterns of KEYS, SCAN and PSUBSCRIBE. */
const compiled = new Map<string, RegExp>();
const COMPILED_MAX = 1_000;

/** `*`, `?`, `[a-c]`, `[^a]`, and a backslash before what means itself. */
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
  // The first place of a part between two stars is as good as any. A lookahead tries no other, which would take
  // exponential time.
  return `${head}${middle.map((part, i) => `(?=(.*?${part}))\\${i + 1}`).join("")}.*${source}`;
}

/** A set of letters as an expression, and where it ends: at the bracket, or with the pattern. */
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
  // An empty set matches no letter.
  const set = letters === "" ? (isNegated ? "." : "(?!)") : `[${isNegated ? "^" : ""}${letters}]`;
  return [set, Math.min(at, pattern.length)];
}
