/**
 * Finds out which protocol a port speaks, which HTTP routes it has, and a flow (a sequence of requests) that reaches as
 * many of those routes as possible.
 *
 * Where the parts of a request come from:
 * - Accounts: a route such as /signup, /register or POST /users. A route that refuses the first account is tried with
 *   the others.
 * - Logins: cookies, `Authorization` with Bearer, Token, JWT or no prefix, the headers and cookies that the source
 *   names, and a CSRF token from a cookie or a JSON response. A header such as x-user-id gets the account's id.
 * - Shared keys: a denied request is retried with the program's environment variables in the headers, bearer token and
 *   query parameters that the program reads, if both the variable and that place are named like secrets.
 * - Fields: values are chosen from a field's name and declaration. Bodies are JSON, forms or text.
 * - Parameters: a request such as a follow or a transfer names the second account. An id field whose name matches no
 *   resource gets an id from the table of its foreign key, or else the ids of known objects, starting with the route's
 *   own kind.
 */
import type { Address, Host } from "../../sim/host.ts";
import { isKeyed, methodOf, pathOf, referencesOf, type Step } from "../flows/flow.ts";
import type { HttpRequest, HttpResponse } from "../flows/http.ts";
import { Session } from "../flows/session.ts";
import { wordOf } from "../default-client/http-request.ts";
import type { DeclaredRoute, Foreign } from "./frameworks/framework.ts";
import type { RequestResult, WriteVisibility, KnownRoute, PortProtocol } from "../probe/probe-result.ts";
import { schemesOf } from "./accounts.ts";
import { type Call, type Outcome, textOf, upgrades } from "./caller.ts";
import { Explorer } from "./explorer.ts";
import {
  type Gaps,
  graphqlEndpoints,
  hiddenHandlers,
  isLikeUnknownPath,
  UNKNOWN_PATH,
  post,
  undeclaredWrite,
} from "./hidden.ts";
import { documentIn, keyHeadersOf, operationsOf, placesOf } from "./openapi.ts";
import { roleOf } from "./order.ts";
import { isBehind, isWildcard, loosePaths, nameOf, patternOf, type Route, routesOf, stemOf } from "./routes.ts";
import { type Attempt, isAccepted, isDenied } from "./search.ts";
import type { Sources } from "./sources.ts";
import { RouteTraversal } from "./route-traversal.ts";
import { actionsIn } from "./unsent.ts";

export type Service = {
  readonly sources: Sources;
  readonly declared: readonly DeclaredRoute[];
  /** True if the program has loaded a GraphQL package. */
  readonly hasGraphql?: boolean;
  /** Returns the GraphQL schema from inside the program, for a server that refuses introspection queries. */
  readonly ownSchema?: () => Foreign;
  /** The OpenAPI documents among the project's files. */
  readonly documents: readonly Foreign[];
};

type Traits = Pick<KnownRoute, "keeps" | "isIdempotent">;

const ROUTES_MAX = 300;
const TEXT_MAX = 500;
const LOG_LINES_MAX = 8;
const TOKEN_HEADER = /^(?:x-[\w-]*(?:token|key|auth\w*)|(?:auth|access|api)-?(?:token|key)|token|jwt)$/;
const QUERY = /\b(?:req|request|ctx)\.query\b|\bQuery\)?\(|searchParams/;
const NO_TRAITS: Traits = { keeps: null, isIdempotent: false };

/**
 * Returns the protocol that a port speaks, with its routes if that is HTTP. A port that accepts WebSockets counts as
 * HTTP only if it also has a write route. A guessed write to "/" does not count, because any server may respond there.
 */
export async function discoverProtocol(host: Host, to: Address, call: Call, service: Service): Promise<PortProtocol> {
  const isUpgraded = await upgrades(host, to);
  const spoken = await discover(call, service);
  const isWrite = ({ method, path, isUndeclared }: KnownRoute): boolean =>
    method !== "GET" && (!isUndeclared || path !== "/");
  return isUpgraded && !(spoken.speaks === "http" && spoken.requests.some(isWrite)) ? { speaks: "websocket" } : spoken;
}

export async function discover(
  call: Call,
  { sources, declared, documents: files, hasGraphql, ownSchema }: Service,
): Promise<PortProtocol> {
  const nowhere = {
    GET: await call({ method: "GET", path: UNKNOWN_PATH, headers: {} }),
    other: await post(call, UNKNOWN_PATH),
  };
  const documents = [...(await servedDocuments(call, sources, declared)), ...files];
  const all = routesOf(sources, declared, documents.flatMap(operationsOf));
  // The list is sorted with GET routes first, so keeping its end preserves the write routes.
  const routes = all.slice(-ROUTES_MAX);
  const headers = [...documents.flatMap(keyHeadersOf), ...sources.headers(TOKEN_HEADER)];
  const schemes = schemesOf(
    headers.filter((name) => !/[cx]srf|idempot|refresh/.test(name)),
    sources.text,
  );
  const explorer = new Explorer(call, sources, schemes);
  const posts = routes.filter(({ method }) => method === "POST").map(({ path }) => path);
  const stems = declared.filter(isWildcard).map((each) => encodeURI(stemOf(each)));
  const { endpoints, operations } = hasGraphql
    ? await graphqlEndpoints(call, ["/graphql", ...stems, ...posts].filter(Boolean), ownSchema)
    : { endpoints: new Map<string, Gaps>(), operations: [] };
  const rest = routes.filter(({ method, path }) => method !== "POST" || !endpoints.has(path));
  const traversal = new RouteTraversal(explorer, [...rest, ...operations.slice(0, ROUTES_MAX)]);
  await traversal.build(sources.seeded());
  const hasAccounts = explorer.accounts.some(
    ({ tokens, values }) => tokens.access !== undefined || values.has("password"),
  );
  const isStandalone = (route: Route, { step, outcome }: Attempt): boolean =>
    isAccepted(outcome) &&
    referencesOf(step).length === 0 &&
    step.sign === undefined &&
    route.graphql === undefined &&
    outcome.request.headers["cookie"] === undefined &&
    step.headers?.["content-type"] === undefined &&
    (!hasAccounts || traversal.open.has(route) || roleOf(route) === "sign-up");
  const traits = new Map<Route, Traits>();
  for (const [route, attempt] of traversal.results)
    if (attempt.step.body !== undefined && isStandalone(route, attempt))
      traits.set(route, await traitsOf(call, attempt.step, 2 + 4 * traits.size));
  await traversal.tearDown();
  const gaps: Gaps = await hiddenHandlers(call, declared, nowhere.other);
  if (
    all.every(({ isGuessed }) => isGuessed) &&
    declared.every(({ isMounted }) => isMounted) &&
    Object.keys(gaps).length === 0
  )
    gaps["ALL /*"] = "no known framework or OpenAPI document lists the routes, so they are guessed";
  for (const route of all.slice(0, -ROUTES_MAX)) gaps[nameOf(route)] = `discovery tries only ${ROUTES_MAX} routes`;
  for (const [path, mutations] of endpoints) {
    delete gaps[`ALL ${path}/*`];
    Object.assign(gaps, mutations);
  }
  for (const [{ graphql }, { outcome }] of traversal.results)
    if (graphql !== undefined && graphql.name in gaps && !isAccepted(outcome))
      gaps[graphql.name] = textOf(outcome.response).slice(0, TEXT_MAX);
  const requests = rest.flatMap((route): KnownRoute[] => {
    const attempt = traversal.results.get(route);
    if (attempt === undefined && route.isGuessed !== true) return [skippedRoute(route)];
    if (attempt === undefined || !exists(route, attempt.outcome, nowhere[route.method === "GET" ? "GET" : "other"]))
      return [];
    const handlers = declared.filter(({ method, path }) => `${method} ${patternOf(path)}` === nameOf(route));
    const actions =
      route.method === "GET" ? [] : actionsIn(handlers.flatMap((each) => each.handlers.map(String)).join("\n"));
    return [
      {
        ...knownRouteOf(route, attempt, sources),
        ...(actions.length > 0 && { actions }),
        isAlone: isStandalone(route, attempt),
        ...traits.get(route),
      },
    ];
  });
  const isHidden = ({ isUndeclared, isAccepted, method, route }: KnownRoute): boolean =>
    isUndeclared === true && isAccepted && method !== "GET" && !Object.keys(gaps).some((each) => isBehind(each, route));
  const stray = requests
    .filter(isHidden)
    .find(({ method, route }) => !declared.some(({ path }) => route === `${method} ${patternOf(path)}`));
  const loose = (declared.every(({ isMounted }) => isMounted) ? [] : loosePaths(sources)).filter(
    (path) => !endpoints.has(path) && !Object.keys(gaps).some((each) => isBehind(each, `POST ${path}`)),
  );
  const served = stray?.route ?? (await undeclaredWrite(call, declared, loose));
  if (served !== undefined) gaps["ALL /*"] = `middleware serves ${served}, and may hide more routes`;
  const crashes = [...explorer.journal.crashes].map(([route, attempt]) => knownRouteOf(route, attempt, sources));
  const isHttp = nowhere.GET.response.status !== null || requests.some(({ status }) => status !== null);
  const steps = traversal.steps.filter(
    (step) => endpoints.has(pathOf(step)) || requests.some(({ route }) => route === step.route),
  );
  return isHttp ? { speaks: "http", requests, crashes, steps, gaps } : { speaks: "tcp" };
}

/**
 * Returns the part of a request's outcome that reports show: the status, the start of the body, and the log of a
 * failure.
 */
export function requestResultOf({
  response,
  log,
  isCrash,
  isRefused,
}: Outcome): Omit<RequestResult, "route" | "method" | "path"> {
  const isFailure = (response.status ?? 500) >= 500 || isCrash;
  return {
    status: response.status,
    text: textOf(response).slice(0, TEXT_MAX),
    ...(response.status === null && response.isClosed && { isClosed: true }),
    ...(isRefused && { isRefused }),
    ...(isFailure ? { log: log.slice(0, LOG_LINES_MAX) } : {}),
  };
}

export async function servedDocuments(
  call: Call,
  sources: Sources,
  declared: readonly Pick<DeclaredRoute, "method" | "path">[],
): Promise<Foreign[]> {
  const paths = declared.filter(({ method }) => method === "GET").map(({ path }) => path);
  for (const path of placesOf(paths, sources.text)) {
    const { response } = await call({ method: "GET", path: encodeURI(path), headers: {} });
    const document = response.status === 200 ? documentIn(response.text) : null;
    if (document !== null) return [document];
  }
  return [];
}

function exists({ isGuessed, isDoubtful, path }: Route, outcome: Outcome, nowhere: Outcome): boolean {
  const { status } = outcome.response;
  // A declared route exists unless it responds with 501 (Not Implemented), which is deliberate and not a failure.
  if (isGuessed !== true) return status !== 501;
  const isUnknown = [404, 405, 426, 501].includes(status ?? 0) || (isLikeUnknownPath(outcome, nowhere) && path !== "/");
  return !isUnknown && (isDoubtful !== true || isAccepted(outcome));
}

function knownRouteOf(route: Route, { step, outcome }: Attempt, { text }: Sources): KnownRoute {
  const { headers, body } = step;
  const { reads } = outcome;
  const usesBody = body !== undefined && (!reads.isParsed || reads.isListed || reads.paths.length > 0);
  // True if the error suggests that the handler expected query parameters that the request did not send.
  const lacksQuery =
    QUERY.test(text) && /undefined|NaN|is required/i.test(outcome.log.join() + textOf(outcome.response));
  return {
    route: nameOf(route),
    method: methodOf(step),
    path: referencesOf({ request: step.request }).length === 0 ? pathOf(step) : outcome.request.path,
    ...(headers === undefined ? {} : { headers }),
    ...(body === undefined ? {} : { body }),
    isGuessed:
      usesBody || lacksQuery || route.path.includes(":") || (route.query ?? []).length > 0 || isDenied(outcome),
    isUndeclared: route.isGuessed === true,
    isAccepted: isAccepted(outcome),
    isAlone: false,
    ...requestResultOf(outcome),
    ...NO_TRAITS,
  };
}

/**
 * Returns the report entry for a route that was never sent. Discovery skips a route only if it would change or delete
 * the account from the seed data.
 */
function skippedRoute(route: Route): KnownRoute {
  const answer = { route: nameOf(route), method: route.method, path: route.path, status: null };
  const text = "not sent: it would change the account of the seeds";
  return { ...answer, text, isGuessed: true, isAccepted: false, isAlone: false, ...NO_TRAITS };
}

/**
 * Repeats a step to find out whether its route is idempotent, and whether a GET of its path shows all written values or
 * only the last. Uses the four session numbers from `first` to `first + 3`.
 */
async function traitsOf(call: Call, step: Step, first: number): Promise<Traits> {
  const send = async (each: Step, number: number): Promise<HttpResponse> =>
    (await call(new Session(number).requestOf(each) as HttpRequest)).response; // the step refers to no earlier response
  const responses: HttpResponse[] = [];
  for (const number of isKeyed(step) ? [first, first, first + 1] : []) responses.push(await send(step, number));
  const [once, again, other] = responses.map(textOf);
  const isIdempotent =
    isKeyed(step) && responses.every(({ status }) => (status ?? 500) < 400) && again === once && other !== once;
  for (const number of [first + 2, first + 3]) await send(step, number);
  const shown = textOf(await send({ request: `GET ${pathOf(step)}` }, first));
  const keeps: WriteVisibility = shown.includes(wordOf(first + 2)) ? "all" : "last";
  return { isIdempotent, keeps: shown.includes(wordOf(first + 3)) ? keeps : null };
}
