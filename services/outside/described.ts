/**
 * Builds responses of an outside service from its OpenAPI 2 or 3 document: the example of a successful response, or a
 * sample generated from its schema.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { resolved } from "../discovery/hints.ts";
import type { Foreign } from "../discovery/frameworks/framework.ts";
import { basesOf } from "../openapi-file.ts";
import { membersOf, type OutsideRequest, type OutsideResponse } from "./call.ts";
import { withNewIds } from "./recorded.ts";

const DEPTH_MAX = 4;
/** Maximum number of values in a generated sample. Schemas refer to each other, so a complete sample could be huge. */
const VALUES_MAX = 2_000;
const GOOD = /^(?:succe|paid|active|ok$|complete|approved|accepted|sent|delivered|confirmed)/i;
const TEXTS: { readonly [format: string]: string } = {
  "date-time": "2020-01-01T00:00:00Z",
  date: "2020-01-01",
  email: "user@example.com",
  uri: "https://example.com/",
  url: "https://example.com/",
  uuid: "00000000-0000-4000-8000-000000000000",
};

/**
 * Returns a successful response to the request as the OpenAPI document describes it, or undefined if it describes none.
 * `number` makes the id of a created object unique.
 */
export function describedResponse(
  document: Foreign,
  request: OutsideRequest,
  number: number,
): OutsideResponse | undefined {
  const target = request.host + request.path;
  const method = request.method.toLowerCase();
  const bases = basesOf(document).filter((base) => target.startsWith(base));
  const matches = (template: string): boolean =>
    bases.some((base) => {
      const parts = (base + template).split(/\{[^{}]*\}/).map((part) => part.replace(/\W/g, "\\$&"));
      return new RegExp(`^${parts.join("[^/]+")}$`).test(target);
    });
  // Prefer the matching path with the fewest parameters, so that "/users/me" wins over "/users/{id}".
  const [template] = Object.keys(document.paths ?? {})
    .filter((each) => resolved(document.paths[each], document)[method] !== undefined && matches(each))
    .sort((x, y) => x.split("{").length - y.split("{").length);
  if (template === undefined) return undefined;
  const responses = resolved(resolved(document.paths[template], document)[method]?.responses, document);
  const code = Object.keys(responses).find((each) => /^2(?:\d\d|XX)$/i.test(each));
  if (code === undefined) return undefined;
  const status = Number(code) || 200;
  const { content = {}, schema, examples } = resolved(responses[code], document);
  const type = Object.keys(content ?? {}).find((each) => /json|\*/.test(each));
  const media =
    type === undefined ? { schema, example: examples?.["application/json"] } : resolved(content[type], document);
  const example = media.example ?? resolved(Object.values(media.examples ?? {})[0], document).value;
  if (example === undefined && media.schema === undefined)
    return Object.keys(content ?? {}).length === 0 ? { status } : undefined;
  const body: PlainJson = example ?? sampleOf(media.schema, document, 0, { left: VALUES_MAX });
  const id = template.endsWith("}") ? { id: request.path.split("/").at(-1)! } : {};
  return withNewIds({ status, body: echoing(body, { ...membersOf(request.body), ...id }) }, request, number);
}

/**
 * Copies the request's values (`given`) into the response fields with the same names, if their types match. Numeric
 * strings are converted to numbers.
 */
function echoing(body: PlainJson, given: { readonly [name: string]: PlainJson }): PlainJson {
  if (membersOf(body) !== body) return body;
  const fields = Object.entries(membersOf(body)).map(([name, own]) => {
    const value = Object.hasOwn(given, name) ? given[name] : undefined;
    const converted =
      typeof own === "number" && typeof value === "string" && /^-?[\d.]+$/.test(value) ? Number(value) : value;
    return [name, converted !== undefined && (own === null || typeof converted === typeof own) ? converted : own];
  });
  return Object.fromEntries(fields);
}

/** Generates a sample value for a schema. A nested object gets only its required fields, if its schema lists any. */
function sampleOf(given: Foreign, document: Foreign, depth: number, budget: { left: number }): PlainJson {
  const schema = resolved(given, document);
  const choices: PlainJson[] = Array.isArray(schema.enum) ? schema.enum : [];
  const chosen = choices.find((each) => GOOD.test(String(each))) ?? choices[0];
  const known = schema.const ?? schema.example ?? schema.examples?.[0] ?? schema.default ?? chosen;
  if (known !== undefined) return known;
  if (depth > DEPTH_MAX || budget.left-- <= 0) return null;
  const below = (each: Foreign, step: number = 1): PlainJson => sampleOf(each, document, depth + step, budget);
  const alternative = (schema.oneOf ?? schema.anyOf)?.[0];
  if (alternative !== undefined) return below(alternative, 0.25);
  const parts: PlainJson[] = Array.isArray(schema.allOf) ? schema.allOf.map((each: Foreign) => below(each, 0.25)) : [];
  const type = [schema.type].flat().find((each) => each !== "null");
  if (type === "array") return depth >= DEPTH_MAX ? [] : [below(schema.items)];
  if (type === "string") return Object.hasOwn(TEXTS, String(schema.format)) ? TEXTS[schema.format]! : "text";
  if (type === "integer" || type === "number") return Math.max(1, Number(schema.minimum) || 1);
  if (type === "boolean") return true;
  if (parts.length === 1 && schema.properties === undefined) return parts[0]!;
  const isWanted = (name: string): boolean =>
    depth < 1 || !Array.isArray(schema.required) || schema.required.includes(name);
  const fields = Object.entries(schema.properties ?? {}).filter(([name]) => isWanted(name));
  return Object.assign(
    {},
    ...parts.map(membersOf),
    Object.fromEntries(fields.map(([name, each]) => [name, below(each)])),
  );
}
