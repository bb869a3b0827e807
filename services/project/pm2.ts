/** Reads the applications in a pm2 ecosystem file. The file is not executed, so only its literal values are used. */
import jsTokens from "js-tokens";

export type Pm2Application = { readonly [field: string]: unknown };

export function pm2ApplicationsIn(text: string): Pm2Application[] {
  const tokens = [...jsTokens(text)]
    .filter(({ type }) => !/Space|Comment|Terminator/.test(type))
    .map(({ value }) => value);
  const unquoted = (token: string): string => token.replace(/^(["'`])(.*)\1$/s, "$2").replace(/\\(["'\\])/g, "$1");
  let at = tokens.findIndex((token, i) => unquoted(token) === "apps" && /^[:=]$/.test(tokens[i + 1] ?? ""));
  at = at < 0 ? tokens.findIndex((token) => /^[[{]$/.test(token)) : at + 2;
  const isAtEnd = (): boolean => /^[,;\]})]$/.test(tokens[at] ?? ",");
  const members = (): [string, unknown][] => {
    const found: [string, unknown][] = [];
    while (at < tokens.length && !/^[\]})]$/.test(tokens[at]!)) {
      const key = tokens[at + 1] === ":" ? unquoted(tokens[at]!) : "";
      if (key !== "") at += 2;
      found.push([key, value()]);
      if (/^[,;]$/.test(tokens[at] ?? "")) at++;
    }
    at++;
    return found.filter(([, each]) => each !== undefined);
  };
  const term = (): unknown => {
    const token = tokens[at++]!;
    if (token === "{") return Object.fromEntries(members());
    if (token === "[" || token === "(") return members().map(([, each]) => each);
    return /^(?:["'\d]|`.*`$|true$|false$)/.test(token) ? unquoted(token) : undefined;
  };
  // For `process.env.PORT || 3000`, use the default, because programs inherit no environment variables.
  const value = (): unknown => {
    let terms: unknown[] = [];
    while (!isAtEnd()) terms = /^(?:\|\||\?\?)$/.test(tokens[at]!) && ++at ? [] : [...terms, term()];
    return terms.length === 1 ? terms[0] : undefined;
  };
  return at < 0 || at >= tokens.length ? [] : [term()].flat().map(Object);
}
