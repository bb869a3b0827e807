/** Infers constraints on a field's value from a JSON schema, a declaration in the source code or an error message. */
import type { PlainJson } from "../../checkers/history.ts";
import type { Foreign } from "./frameworks/framework.ts";

export type Hint = {
  readonly type?: "string" | "number" | "boolean" | "array" | "object";
  readonly format?: string;
  readonly choices?: readonly PlainJson[];
  /** The minimum value of a number, or the minimum length of a string. */
  readonly min?: number;
  readonly max?: number;
  readonly example?: PlainJson;
};

/** A field of a request body. In `path`, "0" denotes the elements of an array. */
export type Field = { readonly path: readonly string[]; readonly hint: Hint };

const DEPTH_MAX = 4;
const FORMATS: readonly (readonly [RegExp, string])[] = [
  [/uuid|guid/i, "uuid"],
  [/(?:valid|an|is|format|\.)\W*e-?mail/i, "email"],
  [/(?:valid|an?|is|format|\.)\W*ur[li]\b/i, "uri"],
  [
    /date-?time|timestamp|iso\W?8601|(?:valid|an?|is|type|expected|format|\.)\W*(?:iso\W*)?date(?:string)?\b/i,
    "date-time",
  ],
  [/(?:valid|an?|is)\W*(?:mobile\W?)?phone/i, "phone"],
];
const TYPES: readonly (readonly [RegExp, NonNullable<Hint["type"]>])[] = [
  [/\barray\b|IsArray|\bbe a list\b/i, "array"],
  [/\bobject\b(?!\W?id)|ValidateNested|IsObject/i, "object"],
  [/\bbool(?:ean)?\b|IsBoolean|true or false/i, "boolean"],
  [/\bstring\b|IsString|\bcharacters?\b/i, "string"],
  [
    /\b(?:number|(?:big|small)?int(?:eger)?|numeric|decimal|float|double|positive)\b|Is(?:Int|Number|Float|Numeric)/i,
    "number",
  ],
];
const MIN =
  /(?:at least|>=|(?:longer|greater|larger) than or equal to|(?:not (?:be|have)|no) (?:fewer|less|shorter) than|min(?:imum)?(?: ?length)?(?: of| is)?\W{0,3}|between|\blength\()\s*(\d+)/i;
const ABOVE = /(?:(?<!not (?:be|have) |no )(?:greater|more|longer) than|>)\s*(\d+)/i;
const MAX =
  /(?:at most|<=|(?:shorter|less) than or equal to|(?:not (?:be|have)|no) (?:more|greater|longer) than|exceed|max(?:imum)?(?: ?length)?(?: of| is)?\W{0,3}|between \d+ and)\s*(\d+)/i;
const EXACT = /(?:exactly|length must be) (\d+) char/i;
const CHOICES =
  /(?:one of(?: the following(?: values)?)?|\beither|allowed values(?: are)?|enum value\. Expected|must be(?= ?["'[]|\s\w+(?:, \w+)*,? or \w+\.?$)|\b(?:enum|valid|oneOf|isIn)\((?=\s*\[?\s*["']))\W?([^\])\n]*)/i;

/**
 * Extracts constraints from an error message such as "must be at least 8 characters", or from a declaration such as
 * `z.string().min(8)`.
 */
export function hintIn(whole: string): Hint {
  const text = whole.replace(/,? (?:but )?(?:received|got|provided)\b.*/i, "");
  const format = FORMATS.find(([pattern]) => pattern.test(text))?.[1];
  const type = format === undefined ? TYPES.find(([pattern]) => pattern.test(text))?.[1] : "string";
  const exact = EXACT.exec(text)?.[1];
  const above = ABOVE.exec(text)?.[1];
  const min = exact ?? MIN.exec(text)?.[1] ?? (above === undefined ? undefined : Number(above) + 1);
  const max = exact ?? MAX.exec(text)?.[1];
  const choices = choicesIn(CHOICES.exec(text)?.[1] ?? "");
  return {
    ...(type === undefined ? {} : { type }),
    ...(format === undefined ? {} : { format }),
    ...(min === undefined ? {} : { min: Number(min) }),
    ...(max === undefined ? {} : { max: Number(max) }),
    ...(choices.length === 0 ? {} : { choices }),
  };
}

/** Parses a list of allowed values. Returns its quoted strings or, if it has none, its words and numbers. */
export function choicesIn(list: string): PlainJson[] {
  const quoted = [...list.matchAll(/["']([\w -]+)["']/g)].map(([, each]) => each!);
  if (quoted.length > 0) return quoted;
  const words = list.split(/,|\||\bor\b/).map((each) => each.replace(/^[\s[:]+|[\s.]+$/g, ""));
  return words.filter((each) => /^[\w-]+$/.test(each)).map((each) => (/^\d+$/.test(each) ? Number(each) : each));
}

/**
 * Returns the fields to send for a JSON schema, parents first. `root` is the document against which `$ref` is resolved.
 */
export function fieldsOfSchema(schema: Foreign, root: Foreign = schema, path: readonly string[] = []): Field[] {
  const flat = flattened(schema, root, 0);
  const isArray = flat.items !== undefined;
  const own = path.length === 0 && !isArray ? [] : [{ path, hint: hintOfSchema(flat) }];
  if (path.length >= DEPTH_MAX) return own;
  if (isArray) return [...own, ...fieldsOfSchema(flat.items, root, [...path, "0"])];
  const all = Object.entries<Foreign>(flat.properties).filter(([, each]) => each?.readOnly !== true);
  // Send only the required fields. If there are none, as in an update, send optional fields, because an empty body
  // would test nothing.
  const required = all.filter(([name]) => flat.required.includes(name));
  const optional = all.filter(([, each]) => path.length === 0 || !isNested(flattened(each, root, 0)));
  const simple = optional.filter(
    ([name, each]) => !/(?:^id|Id|_id)$/.test(name) && !isNested(flattened(each, root, 0)),
  );
  const sent = [required, simple, optional].find((each) => each.length > 0) ?? [];
  return [...own, ...sent.flatMap(([name, each]) => fieldsOfSchema(each, root, [...path, name]))];
}

/** Follows `$ref` within the document `root`. Returns an empty schema if the result is not an object. */
export function resolved(given: Foreign, root: Foreign): Foreign {
  let value = given;
  for (let hops = 0; typeof value?.$ref === "string" && hops < DEPTH_MAX; hops++) {
    const [file, ...keys] = (value.$ref as string).split("/");
    const keyOf = (key: string): string => key.replaceAll("~1", "/").replaceAll("~0", "~");
    value = file === "#" ? keys.reduce((at, key) => at?.[keyOf(key)], root) : undefined;
  }
  return typeof value === "object" && value !== null ? value : {};
}

function isNested({ items, properties }: Foreign): boolean {
  return items !== undefined || Object.keys(properties).length > 0;
}

/**
 * Returns the schema with `$ref` resolved, and with `allOf` and the first non-null alternative of `oneOf` or `anyOf`
 * merged in.
 */
function flattened(schema: Foreign, root: Foreign, depth: number): Foreign {
  const own = resolved(schema, root);
  const listed = (value: unknown): Foreign[] => (Array.isArray(value) ? value : []);
  const first = listed(own.oneOf ?? own.anyOf).find((each) => each?.type !== "null");
  const parts = depth >= DEPTH_MAX ? [] : [...listed(own.allOf), ...(first === undefined ? [] : [first])];
  const all = [...parts.map((part) => flattened(part, root, depth + 1)), own];
  return {
    ...Object.assign({}, ...all),
    properties: Object.assign({}, ...all.map((each) => each.properties)),
    required: all.flatMap((each) => listed(each.required)),
  };
}

function hintOfSchema(schema: Foreign): Hint {
  const declared = [schema.type].flat().find((each) => each !== "null");
  const implied = schema.items !== undefined ? "array" : isNested(schema) ? "object" : undefined;
  const above = typeof schema.exclusiveMinimum === "number" ? schema.exclusiveMinimum + 1 : undefined;
  const number = (value: unknown): number | undefined => (typeof value === "number" ? value : undefined);
  const hint = {
    type: implied ?? (declared === "integer" ? "number" : TYPES.find(([, type]) => type === declared)?.[1]),
    format: typeof schema.format === "string" ? schema.format : undefined,
    choices: Array.isArray(schema.enum) ? schema.enum : schema.const === undefined ? undefined : [schema.const],
    min: number(schema.minLength ?? above ?? schema.minimum),
    max: number(schema.maxLength ?? schema.maximum),
    example: schema.example ?? schema.examples?.[0] ?? schema.default,
  };
  return JSON.parse(JSON.stringify(hint)) as Hint;
}
