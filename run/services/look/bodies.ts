/** Guesses request bodies from source text: the fields that a handler reads, and those that its schema declares. */
import type { PlainJson } from "../../../checkers/history.ts";

/** The declared type of each field; null where the source does not say. */
export type Fields = ReadonlyMap<string, string | null>;

const BODY = "(?:req|request|ctx|c|context)(?:\\.req|\\.request)?\\.(?:body\\b|json\\(\\))";
const FIELD = new RegExp(`${BODY}\\??\\.(\\w+)`, "g");
const DESTRUCTURED = new RegExp(`\\{([^{}]*)\\}\\s*=\\s*(?:await\\s+)?${BODY}`, "g");
/** `title: z.string()`, `title: Joi.string()`, `title: Type.String()` and `title: { type: "string" }`. */
const DECLARED =
  /(\w+)["']?:\s*(?:(?:z|Joi|yup|Type|t|v)\.(?:coerce\.)?(string|number|int|integer|boolean|email)\(|\{\s*type:\s*["'](string|number|integer|boolean)["'])/gi;
const NUMERIC = /amount|price|qty|quantity|count$|total|stock|balance|cents|^age$|seats?$|version/i;
const REFERENCE = /_id$|[a-z]Id$/;

export function fieldsIn(text: string): Fields {
  const fields = new Map<string, string | null>([...text.matchAll(FIELD)].map(([, name]) => [name!, null]));
  for (const [, names] of text.matchAll(DESTRUCTURED))
    for (const name of names!.split(",")) {
      const found = /^\s*(\w+)/.exec(name);
      if (found !== null) fields.set(found[1]!, null);
    }
  for (const [, name, library, schema] of text.matchAll(DECLARED))
    fields.set(name!, (library ?? schema)!.toLowerCase());
  return fields;
}

/** The bodies that may be right, the likeliest first. A string is sent as text. */
export function bodiesOf(fields: Fields): readonly PlainJson[] {
  if (fields.size === 0) return ["$id", { value: "$id" }];
  const filled = (guess: (name: string, type: string | null) => PlainJson): PlainJson =>
    Object.fromEntries([...fields].map(([name, type]) => [name, guess(name, type)]));
  const bodies = [filled(likeliest), filled(() => "$id"), filled(() => "$n"), "$id"];
  return [...new Map(bodies.map((body) => [JSON.stringify(body), body])).values()];
}

function likeliest(name: string, type: string | null): PlainJson {
  if (type === "boolean") return true;
  if (type === "email" || /email/i.test(name)) return "$id@example.com";
  const isNumber = type === null ? NUMERIC.test(name) : type !== "string";
  // The first row of a table is the one that most likely exists.
  if (REFERENCE.test(name)) return type === "string" ? "1" : 1;
  if (isNumber) return NUMERIC.test(name) ? 1 : "$n";
  return "$id";
}

/** The top-level properties of a JSON schema; none if it is something else. */
export function fieldsOfSchema(schema: unknown): Fields {
  const { properties } = (schema ?? {}) as { properties?: { [name: string]: { type?: unknown; format?: unknown } } };
  return new Map(
    Object.entries(properties ?? {}).map(([name, property]) => {
      const type = String(property?.format === "email" ? "email" : property?.type);
      return [name, /^(?:string|number|integer|boolean|email)$/.test(type) ? type : null];
    }),
  );
}
