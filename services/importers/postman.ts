/** Reads a Postman collection of format 2.0 or 2.1, and its environments. */
import { z } from "zod";
import { demandDocument } from "../../runtime/files/json-document.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Placeholders } from "../project/placeholders.ts";
import { type DeclaredRequest, declaredFlows } from "./declared.ts";
import type { ImportedFlows } from "./recorded.ts";
import type { HeaderList } from "./recorder/log.ts";
import { FORM, MULTIPART } from "./requests.ts";

/**
 * Extends a schema to accept a string, which `expand` converts. Postman's format allows a string as shorthand for
 * several of its objects.
 */
const orText = <T extends z.ZodType>(schema: T, expand: (text: string) => unknown) =>
  z.preprocess((value) => (typeof value === "string" ? expand(value) : value), schema);
const text = z.string().nullish();
const flag = z.boolean().nullish();
const pair = z.object({
  key: text,
  id: z.unknown().optional(),
  value: z.unknown().optional(),
  disabled: flag,
  enabled: flag,
  type: text,
});
const pairs = z.array(pair).nullish();
const parts = (separator: string) => orText(z.array(z.unknown()), (all) => all.split(separator)).nullish();
const auth = z.looseObject({ type: text }).nullish();
const events = z
  .array(z.object({ listen: text, disabled: flag, script: z.object({ exec: parts("\n") }).nullish() }))
  .nullish();
const url = z.object({
  raw: text,
  host: parts("."),
  port: z.unknown().optional(),
  path: parts("/"),
  query: pairs,
  variable: pairs,
});
const request = z.object({
  method: text,
  url: orText(url, (raw) => ({ raw })).nullish(),
  auth,
  header: orText(pairs, (all) => [...all.matchAll(/^([^:\n]+):(.*)/gm)].map(([, key, value]) => ({ key, value }))),
  body: z
    .object({
      mode: text,
      disabled: flag,
      raw: text,
      urlencoded: pairs,
      formdata: pairs,
      graphql: z.object({ query: text, operationName: text, variables: z.unknown().optional() }).nullish(),
      options: z.object({ raw: z.object({ language: text }).nullish() }).nullish(),
    })
    .nullish(),
});
const fields = z.object({
  name: text,
  auth,
  event: events,
  variable: pairs,
  request: orText(request, (url) => ({ url })).nullish(),
});
type Item = z.infer<typeof fields> & { readonly item?: readonly Item[] | null | undefined };
const item: z.ZodType<Item> = fields.extend({ item: z.lazy(() => z.array(item).nullish()) });
const collection = fields.extend({ item: z.array(item) });
const environment = z.object({ name: text, values: z.array(pair) });

type Request = z.infer<typeof request>;
export type PostmanEnvironment = { readonly name: string; readonly variables: HeaderList };

/** Content types for a raw body. The one that ends with the body's declared language is used. */
const RAW_TYPES = ["application/json", "application/xml", "application/javascript", "text/html"];
const EXPORT = "Export it again from Postman, as Collection v2.1.";

/**
 * Converts a parsed Postman collection to a flow. `source` names the file in messages. Throws UsageError if the
 * collection is malformed.
 */
export function postmanFlows(
  value: unknown,
  name: string,
  source: string,
  variables: HeaderList,
  placeholders?: Placeholders,
): ImportedFlows {
  const given: unknown = Object(value).collection ?? value; // Postman's API wraps the collection in an object
  if (Array.isArray(Object(given).requests)) throw new UsageError(`${source} is a collection of format 1. ${EXPORT}`);
  demandDocument(collection, given, source, EXPORT);
  const visit = (items: readonly Item[], outer: readonly Item[], place: string): DeclaredRequest[] =>
    items.flatMap((each, i) => {
      const levels = [...outer, each];
      const here = `${place}item[${i}]`;
      return each.request?.url ? declaredOf(each.request, levels, here) : visit(each.item ?? [], levels, `${here}.`);
    });
  const root = collection.parse(given);
  const [first, ...others] = visit(root.item, [root], `${source}: `);
  const defined = [
    ...listOf(root.variable),
    ...variables.filter(([, each]) => each !== ""),
    ...(first?.variables ?? []),
  ];
  return declaredFlows(
    first === undefined ? [] : [{ ...first, variables: defined }, ...others],
    name,
    source,
    placeholders,
  );
}

/** Reads a parsed Postman environment. Throws UsageError if it is malformed. */
export function postmanEnvironment(value: unknown, source: string): PostmanEnvironment {
  const given: unknown = Object(value).environment ?? value;
  demandDocument(environment, given, source, "Export the environment again from Postman.");
  const { name, values } = environment.parse(given);
  // Drop variables that are marked as secret. They later get an invented value, like any variable without one.
  return { name: `${name ?? ""} ${source}`, variables: listOf(values.filter(({ type }) => type !== "secret")) };
}

/**
 * Converts one Postman request. `levels` are the collection, the enclosing folders and the item, from which it inherits
 * scripts and authentication.
 */
function declaredOf(request: Request, levels: readonly Item[], place: string): DeclaredRequest {
  const scriptOf = (kind: string): string =>
    levels
      .flatMap(({ event }) => event ?? [])
      .flatMap(({ listen, disabled, script }) => (listen === kind && disabled !== true ? (script?.exec ?? []) : []))
      .join("\n");
  const inherited = [...levels, request].findLast(({ auth }) => auth?.type && auth.type !== "inherit")?.auth;
  const { headers, query, obstacle, credential } = credentialsOf(inherited);
  const { type, body } = bodyOf(request);
  const own = listOf(request.header);
  // The last Content-Type wins. A form must get the standard type rather than the request's own, because its multipart
  // boundary is chosen later.
  const typed: HeaderList =
    typeof body === "string" ? [["content-type", type], ...own] : [...own, ["content-type", type]];
  const address = urlOf(request.url!);
  return {
    place,
    variables: levels.slice(1).flatMap(({ variable }) => listOf(variable)),
    method: request.method || "GET",
    url: query === undefined ? address : `${address}${address.includes("?") ? "&" : "?"}${query}`,
    headers: [...typed, ...headers],
    body,
    before: scriptOf("prerequest"),
    after: scriptOf("test"),
    obstacle,
    credential,
  };
}

function urlOf({ raw, host, port, path, query, variable }: z.infer<typeof url>): string {
  const search = listOf(query).map(([key, value]) => `${key}=${value}`);
  const built = `${host?.join(".") ?? ""}${port ? `:${port}` : ""}/${path?.join("/") ?? ""}${search.length > 0 ? "?" : ""}`;
  const values = new Map(listOf(variable));
  return (raw || built + search.join("&")).replace(
    /(?<=^[^?]*\/):([\w-]+)/g,
    (_, key) => values.get(key) || `{{${key}}}`,
  );
}

function bodyOf({ body }: Request): { type: string; body: DeclaredRequest["body"] } {
  const { mode, raw, urlencoded, formdata, graphql, options } = body?.disabled === true ? {} : (body ?? {});
  if (mode === "urlencoded") return { type: FORM, body: listOf(urlencoded) };
  if (mode === "formdata") return { type: MULTIPART, body: listOf(formdata?.filter(({ type }) => type !== "file")) };
  if (mode === "file") return { type: "", body: null };
  if (mode === "graphql")
    return {
      type: "application/json",
      body: {
        query: graphql?.query ?? "",
        variables: textOf(graphql?.variables),
        operationName: graphql?.operationName ?? "",
      },
    };
  return {
    type: RAW_TYPES.find((type) => type.endsWith(`/${options?.raw?.language}`)) ?? "text/plain",
    body: raw ?? "",
  };
}

function credentialsOf(given: z.infer<typeof auth>): {
  headers: HeaderList;
  query?: string;
  obstacle?: string;
  credential?: string;
} {
  const type = given?.type ?? "noauth";
  // The authentication settings are a list of pairs in format 2.1, and an object in format 2.0.
  const settings: unknown = given?.[type];
  const entries = Array.isArray(settings)
    ? settings.flatMap((each) => [[each?.key, each?.value]])
    : Object.entries(settings ?? {});
  const of = (key: string): string => textOf(entries.find(([name]) => name === key)?.[1]);
  const header = (value: string): { headers: HeaderList } => ({ headers: [["authorization", value]] });
  if (type === "noauth") return { headers: [] };
  if (type === "bearer") return header(`Bearer ${of("token") || "{{token}}"}`);
  if (type === "oauth2")
    return header(`${of("headerPrefix").trim() || "Bearer"} ${of("accessToken") || "{{accessToken}}"}`);
  if (type === "basic") return header(`Basic ${of("username")}:${of("password")}`);
  if (type !== "apikey") return { headers: [], obstacle: `with authentication of the type ${type}` };
  const credential = of("key");
  const value = of("value") || "placeholder";
  if (of("in") !== "query") return { credential, headers: [[credential, value]] };
  return { credential, headers: [], query: `${credential}=${value.replace(/[&#]/g, encodeURIComponent)}` };
}

function listOf(list: z.infer<typeof pairs>): HeaderList {
  const active = (list ?? []).filter(({ disabled, enabled }) => disabled !== true && enabled !== false);
  return active.map(({ key, id, value }) => [key ?? textOf(id), textOf(value)] as const).filter(([key]) => key !== "");
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : value === null ? "" : (JSON.stringify(value) ?? "");
}
