/**
 * Recognizes GraphQL operations in HTTP requests, and their errors in responses. A GraphQL document in a flow may
 * contain references and placeholders, which a validating parser would reject, so it is only split into tokens.
 */
export type GraphqlOperation = {
  readonly type: string;
  readonly name: string | null;
  /** The variables that the operation declares, including their dollar signs. */
  readonly variables: string[];
  /** The names of the operation's root fields. Aliases are omitted. */
  readonly fields: string[];
};

/** Matches one token of a GraphQL document. A string, a comment or a `{{reference}}` is a single token. */
export const TOKEN: RegExp = /"""[\s\S]*?(?<!\\)"""|"(?:[^"\\\n]|\\.)*"|#.*|\{\{[^{}]*\}\}|[$@]?\w+|\.\.\.|[^\s,]/g;
/** Matches a GraphQL document that is embedded in JSON, a multipart body, a form or a URL. */
export const EMBEDDED: RegExp = /"query"\s*:\s*"(?:[^"\\]|\\.)*"|\bquery=[^&]*/g;

/**
 * The original `JSON.parse`. Route discovery replaces that function to see which fields the service reads, and must not
 * see this module's reads.
 */
const { parse } = JSON;

const TYPES = ["query", "mutation", "subscription"];
const NAME = /^[A-Za-z_]\w*$/;

/** Returns the operations that a GraphQL document defines, or an empty list if the text is not such a document. */
export function operationsIn(document: string): GraphqlOperation[] {
  if (!document.includes("{")) return [];
  const tokens = (document.match(TOKEN) ?? []).filter((token) => !token.startsWith("#"));
  const all: GraphqlOperation[] = [];
  let braces = 0;
  let parentheses = 0;
  let isOpen = false;
  for (const [i, token] of tokens.entries()) {
    const next = tokens[i + 1] ?? "";
    if (!isOpen) {
      const isShorthand = token === "{" && NAME.test(next);
      if (!isShorthand && token !== "fragment" && !TYPES.includes(token)) return [];
      const name = !isShorthand && NAME.test(next) ? next : null;
      if (name === null && !/^[({@\w]/.test(next)) return [];
      all.push({ type: isShorthand ? "query" : token, name, variables: [], fields: [] });
      isOpen = true;
    }
    const { variables, fields } = all.at(-1)!;
    if (token === "(" || token === ")") parentheses += token === "(" ? 1 : -1;
    else if (parentheses > 0) {
      if (braces === 0 && token.startsWith("$") && next === ":") variables.push(token);
    } else if (token === "{") braces++;
    else if (token === "}") isOpen = --braces > 0;
    else if (braces === 1 && NAME.test(token) && next !== ":" && !["...", "on"].includes(tokens[i - 1]!))
      fields.push(token);
  }
  return isOpen ? [] : all.filter(({ type }) => type !== "fragment");
}

/** Extracts the GraphQL document from a match of `EMBEDDED`. */
export function embeddedIn(match: string): string {
  return match.startsWith('"') ? String(parsed(`{${match}}`)["query"]) : new URLSearchParams(match).get("query")!;
}

/** Returns the GraphQL operations that a request executes: several for a batch, and none if it is not GraphQL. */
export function executedBy(path: string, body: unknown): GraphqlOperation[] {
  const value = typeof body === "string" ? parsed(body) : body;
  const text = typeof body === "string" ? body : "";
  const chosen = (document: unknown, wanted: unknown): GraphqlOperation[] =>
    operationsIn(typeof document === "string" ? document : "")
      .filter(({ name }) => !wanted || name === wanted)
      .slice(0, 1);
  const inJson = [value].flat().flatMap((each) => chosen(Object(each).query, Object(each).operationName));
  if (inJson.length > 0) return inJson;
  const whole = `${path}&${text}`;
  const [embedded] = whole.match(EMBEDDED) ?? [];
  return chosen(
    embedded === undefined ? text : embeddedIn(embedded),
    /\boperationName(?:=|":\s*")(\w+)/.exec(whole)?.[1],
  );
}

/** Whether a response to a GraphQL request has errors and no result. Its status is usually 200. */
export function hasOnlyErrors(path: string, body: string | undefined, response: string): boolean {
  if (!response.includes('"errors"') || executedBy(path, body).length === 0) return false;
  return [parsed(response)].flat().every((each) => {
    const { errors, data } = Object(each);
    const hasResult = Object.entries(data ?? {}).some(([name, value]) => value !== null && name !== "__typename");
    return Array.isArray(errors) && errors.length > 0 && !hasResult;
  });
}

function parsed(text: string): { readonly [name: string]: unknown } {
  try {
    return Object(parse(text));
  } catch {
    return {};
  }
}
