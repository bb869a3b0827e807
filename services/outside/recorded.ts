/**
 * Reads and writes `<name>.outside.json`, the recorded responses of outside services, and adapts those responses to
 * calls with other ids.
 */
import { z } from "zod";
import type { PlainJson } from "../../checkers/history.ts";
import { describeIssue, formatPath, showValue, valueAt } from "../../nemesis/issue.ts";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { findJsonProblem } from "../../runtime/files/json-syntax.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { fieldsOf, isId, membersOf, type OutsideRequest, type OutsideResponse } from "./call.ts";

export type RecordedCall = OutsideResponse & {
  /** The recorded call, such as "GET api.example.com/rates?base=EUR". An id or "*" in the path matches any segment. */
  readonly request: string;
  /** The recorded request body. If a route has several responses, the one whose request is most similar is used. */
  readonly sent?: PlainJson;
};

export const RECORDED_MAX = 2_000;
const FORMAT = 1;
const BYTES_MAX = 16 * MIB;
const LEVELS_MAX = 100;
const REQUEST = /^([A-Z]+) ([\w.-]+)(\/[^?\s]*)(?:\?(\S*))?$/;

const matching = (pattern: RegExp, what: string): z.ZodString => z.string().refine((text) => pattern.test(text), what);
export const RESPONSE: z.ZodObject = z.strictObject({
  status: z.int().min(200).max(599).optional(),
  headers: z
    .record(z.string(), matching(/^[^\r\n\0]*$/, "expected one line"))
    .refine((all) => Object.keys(all).every((name) => /^[\w!#$%&'*+.^`|~-]+$/.test(name)), "expected names of headers")
    .optional(),
  body: z.json().optional(),
  hasEffect: z.boolean().optional(),
});
const request = matching(REQUEST, 'expected a call such as "POST api.stripe.com/v1/charges"');
const DOCUMENT = z.strictObject({
  format: z.literal(FORMAT),
  generated: z.string().optional(),
  calls: z.array(RESPONSE.extend({ request, sent: z.json().optional() })).max(RECORDED_MAX),
});

/**
 * Validates a value against a schema. Returns a message with the first error and its location, or null if the value is
 * valid.
 */
export function schemaErrorIn(schema: z.ZodType, value: unknown): string | null {
  const issue = schema.safeParse(value).error?.issues[0];
  if (issue === undefined) return null;
  const found = valueAt(value, issue.path);
  const place = issue.path.length === 0 ? "" : `${formatPath(issue.path)}: `;
  if (issue.code === "custom") return `${place}${issue.message}, found ${showValue(found)}.`;
  if (issue.code === "unrecognized_keys") return `${place}unknown field ${showValue(issue.keys[0])}.`;
  return `${place}${describeIssue(issue, found)}`;
}

/** Returns the calls in an `.outside.json` file. Throws UsageError with the location of the first error. */
export function readRecorded(file: string): readonly RecordedCall[] {
  const complain = (what: string): never => {
    throw new UsageError(`${shownPath(file)}: ${what}`);
  };
  const json = readTextFile(file, { bytesMax: BYTES_MAX });
  const problem = findJsonProblem(json, LEVELS_MAX, true);
  if (problem !== null) complain(`line ${problem.line}: ${problem.cause}`);
  const value: unknown = JSON.parse(json);
  const format = valueAt(value, ["format"]);
  if (typeof format === "number" && format > FORMAT) complain(`format ${format} needs a newer version of Seedbed.`);
  const mistake = schemaErrorIn(DOCUMENT, value);
  return mistake === null ? (value as { readonly calls: readonly RecordedCall[] }).calls : complain(mistake);
}

/** Returns the contents of an `.outside.json` file. `generated` names the command that wrote it. */
export function recordedText(calls: readonly RecordedCall[], generated?: string): string {
  return `${JSON.stringify({ format: FORMAT, generated, calls }, null, 2)}\n`;
}

/**
 * Returns the recorded response whose request is most similar to `asked`, preferring a success on a tie, or undefined
 * if none matches the route. The response gets the ids from this request's path. A POST gets a new `id`, because
 * programs store it under a unique constraint.
 */
export function recordedResponse(
  calls: readonly RecordedCall[],
  asked: OutsideRequest,
  number: number,
): OutsideResponse | undefined {
  const segments = asked.path.split("/");
  const fields = { ...asked.query, ...membersOf(asked.body) };
  const candidates = calls.flatMap(({ request, sent, ...response }) => {
    const [, method, host, path, query = ""] = REQUEST.exec(request)!; // the file was already validated, so this matches
    const own = path!.split("/");
    if (method !== asked.method || host!.toLowerCase() !== asked.host || own.length !== segments.length) return [];
    const others = own.flatMap((segment, i): [string, string][] =>
      segment === segments[i] ? [] : [[segment, segments[i]!]],
    );
    if (!others.every(([segment]) => segment === "*" || isId(segment))) return [];
    const known = Object.entries({ ...fieldsOf(query), ...membersOf(sent) });
    const equal = known.filter(([name, value]) => JSON.stringify(value) === JSON.stringify(fields[name])).length;
    const score = 2 * (equal - others.length) + Number((response.status ?? 200) < 400);
    return [{ response, score, renamed: new Map(others.filter(([segment]) => segment !== "*")) }];
  });
  const best = candidates.find(({ score }) => candidates.every((other) => other.score <= score));
  if (best === undefined) return undefined;
  return withNewIds(best.response, asked, number, best.renamed);
}

/**
 * Returns the response with its ids replaced. An object that a POST creates gets a new id based on `number`. `renamed`
 * maps other old ids to their replacements.
 */
export function withNewIds(
  response: OutsideResponse,
  { method, path }: OutsideRequest,
  number: number,
  renamed: Map<string, string> = new Map(),
): OutsideResponse {
  if (response.body === undefined) return response;
  const { id } = membersOf(response.body);
  const isCreated = method === "POST" && !renamed.has(String(id)) && !path.split("/").includes(String(id));
  if (isCreated && typeof id === "number") renamed.set(String(id), String(id + number));
  if (isCreated && typeof id === "string") {
    // Overwrite the end of a long id instead of appending, so that a UUID remains a valid UUID.
    const digits = String(number).padStart(6, "0");
    renamed.set(id, id.length >= 12 ? `${id.slice(0, -digits.length)}${digits}` : `${id}${digits}`);
  }
  const rename = (value: PlainJson, name: string): PlainJson => {
    if (Array.isArray(value)) return value.map((item) => rename(item, ""));
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, rename(item, key)]));
    // Replace a number only in a field named "id", because a short id may equal an unrelated amount.
    if (typeof value === "number") return name === "id" ? Number(renamed.get(String(value)) ?? value) || value : value;
    if (typeof value !== "string") return value;
    if (name === "id" && renamed.has(value)) return renamed.get(value)!;
    return [...renamed].reduce((text, [old, fresh]) => (old.length < 8 ? text : text.split(old).join(fresh)), value);
  };
  return { ...response, body: rename(response.body, "") };
}
