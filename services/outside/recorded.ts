/** The file `<name>.outside.json`: responses of outside services, and how they answer calls with other ids. */
import { z } from "zod";
import type { PlainJson } from "../../checkers/history.ts";
import { describeIssue, formatPath, showValue, valueAt } from "../../nemesis/issue.ts";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { findJsonProblem } from "../../runtime/files/json-syntax.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { fieldsOf, isId, membersOf, type OutsideRequest, type OutsideResponse } from "./call.ts";

export type RecordedCall = OutsideResponse & {
  /** Such as "GET api.example.com/rates?base=EUR". An id or a star in the path stands for any segment. */
  readonly request: string;
  /** The body of the request. Of several responses of one route, it selects the one to the most similar request. */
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

/** The first mistake with its place; null if there is none. */
export function mistakeIn(schema: z.ZodType, value: unknown): string | null {
  const issue = schema.safeParse(value).error?.issues[0];
  if (issue === undefined) return null;
  const found = valueAt(value, issue.path);
  const place = issue.path.length === 0 ? "" : `${formatPath(issue.path)}: `;
  if (issue.code === "custom") return `${place}${issue.message}, found ${showValue(found)}.`;
  if (issue.code === "unrecognized_keys") return `${place}unknown field ${showValue(issue.keys[0])}.`;
  return `${place}${describeIssue(issue, found)}`;
}

/** Throws UsageError with the place of the first mistake. */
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
  const mistake = mistakeIn(DOCUMENT, value);
  return mistake === null ? (value as { readonly calls: readonly RecordedCall[] }).calls : complain(mistake);
}

/** `generated` says which command wrote the file. */
export function recordedText(calls: readonly RecordedCall[], generated?: string): string {
  return `${JSON.stringify({ format: FORMAT, generated, calls }, null, 2)}\n`;
}

/**
 * The response to the most similar request of this route; on a tie, the first success. It has the ids of this request's
 * path, and a POST gets a new `id`, because programs store it under a unique constraint.
 */
export function recordedResponse(
  calls: readonly RecordedCall[],
  asked: OutsideRequest,
  number: number,
): OutsideResponse | undefined {
  const segments = asked.path.split("/");
  const fields = { ...asked.query, ...membersOf(asked.body) };
  const candidates = calls.flatMap(({ request, sent, ...response }) => {
    const [, method, host, path, query = ""] = REQUEST.exec(request)!; // the file is valid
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

/** `renamed`: the new text of each other id. */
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
    // A UUID stays one.
    const digits = String(number).padStart(6, "0");
    renamed.set(id, id.length >= 12 ? `${id.slice(0, -digits.length)}${digits}` : `${id}${digits}`);
  }
  const rename = (value: PlainJson, name: string): PlainJson => {
    if (Array.isArray(value)) return value.map((item) => rename(item, ""));
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, rename(item, key)]));
    // A short id may equal an amount.
    if (typeof value === "number") return name === "id" ? Number(renamed.get(String(value)) ?? value) || value : value;
    if (typeof value !== "string") return value;
    if (name === "id" && renamed.has(value)) return renamed.get(value)!;
    return [...renamed].reduce((text, [old, fresh]) => (old.length < 8 ? text : text.split(old).join(fresh)), value);
  };
  return { ...response, body: rename(response.body, "") };
}
