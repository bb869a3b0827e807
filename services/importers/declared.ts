/**
 * Turns the requests of a Postman collection or of .http files into a flow. Unlike recorded requests, these have no
 * responses.
 *
 * A variable without a value gets one based on its name. An empty or pasted token becomes a reference to the last
 * login, and an id a reference to the last request that created such a resource. If no request passes values to
 * another, the requests are sorted: sign-up, login, creations, the rest, deletions.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { STEPS_MAX } from "../flows/file.ts";
import { methodOf, referencesOf, type Step } from "../flows/flow.ts";
import { type Placeholders, UUID } from "../project/placeholders.ts";
import { barePathOf, isLogin, isSignUp, isWrite, JWT, mapFields, resourceOf } from "./fields.ts";
import { hasForeignToken } from "./links.ts";
import { mainOrigin, splitUrl } from "./origins.ts";
import { type ImportedFlows, secretNotices } from "./recorded.ts";
import type { HeaderList } from "./recorder/log.ts";
import { repeatable, signUpAmong } from "./repeatable.ts";
import { FOREIGN_TOKEN, jsonOf, Omissions, OTHER_ORIGINS, stepOf } from "./requests.ts";
import { assignmentsIn, expectsRefusal } from "./scripts.ts";
import { Secrets } from "./secrets.ts";
import { SOME_CREATION, SOME_LOGIN, Variables } from "./variables.ts";

/** A request as written in a Postman collection or a .http file. Its strings may contain `{{variables}}`. */
export type DeclaredRequest = {
  /** The request's location in its file, for error messages. */
  readonly place: string;
  /** The name by which later requests refer to this request's response. */
  readonly name?: string | undefined;
  /** The variables that are defined from this request onwards, as pairs of name and template. */
  readonly variables: HeaderList;
  readonly method: string;
  readonly url: string;
  /** The request headers. Credentials in `Authorization: Basic user:password` are not yet encoded in base64. */
  readonly headers: HeaderList;
  /** The body: text, the fields of a form, null if it is unavailable, or a GraphQL query with its variables. */
  readonly body:
    | string
    | HeaderList
    | null
    | { readonly query: string; readonly variables: string; readonly operationName?: string };
  /** The source of the script that runs before the request. `after` is the script that runs after the response. */
  readonly before: string;
  readonly after: string;
  /** The name of the header or query parameter that holds an API key, if any. */
  readonly credential?: string | undefined;
  /** The reason why the request cannot be used, if the file's parser found one. */
  readonly obstacle?: string | undefined;
};

const LOGOUT = /(?:log|sign)-?_?out/i;

/**
 * Converts the requests to one flow, with notices about those that were left out. Throws UsageError if variables expand
 * without end.
 */
export function declaredFlows(
  requests: readonly DeclaredRequest[],
  name: string,
  source: string,
  placeholders?: Placeholders,
): ImportedFlows {
  const secrets = new Secrets(placeholders);
  const omissions = new Omissions();
  for (const { credential } of requests) if (credential !== undefined) secrets.declare(credential);
  const all = expandedSteps(requests, new Variables(secrets), omissions);
  const origin = mainOrigin(all.map(({ origin, step }) => ({ origin, isWrite: isWrite(step) })));
  const own = all.filter((each) => each.origin === origin || each.origin === "");
  for (const each of all) if (!own.includes(each)) omissions.add(OTHER_ORIGINS, each.step.request);
  const steps: Step[] = [];
  for (const given of ordered(own.map(({ step }) => step))) {
    const step = withGuesses(given, steps);
    const missing = referencesOf(step).filter((other) => !steps.some((earlier) => earlier.name === other));
    if (missing.includes(SOME_LOGIN) || hasForeignToken(step)) omissions.add(FOREIGN_TOKEN, step.request);
    else if (missing.length > 0) omissions.add("that depend on a request that was left out", step.request);
    else if (steps.length >= STEPS_MAX / 2) omissions.add(`beyond the first ${STEPS_MAX / 2}`, step.request);
    else steps.push(step);
  }
  const complete = repeatable(withLateDeletions(steps), signUpAmong(steps), secrets);
  const flows = steps.length === 0 ? [] : [{ name, source, steps: complete }];
  return { flows, omitted: omissions.writes, notices: [...omissions.lines, ...secretNotices(flows, [secrets])] };
}

/**
 * Parses JSON as people write it in Postman and .http files: with comments, trailing commas and unquoted variables.
 * Returns undefined if the text is still invalid.
 */
export function lenientJson(text: string): PlainJson | undefined {
  const bare = text.replace(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[\s\S]*?\*\//g, "$1");
  const token = /("(?:[^"\\]|\\.)*")|,(?=\s*[}\]])|(\{\{[^{}"]+\}\}|\$n\b|\bexample\b)/g;
  return jsonOf(bare.replace(token, (_, string = "", value) => (value === undefined ? string : `"${value}"`)));
}

function expandedSteps(
  requests: readonly DeclaredRequest[],
  variables: Variables,
  omissions: Omissions,
): { origin: string; step: Step }[] {
  return requests.flatMap((request, i) => {
    const name = `s${i}`;
    const expand = (text: string): string => variables.expanded(text, request.place);
    const run = (script: string): void => {
      for (const each of assignmentsIn(script, name)) variables.set(each.name, expand(each.template));
    };
    for (const [key, template] of request.variables) variables.set(key, template);
    run(request.before);
    const { origin, target } = splitUrl(variables.expanded(request.url.trim(), request.place, true));
    const headers = request.headers.map(([key, value]) => [expand(key), withBasicEncoded(expand(value))] as const);
    const body = bodyOf(request.body, headers, expand);
    const method = expand(request.method).toUpperCase();
    // Skip a request whose script expects an error status. It has no effect, and its script must not overwrite a valid
    // token.
    if (expectsRefusal(request.after) || method === "OPTIONS") return [];
    run(request.after);
    if (request.name !== undefined) variables.nameRequest(request.name, name);
    const obstacle = request.obstacle ?? (/^[A-Z]+$/.test(method) ? undefined : "without a method");
    const step = obstacle ?? stepOf({ method, target, headers, body: /^(?:GET|HEAD)$/.test(method) ? "" : body });
    if (typeof step === "string") omissions.add(step, `${method} ${target}`);
    return typeof step === "string" ? [] : [{ origin, step: { name, ...step } }];
  });
}

function bodyOf(
  body: DeclaredRequest["body"],
  headers: HeaderList,
  expand: (text: string) => string,
): string | HeaderList | null {
  if (body === null) return null;
  if (typeof body === "string") {
    const text = expand(body);
    const type = headers.findLast(([name]) => /^content-type$/i.test(name))?.[1] ?? "json";
    const json = /json/i.test(type) ? lenientJson(text) : undefined;
    return json === undefined ? text : JSON.stringify(json);
  }
  if (!("query" in body)) return body.map(([name, value]) => [expand(name), expand(value)]);
  const operationName = expand(body.operationName ?? "") || undefined;
  return JSON.stringify({ query: expand(body.query), operationName, variables: lenientJson(expand(body.variables)) });
}

function withBasicEncoded(value: string): string {
  const [, user, password] = /^Basic +([^\s:]*)[: ]+(.*)$/.exec(value) ?? [];
  return user === undefined ? value : `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
}

/**
 * Orders the steps. If requests pass values to each other, they were written to run in their order, so only logouts and
 * late logins move. Otherwise they are an unordered list, and are sorted: sign-ups, logins, creations, the rest,
 * deletions, logouts.
 */
function ordered(steps: readonly Step[]): Step[] {
  const isScripted = steps.some((step) => referencesOf(step).some((name) => !name.startsWith("some-")));
  const firstLogin = steps.findIndex(isLogin);
  const isLoginLate = steps.slice(0, Math.max(0, firstLogin)).some((step) => referencesOf(step).includes(SOME_LOGIN));
  const rankOf = (step: Step, i: number): number => {
    if (LOGOUT.test(barePathOf(step))) return isScripted && steps.slice(i).some(isLogin) ? 3 : 5;
    const isFree = referencesOf(step).length === 0;
    if (isFree && (!isScripted || isLoginLate) && (isSignUp(step) || isLogin(step))) return isSignUp(step) ? 0 : 1;
    return isScripted ? 3 : ({ POST: 2, DELETE: 4 }[methodOf(step)] ?? 3);
  };
  return sortedBy(steps, rankOf);
}

/**
 * Moves each deletion after the last write that uses the deleted resource. A folder of requests often ends by deleting
 * what the next folder needs.
 */
function withLateDeletions(steps: readonly Step[]): Step[] {
  const placeOf = (step: Step, i: number): number => {
    const creator = methodOf(step) === "DELETE" ? referencesOf({ request: step.request }).at(-1) : undefined;
    const isUser = (other: Step): boolean =>
      isWrite(other) && methodOf(other) !== "DELETE" && referencesOf({ ...other, headers: {} }).includes(creator!);
    const isOfCreation = creator !== undefined && /\}\}\/?$/.test(barePathOf(step));
    const isReferredTo = (): boolean => steps.some((other) => referencesOf(other).includes(step.name!));
    return isOfCreation && !isReferredTo() ? Math.max(i, steps.findLastIndex(isUser) + 0.5) : i;
  };
  return sortedBy(steps, placeOf);
}

function sortedBy(steps: readonly Step[], rankOf: (step: Step, i: number) => number): Step[] {
  const ranked = steps.map((step, i) => ({ step, rank: rankOf(step, i) }));
  return ranked.sort((x, y) => x.rank - y.rank).map(({ step }) => step);
}

/**
 * Where the user would paste a token or an id, inserts a reference to the last login or the last matching creation. The
 * response field is a guess, which `seedbed try` corrects.
 */
function withGuesses(step: Step, earlier: readonly Step[]): Step {
  const login = (earlier.findLast(isLogin) ?? earlier.findLast(isSignUp))?.name ?? SOME_LOGIN;
  const creatorOf = (noun: string): string | undefined => {
    const stem = noun
      .toLowerCase()
      .replace(/[_-]?(?:id|slug)$|[_-]/g, "")
      .replace(/(?:ies|es|s|y|e)$/, "");
    const creates = (each: Step): boolean =>
      methodOf(each) === "POST" &&
      resourceOf(each)
        .toLowerCase()
        .replace(/[_-]/g, "")
        .replace(/(?:ies|es|s|y|e)$/, "") === stem;
    return stem === ""
      ? undefined
      : (earlier.findLast(creates) ?? (stem === "user" ? earlier.findLast(isSignUp) : undefined))?.name;
  };
  return mapFields(step, ({ place, name, value }) => {
    if (typeof value === "number") return value;
    const scheme =
      name === "authorization" && login !== SOME_LOGIN ? /^(Bearer|Token) [^{]*$/i.exec(value)?.[1] : undefined;
    if (scheme !== undefined) return `${scheme} {{${login}.body.token}}`;
    const isOldId = place === "path" && (/^(?:\d+|[\da-f]{24})$/.test(value) || UUID.test(value));
    if (isOldId && creatorOf(name) !== undefined) return `{{${creatorOf(name)}.body.id}}`;
    return value
      .replace(JWT, `{{${SOME_LOGIN}.body.${place === "body" ? name.replace(/\W/g, "_") : "token"}}}`)
      .replaceAll(`{{${SOME_LOGIN}.`, `{{${login}.`)
      .replace(new RegExp(`\\{\\{${SOME_CREATION}\\.body\\.(\\w+)\\}\\}`, "g"), (_, variable: string) => {
        const creator = creatorOf(name) ?? creatorOf(variable);
        return creator === undefined ? "1" : `{{${creator}.body.${/slug$/i.test(variable) ? "slug" : "id"}}}`;
      });
  });
}
