/**
 * Reads what the scripts of Postman and of JetBrains' HTTP client store in variables. No script is executed: the reader
 * follows declarations, field accesses and concatenations, and ignores conditions and everything else.
 */
import jsTokens from "js-tokens";

export type Assignment = { readonly name: string; readonly template: string };

const STORE = String.raw`(?:pm\.(?:environment|globals|collectionVariables|variables)|client\.global|request\.variables)`;
const SETTER = new RegExp(String.raw`(?:${STORE}\.set|postman\.set(?:Environment|Global)Variable)$`);
const GETTER = new RegExp(String.raw`^(?:${STORE}\.get|postman\.get(?:Environment|Global)Variable)\(["'](.+?)["']\)$`);
const BODY =
  /^(?:JSON\.parse\((?:responseBody|pm\.response\.text\(\)|response\.body)\)|pm\.response\.(?:json|text)\(\)|response\.body\b|responseBody\b)/;
const HEADER =
  /^(?:pm\.response\.headers\.get|postman\.getResponseHeader|response\.headers\.valueOf)\(["']([\w-]+)["']\)$/;
const COOKIE = /^(?:pm\.(?:response\.)?cookies\.get|postman\.getResponseCookie)\(["']([\w-]+)["']\)(?:\.value)?$/;
const ACCESSOR = /\??\.([\w$]+)|(?:\?\.)?\[(?:(\d+)|["']([^"'.{}]+)["'])\]/g;
const VARYING = /Date\.now\(|new ?Date\(\)\.getTime|Math\.random\(|_\.random\(|\$random\b|\$timestamp/;
const TOKENS_MAX = 200;
const TEMPLATE_LENGTH_MAX = 10_000;

/**
 * Returns the variables that a script sets. Their templates may contain `{{variable}}`, and references to the response
 * of the step named `step`.
 */
export function assignmentsIn(script: string, step: string): Assignment[] {
  const tokens = [...jsTokens(script)].flatMap(({ type, value }) =>
    /Comment$|WhiteSpace/.test(type) ? [] : type === "LineTerminatorSequence" ? "\n" : value,
  );
  const locals = new Map<string, string | null>();
  const assignments: Assignment[] = [];
  const valueAt = (start: number): string | null => templateOf(expressionAt(tokens, start), locals, step);
  for (const [i, token] of tokens.entries()) {
    if (token !== "=" && token !== "(") continue;
    const before = tokens.slice(Math.max(0, i - 20), i).join(" ");
    if (token === "(") {
      const first = expressionAt(tokens, i + 1);
      if (!SETTER.test(before.replace(/\s/g, "")) || tokens[i + 1 + first.length] !== ",") continue;
      const name = valueAt(i + 1);
      const template = valueAt(i + 2 + first.length);
      if (name !== null && template !== null) assignments.push({ name, template });
      continue;
    }
    const value = valueAt(i + 1);
    const [, pattern, name] = /\{([^{}]*)\}$|(?<!\. |[\w$])([\w$]+)$/.exec(before) ?? [];
    if (name !== undefined) locals.set(name, value);
    for (const [, key, alias] of pattern?.matchAll(/([\w$]+)(?: : ([\w$]+))?/g) ?? [])
      locals.set(alias ?? key!, below(value, `.${key}`));
  }
  return assignments;
}

/** Returns true if the script asserts an HTTP status, and every status that it asserts is 400 or higher. */
export function expectsRefusal(script: string): boolean {
  const assertion = /(?:\bstatus\(|(?:response\.(?:code|status)|responseCode\.code)\)?(?:[.\w]*\(| ?===? ?))(\d{3})\b/g;
  const statuses = [...script.matchAll(assertion)].map(([, status]) => Number(status));
  return statuses.length > 0 && statuses.every((status) => status >= 400);
}

/** Returns the tokens from `start` to the end of the statement or argument. */
function expressionAt(tokens: readonly string[], start: number): string[] {
  let depth = 0;
  let end = start;
  for (; end < Math.min(tokens.length, start + TOKENS_MAX); end++) {
    const token = tokens[end]!;
    const isLastOfLine = token === "\n" && end > start && !/^(?:\??\.|\+|\|\|)$/.test(tokens[end + 1] ?? "");
    if (depth === 0 && (/^[;,)\]}]$/.test(token) || (isLastOfLine && tokens[end - 1] !== "+"))) break;
    depth += depthOf(token);
  }
  return tokens.slice(start, end);
}

/**
 * Converts an expression to a template. Returns null if it is not a concatenation of supported terms. For `a || b`,
 * only `a` is used.
 */
function templateOf(tokens: readonly string[], locals: Map<string, string | null>, step: string): string | null {
  const terms = [""];
  let depth = 0;
  for (const token of tokens) {
    if (depth === 0 && (token === "||" || token === "??")) break;
    // The tokenizer splits a template literal into pieces that begin with "`" or "}", and end with "${" or "`".
    const piece = depth === 0 ? /^[`}](.*?)(?:`|\$\{)$/s.exec(token)?.[1] : undefined;
    if (piece !== undefined) terms.push(JSON.stringify(piece), "");
    else if (depth === 0 && token === "+") terms.push("");
    else if (token !== "\n" && token !== "await") terms[terms.length - 1] += token;
    depth += depthOf(token);
  }
  const values = terms.filter((term) => term !== "").map((term) => termOf(term, locals, step));
  const template = values.length === 0 || values.includes(null) ? null : values.join("");
  return template !== null && template.length <= TEMPLATE_LENGTH_MAX ? template : null;
}

function termOf(whole: string, locals: Map<string, string | null>, step: string): string | null {
  const term = whole.replace(/\.(?:toString|trim)\(\)$|^(?:String|Number|parseInt)\((.*)\)$/, "$1");
  const literal = /^(?:pm\.variables\.replaceIn\()?(["'])((?:(?!\1).)*)\1\)?$/.exec(term)?.[2];
  if (literal !== undefined || /^\d+$/.test(term)) return literal ?? term;
  if (VARYING.test(term)) return "$n";
  const [variable, header, cookie] = [GETTER, HEADER, COOKIE].map((pattern) => pattern.exec(term)?.[1]);
  if (variable !== undefined) return `{{${variable}}}`;
  if (header !== undefined) return `{{${step}.headers.${header.toLowerCase()}}}`;
  if (cookie !== undefined) return `{{${step}.cookies.${cookie}}}`;
  const body = BODY.exec(term)?.[0];
  const root = body ?? /^[\w$]*/.exec(term)![0];
  return below(body === undefined ? (locals.get(root) ?? null) : `{{${step}.body}}`, term.slice(root.length));
}

/**
 * Extends a reference to a response body with property accesses such as `.user.id`. Returns null if `template` is no
 * such reference, or an access is unsupported.
 */
function below(template: string | null, accessors: string): string | null {
  if (accessors === "") return template;
  if (!/^\{\{[\w-]+\.body[^{}]*\}\}$/.test(template ?? "") || accessors.replace(ACCESSOR, "") !== "") return null;
  return `${template!.slice(0, -2)}${accessors.replace(ACCESSOR, ".$1$2$3")}}}`;
}

function depthOf(token: string): number {
  return /^[([{]$/.test(token) ? 1 : /^[)\]}]$/.test(token) ? -1 : 0;
}
