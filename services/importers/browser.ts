/**
 * Turns the recorded requests of a browser into the steps of a flow, including the reads whose responses supply values
 * to later steps.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { decoded, methodOf, pathOf, referencesOf, routeOfStep, type Step } from "../flows/flow.ts";
import { entriesOf, fieldsOfMultipart } from "../flows/form.ts";
import { OWN_HOST, redirectOf } from "../flows/http.ts";
import { barePathOf, type Field, fieldsOf, isWrite, mapFields, PROTOCOL_HEADER } from "./fields.ts";
import { type Cookies, cookiesAlong } from "./jars.ts";
import { type Exchange, type LinkedStep, Origins } from "./links.ts";
import { splitUrl } from "./origins.ts";
import { isToken, type Page, Pages } from "./pages.ts";
import { FORM, jsonOf, MULTIPART, type Omissions, stepOf } from "./requests.ts";

/** One recorded request with its response. `draft` is its step with references to earlier JSON responses filled in. */
type Visit = Page & Cookies & { readonly status: number; readonly draft: Step; readonly hasWritten: boolean };

export const TRANSPORT_PATH: RegExp = /^\/(?:socket\.io|sockjs-node)\//;
const OPERATION_FIELD = /^_*(?:action|method|op|operation|intent|cmd|command|do|controller|handler|(?:rest_)?route)$/i;
const LONG_ID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?<![%\da-f])[\da-f]{24,}/g;
const JSON_VALUE = /(?:"([^"\\]*)":\s*)?(?:"((?:[^"\\]|\\.)*)"|([\d.-]+))/g;
/** Maximum number of identical consecutive writes that are kept. Further repeats are treated as polling. */
const REPEATS_MAX = 5;

/**
 * Converts recorded exchanges to steps, each named after its exchange's index. `host` is the application's host.
 * Without `keepsReads`, a read is kept only if it has an effect or supplies a value or cookie to a later step.
 */
export function browserSteps(
  exchanges: readonly Exchange[],
  host: string,
  omissions: Omissions,
  keepsReads: boolean,
): LinkedStep[] {
  const visits = visitsOf(exchanges, host, omissions);
  const pages = new Pages(visits);
  const formOf = ({ plain }: Visit): string =>
    `${routeOf(plain, plain, pages)} ${entriesOf(plain.body).map(([name]) => name)}`;
  const accepted = new Set(visits.filter(({ redirect }) => redirect !== "").map(formOf));
  const writes = visits.filter(({ plain }) => isWrite(plain));
  // For each route, keep only the first request that wrote to the database, because a session or a counter can make
  // every page write.
  const writers = new Map(
    visits
      .filter(({ hasWritten }) => hasWritten)
      .map((each) => [routeOf(each.plain, each.plain, pages), each] as const)
      .reverse(),
  );
  const needed = new Set<string>();
  const steps: LinkedStep[] = [];
  // Iterate backwards, so that it is already known whether a later step needs a read's response.
  for (const [i, visit] of [...visits.entries()].reverse()) {
    const { name, plain, status, redirect, captures, jar } = visit;
    const recent = writes.slice(0, writes.indexOf(visit) + 1).slice(-REPEATS_MAX - 1);
    const isPolling =
      recent.filter((each) => JSON.stringify(each.plain) === JSON.stringify(plain)).length > REPEATS_MAX;
    const isRejected =
      isWrite(plain) && status === 200 && redirect === "" && /<form\b/i.test(visit.text) && accepted.has(formOf(visit));
    // Besides writes, keep a GET that redirects and sets a cookie. It may have an effect, such as a logout.
    const isAction =
      isWrite(plain) ||
      writers.get(routeOf(plain, plain, pages)) === visit ||
      ([302, 303].includes(status) && visit.issued.length > 0);
    const isWanted = status < 400 && !isPolling && !isRejected && !visit.isScript && (isAction || keepsReads);
    const isSupplier = needed.has(name) || (visit.changesJar && steps.some(({ as }) => as === jar));
    if (!isWanted && !isSupplier) {
      if (isRejected || isPolling)
        omissions.add(isRejected ? "whose form was shown again" : "that only repeat the previous ones", plain.request);
      continue;
    }
    const step = linkedStep(visits, i, pages, host);
    for (const other of referencesOf(step)) needed.add(other);
    const route = routeOf(plain, step, pages);
    const expected = redirect
      .split("?")[0]!
      .replace(/[^/]+/g, (segment) => (pages.isVariable(segment) ? "*" : segment));
    steps.push({
      name,
      ...step,
      ...(route !== routeOfStep(step) && { route }),
      ...(jar !== undefined && { as: jar }),
      ...(status !== 304 && { status }),
      ...(expected.startsWith("/") && status !== 201 && { redirect: expected }),
      ...(Object.keys(captures).length > 0 && { captures }),
    });
  }
  return steps.reverse();
}

function visitsOf(exchanges: readonly Exchange[], host: string, omissions: Omissions): Visit[] {
  const origins = new Origins();
  return cookiesAlong(exchanges).flatMap((cookies, i) => {
    const { method, target, status, response, hasWritten = false } = exchanges[i]!;
    if (status < 200 || status >= 500 || method === "OPTIONS" || !target.startsWith("/")) return [];
    const plain = TRANSPORT_PATH.test(target) ? "of a socket transport" : plainStepOf(exchanges[i]!, host);
    if (typeof plain === "string" || referencesOf(plain).length > 0) {
      omissions.add(typeof plain === "string" ? plain : "with text that reads as a reference", `${method} ${target}`);
      return [];
    }
    const name = `s${i}`;
    const cookie = cookies.others
      .map((pair) => pair.join("="))
      .join("; ")
      .replace(/[\r\n\0]|\{\{/g, "");
    const draft = origins.link({ ...plain, headers: { ...plain.headers, cookie } }, name, []);
    if (status < 400) origins.learn(plain, { ...draft, name }, response, false);
    const isScript =
      method === "GET" && /\.(?:m?[jt]sx?|vue|svelte)$/.test(barePathOf(plain)) && !plain.headers?.["x-requested-with"];
    const redirect = redirectOf(response, target) ?? "";
    return {
      ...cookies,
      name,
      plain,
      draft,
      status,
      text: response.text,
      redirect,
      isScript,
      hasWritten,
      captures: {},
    };
  });
}

/**
 * Returns the step for a recorded request, without its cookies. Returns a string with the reason if the request cannot
 * be a step.
 */
function plainStepOf(exchange: Exchange, host: string): Step | string {
  const { method, body: text, bytes, status } = exchange;
  const given = Object.fromEntries(exchange.headers.filter(([, value]) => /^[^\r\n\0]+$/.test(value)));
  const {
    "content-type": type = "",
    accept,
    referer = "",
    "accept-language": language = "en",
    "sec-fetch-site": site,
  } = given;
  // A HAR file omits the contents of uploaded files, so a multipart body with files is usable only if its bytes were
  // recorded.
  const hasParts = type.startsWith(MULTIPART) && typeof text === "string" && (bytes || !/filename="[^"]/.test(text));
  const parts = hasParts ? fieldsOfMultipart(bytes ?? Buffer.from(text)) : [];
  const step = stepOf(parts.length > 0 ? { ...exchange, body: "" } : exchange);
  if (typeof step === "string") return step;
  const { cookie: _, ...headers }: Record<string, string> = step.headers ?? {};
  let body: PlainJson | undefined = step.body;
  if (parts.length > 0) [body, headers["content-type"]] = [parts, MULTIPART];
  else if (typeof body === "string" && JSON.stringify(jsonOf(body)) === body) body = jsonOf(body);
  else if (type.startsWith(FORM) && typeof text === "string") {
    const pairs = [...new URLSearchParams(text)];
    if (String(pairs) !== String(entriesOf(body))) body = pairs.map(([name, value]) => ({ [name]: value }));
  }
  if (accept) headers["accept"] = accept.replace(/^text\/html,application\/xhtml.*\*\/\*.*/, "text/html,*/*;q=0.8");
  if (!/^(?:en|\*)/.test(language)) headers["accept-language"] = language;
  if (method !== "GET" && site) headers["sec-fetch-site"] = site;
  const from = splitUrl(referer);
  if (referer !== "" && from.origin === host) {
    // Keep the Referer header on writes and redirects, and if the page put its path into a form as the address to
    // return to.
    const path = decoded(from.target.split("?")[0]!);
    const hasPath = (value: string): boolean => decoded(value).includes(path);
    if (method !== "GET" || status >= 300 || exchange.response.text.match(/value=[^\s>]+/g)?.some(hasPath))
      headers["referer"] = referer;
  }
  return {
    request: step.request,
    ...(Object.keys(headers).length > 0 && { headers }),
    ...(body !== undefined && { body }),
  };
}

function linkedStep(visits: readonly Visit[], i: number, pages: Pages, host: string): Step {
  const { plain, draft, issued } = visits[i]!;
  const { cookie, ...headers } = draft.headers ?? {};
  const drafts = fieldsOf({ ...draft, headers });
  const withIds = (text: string): string =>
    text.replace(LONG_ID, (value) => pages.inText(i, { place: "body", name: "", owner: "", value }) ?? value);
  /**
   * Replaces a field's value, or the values nested in it, with references to earlier responses. Values can be nested in
   * a URL, a credential with its scheme, JSON, or an id with a file extension.
   */
  const inParts = (field: Field): string | number => {
    const { place, value } = field;
    if (typeof value === "number") return pages.inText(i, field) ?? value;
    const { origin, target } = splitUrl(value);
    const isOwn = /^https?:\/\//.test(value) && origin === host;
    if (isOwn || (/^\/\S+$/.test(value) && !/^[\w+/]{20,}=*$/.test(value.replace(/\/\d+\b/, " ")))) {
      const path = pathOf(mapFields({ request: `GET ${isOwn ? target : value}` }, inParts));
      return isOwn ? `http://${OWN_HOST}${path === "/" && !value.endsWith("/") ? "" : path}` : path;
    }
    const [, scheme = "", core = value, extension = ""] =
      (place === "path" ? /^()(\d+)(\.\w+)$/ : /^((?:Bearer|Token|JWT) )(\S+)$/i).exec(value) ?? [];
    const whole = core.startsWith('"') ? undefined : pages.inText(i, { ...field, value: core });
    if (whole !== undefined) return scheme + whole + extension;
    if (jsonOf(value) === undefined && !/^"[^"]*"$/.test(value)) return withIds(value);
    return value.replace(JSON_VALUE, (all, name = "", text?: string, digits?: string) => {
      const inner = text ?? digits!;
      const at = all.lastIndexOf(inner);
      return (
        all.slice(0, at) + (pages.inText(i, { ...field, name, value: inner }) ?? inner) + all.slice(at + inner.length)
      );
    });
  };
  const step = mapFields(plain, (field) => {
    const { place, name, value } = field;
    const inJson = drafts.shift()!.value;
    if ((place === "header" && PROTOCOL_HEADER.test(name)) || name === "base64") return value;
    if (place === "header" && /^(?:origin|referer)$/.test(name)) return inParts(field);
    const echoed = issued.find(
      (each) => each.value.length >= 8 && decoded(each.value) === String(value).replace(/^Bearer /, ""),
    );
    if (echoed && visits.some((visit) => visit.name === `s${echoed.since}`))
      return String(value).replace(decoded(echoed.value), () => `{{s${echoed.since}.jar.${echoed.name}}}`);
    // A reference by list index is unreliable, because rows with random ids may be ordered differently in a replay.
    // Prefer to find such a row by its label.
    const isInList = inJson !== value && /\.\d+\./.test(String(inJson)) && isToken(String(value));
    return (
      pages.inForm(i, field) ??
      (inJson === value ? inParts(field) : (isInList && pages.inText(i, field, true)) || inJson)
    );
  });
  const isForm = /form/.test(plain.headers?.["content-type"] ?? "") && typeof step.body === "object";
  const fields = isForm ? entriesOf(step.body) : [];
  const hasIdInName = fields.some(([name]) => withIds(name) !== name);
  return {
    ...step,
    ...(cookie !== undefined && { headers: { ...step.headers, cookie } }),
    ...(hasIdInName && { body: fields.map(([name, value]) => ({ [withIds(name)]: value })) }),
  };
}

/**
 * Returns the route name of a request. Ids in the path become ":id". If a field selects an operation behind a shared
 * URL, the operation is part of the name.
 */
function routeOf(plain: Step, step: Step, pages: Pages): string {
  const withParameters = (path: string): string =>
    path.replace(/[^/]+/g, (segment) => (segment.includes("{{") || pages.isVariable(segment) ? ":id" : segment));
  let method = methodOf(plain);
  // Besides a field's value, an operation can be named by a bare query parameter (`?/login`) or by the end of an empty
  // field's name.
  const operations = new Set<string>(/(?<=[?&])\/\w+(?=&|$)/.exec(plain.request) ?? []);
  for (const { place, name, owner, value } of fieldsOf(plain)) {
    const text = String(value);
    const isOperation =
      place === "header" ? /action$/.test(name) : place !== "path" && owner === "" && OPERATION_FIELD.test(name);
    const id = isOperation ? /^[\da-f]{24,}$/.exec(text) : text === "" && /(?<=action\w*_)[\da-f]{24,}$/i.exec(name);
    if (/^_method$|-method(?:-override)?$/i.test(name) && /^(?:post|put|patch|delete)$/i.test(text))
      method = text.toUpperCase();
    else if (id) operations.add(`action=${id[0].slice(0, 8)}`);
    else if (isOperation && /^[a-z/][\w./:-]{0,80}$/i.test(text))
      operations.add(
        `${name}=${text.replace(/[^/]+/g, (part) => (/^\d+$/.test(part) || isToken(part) ? ":id" : part))}`,
      );
  }
  return [method, withParameters(barePathOf(step)), ...operations].join(" ");
}
