/**
 * Represents the operations of a GraphQL schema as routes. Each gets the method and path that it would have in a REST
 * API, from which discovery infers its purpose.
 */
import type { Step } from "../flows/flow.ts";
import { jsonOrText } from "../flows/session.ts";
import type { Outcome } from "./caller.ts";
import type { Foreign } from "./frameworks/framework.ts";
import type { Field, Hint } from "./hints.ts";
import { roleOf } from "./order.ts";
import type { Route } from "./routes.ts";
import { kindOf, wordsOf } from "./words.ts";

const TYPE = "type { kind name ofType { kind name ofType { kind name ofType { kind name ofType { kind name } } } } }";
export const INTROSPECTION: string = `{ __schema { queryType { name } mutationType { name fields(includeDeprecated: true) { name } }
  types { kind name enumValues { name } possibleTypes { name } inputFields { name ${TYPE} }
  fields(includeDeprecated: true) { name ${TYPE} args { name ${TYPE} } } } } }`;

const SCALARS: { readonly [name: string]: Hint } = {
  Int: { type: "number" },
  Float: { type: "number" },
  Boolean: { type: "boolean" },
  String: { type: "string" },
};
const DEPTH_MAX = 4;
const QUERIES_MAX = 20;

/**
 * Returns a route for each mutation, and for the queries without required arguments, whose results reveal seeded
 * objects.
 */
export function graphqlRoutes(endpoint: string, schema: Foreign): Route[] {
  const types = new Map<string, Foreign>((schema?.types ?? []).map((each: Foreign) => [each.name, each]));
  const named = (type: Foreign): Foreign => (type?.ofType ? named(type.ofType) : (types.get(type?.name) ?? {}));
  const membersOf = (type: Foreign): Foreign[] => named(type).fields ?? [];
  const inputsOf = (all: Foreign[], path: readonly string[]): Field[] => {
    const hasContent = all.some((each) => isRequired(each) && !/id$/i.test(each.name));
    return all
      .filter((each) => isRequired(each) || !hasContent)
      .flatMap(({ name, type }) => fieldsOf(type, [...path, name]));
  };
  const fieldsOf = (type: Foreign, path: readonly string[]): Field[] => {
    if (path.length > DEPTH_MAX || !type) return [];
    if (type.kind === "NON_NULL") return fieldsOf(type.ofType, path);
    if (type.kind === "LIST") return [{ path, hint: { type: "array" } }, ...fieldsOf(type.ofType, [...path, "0"])];
    const { inputFields, enumValues } = named(type);
    if (inputFields) return [{ path, hint: { type: "object" } }, ...inputsOf(inputFields, path)];
    return [
      {
        path,
        hint: enumValues ? { choices: enumValues.map(({ name }: Foreign) => name) } : (SCALARS[type.name] ?? {}),
      },
    ];
  };
  const selectionOf = (type: Foreign, isNested: boolean): string => {
    const { kind, fields, possibleTypes } = named(type);
    if (kind === "UNION")
      return ` { __typename ... on ${possibleTypes[0].name}${selectionOf(possibleTypes[0], isNested)} }`;
    const isLeaf = (each: Foreign): boolean => ["SCALAR", "ENUM"].includes(named(each.type).kind);
    const isWrapper = !isNested && !membersOf(type).some(({ name }) => name === "id");
    const chosen = membersOf(type).filter((each) => !each.args.some(isRequired) && (isWrapper || isLeaf(each)));
    return fields
      ? ` { ${chosen.map((each) => each.name + selectionOf(each.type, true)).join(" ") || "__typename"} }`
      : "";
  };
  const routeOf = (operation: string, { name, type, args }: Foreign): Route => {
    const fields = operation === "query" ? [] : inputsOf(args, []);
    const used = (args as Foreign[]).filter((each) => fields.some(({ path }) => path[0] === each.name));
    const list = (text: (each: Foreign) => string): string =>
      used.length === 0 ? "" : `(${used.map(text).join(", ")})`;
    const declared = list((each) => `$${each.name}: ${typeText(each.type)}`);
    const passed = list((each) => `${each.name}: $${each.name}`);
    const object = [type, ...membersOf(type).map((each) => each.type)].find((each) =>
      membersOf(each).some((member) => member.name === "id"),
    );
    const kind = kindOf(named(object).name ?? "");
    const query = `${operation}${declared} { ${name}${passed}${selectionOf(type, false)} }`;
    const place = operation === "query" ? { method: "GET", path: `/${kind || name}s` } : placeOf(name, kind, fields);
    return { ...place, fields, graphql: { endpoint, name: `POST ${endpoint} ${operation} ${name}`, query } };
  };
  const queries = membersOf(schema?.queryType).filter(({ args }) => !args.some(isRequired));
  return [
    ...queries.slice(0, QUERIES_MAX).map((each) => routeOf("query", each)),
    ...membersOf(schema?.mutationType).map((each) => routeOf("mutation", each)),
  ];
}

/**
 * Turns a step of a GraphQL route into a POST to the endpoint, with the step's body as the variables. Leaves other
 * steps unchanged.
 */
export function asOperation({ graphql }: Route, step: Step): Step {
  if (graphql === undefined) return step;
  const request = `POST ${graphql.endpoint}`;
  return { ...step, request, route: request, body: { query: graphql.query, variables: step.body ?? {} } };
}

/**
 * Makes the outcome of a GraphQL request look like that of a REST request: a response with only errors gets status 400
 * or 403. Drops the recorded field reads, because the schema already lists all fields.
 */
export function asRestOutcome(outcome: Outcome): Outcome {
  const { response } = outcome;
  const reads = { isParsed: true, isListed: true, paths: [] };
  if (response.status === null || !response.hasOnlyErrors) return { ...outcome, reads };
  const message = String(Object(jsonOrText(response.text)).errors?.[0]?.message);
  const status = /forbidden|unauth|logged in|sign(?:ed)? in/i.test(response.text) ? 403 : 400;
  return { ...outcome, reads, response: { ...response, status, text: JSON.stringify({ message }) } };
}

/**
 * Returns the REST method and path that a GraphQL mutation resembles. `kind` is the kind of object that the mutation
 * returns, or "" if it returns none.
 */
function placeOf(name: string, kind: string, fields: readonly Field[]): Pick<Route, "method" | "path"> {
  const [verb, ...nouns] = wordsOf(name).split(" ");
  const whole = { method: "POST", path: `/${[verb, ...nouns].join("-").replace(/-(?:user|account|customer)$/, "")}` };
  const subject = nouns.join("") || kind;
  if (/^(?:delete|remove)$/.test(verb!)) return { method: "POST", path: `/${subject}/delete` };
  if (!["create", "action"].includes(roleOf(whole)) || /password|magic|otp|verif/.test(whole.path)) return whole;
  const isAboutOld = fields.some(({ path }) => ["id", `${kind}id`].includes(kindOf(path.at(-1)!)));
  return kind === "" || isAboutOld
    ? { method: "PATCH", path: `/${verb}/${subject}` }
    : { method: "POST", path: `/${verb}/${kind}s` };
}

function isRequired({ type }: Foreign): boolean {
  return type.kind === "NON_NULL";
}

function typeText(type: Foreign): string {
  return type?.kind === "NON_NULL"
    ? `${typeText(type.ofType)}!`
    : type?.kind === "LIST"
      ? `[${typeText(type.ofType)}]`
      : type?.name;
}
