/**
 * Reads the operations of an OpenAPI 2 or 3 document, and lists the paths at which a service may serve such a document.
 */
import { parse } from "yaml";
import { urlOf } from "../openapi-file.ts";
import type { Foreign } from "./frameworks/framework.ts";
import { type Field, fieldsOfSchema, resolved } from "./hints.ts";
import { distinct } from "./words.ts";

export type Operation = {
  readonly method: string;
  /** The base path of the operation's server, such as "/api/v1", or "". */
  readonly prefix: string;
  /** The path after the prefix, with parameters written as in "/todos/:id". */
  readonly path: string;
  readonly fields: readonly Field[];
  readonly query: readonly Field[];
  readonly isForm: boolean;
};

const FORM = "application/x-www-form-urlencoded";
const USUAL = [
  ...["/openapi.json", "/swagger.json", "/openapi.yaml", "/docs-json", "/api-json", "/doc", "/api-docs.json"],
  ...["/documentation/json", "/docs/json", "/docs/swagger-ui-init.js", "/api-docs/swagger-ui-init.js"],
];
const PLACES_MAX = 30;

/**
 * Returns the operations of an OpenAPI document. Skips parts that do not have the shape that the specification
 * requires.
 */
export function operationsOf(document: Foreign): Operation[] {
  const listed = (value: unknown): Foreign[] => (Array.isArray(value) ? value : []);
  return Object.entries<Foreign>(document.paths ?? {}).flatMap(([path, given]) => {
    const item = resolved(given, document);
    const methods = Object.keys(item).filter((key) => /^(?:get|post|put|patch|delete)$/.test(key));
    return (path.startsWith("/") ? methods : []).map((method) => {
      const operation = resolved(item[method], document);
      const parameters = [...listed(item.parameters), ...listed(operation.parameters)].map((each) =>
        resolved(each, document),
      );
      const requiredIn = (place: string): Field[] =>
        parameters
          .filter((each) => each.in === place && each.required === true && typeof each.name === "string")
          .flatMap((each) => fieldsOfSchema(each.schema ?? each, document, [each.name]));
      const content = resolved(resolved(operation.requestBody, document).content, document);
      const json = Object.keys(content).find((type) => type.includes("json"));
      const schema = content[json ?? FORM]?.schema ?? parameters.find((each) => each.in === "body")?.schema;
      const [server] = [operation, item, document].flatMap(({ servers }) => listed(servers));
      const prefix = String(document.basePath ?? urlOf(server)).replace(/^(?:\w+:)?\/\/[^/]*|\/$/g, "");
      return {
        method: method.toUpperCase(),
        prefix: /^\/[\w./-]*$/.test(prefix) ? prefix : "",
        path: encodeURI(
          Buffer.from(path)
            .toString()
            .replace(/\{([^{}]*)\}/g, (_, name: string) => `:${name.replace(/\W/g, "_")}`),
        ),
        fields: [...fieldsOfSchema(schema, document), ...requiredIn("formData")],
        query: requiredIn("query").filter((field) => field.path.length === 1),
        isForm: json === undefined && (FORM in content || parameters.some((each) => each.in === "formData")),
      };
    });
  });
}

/** Returns the names of the headers that an OpenAPI document's security schemes use for API keys, in lower case. */
export function keyHeadersOf(document: Foreign): string[] {
  const schemes = Object.values<Foreign>(document.components?.securitySchemes ?? document.securityDefinitions ?? {});
  const names = schemes.filter((each) => each?.in === "header").map(({ name }) => String(name).toLowerCase());
  return names.filter((name) => /^[\w-]+$/.test(name));
}

/**
 * Returns the paths at which a service may serve its OpenAPI document. `paths` are its GET routes. Swagger UI is
 * middleware and has no route, so its path is searched for in the source code `text`.
 */
export function placesOf(paths: readonly string[], text: string): string[] {
  if (!/swagger|openapi|api-?docs/i.test(text + paths.join())) return [];
  const declared = paths.filter((path) =>
    /(?:openapi|swagger|docs?|api|documentation)[-./](?:json|ya?ml)$|swagger-ui-init|\/(?:doc|openapi)$/.test(path),
  );
  const mounts = [...text.matchAll(/["'`](\/[\w/-]*(?:docs?|swagger|documentation))\/?["'`]/g)].map(
    ([, path]) => path!,
  );
  const prefixes = distinct(paths.map((path) => /^(?:\/api)?(?:\/v\d+)?/.exec(path)![0]));
  const pages = [...prefixes, ""].flatMap((prefix) => distinct(mounts).map((mount) => prefix + mount));
  return distinct([...declared, ...pages.map((page) => `${page}/swagger-ui-init.js`), ...USUAL]).slice(0, PLACES_MAX);
}

/**
 * Extracts an OpenAPI document from a response body that is JSON, YAML or the script of Swagger UI. Returns null if
 * there is none.
 */
export function documentIn(text: string): Foreign | null {
  const script = /\boptions = (\{\s*"swaggerDoc":[\s\S]*?\n {0,2}\});/.exec(text)?.[1];
  try {
    const isYaml = script === undefined && /^(?:openapi|swagger):/m.test(text);
    const value = isYaml ? parse(text, { logLevel: "error" }) : JSON.parse(script ?? text);
    const document = value?.swaggerDoc ?? value;
    return (document?.openapi ?? document?.swagger) !== undefined && typeof document.paths === "object"
      ? document
      : null;
  } catch {
    return null; // the page is not an OpenAPI document
  }
}
