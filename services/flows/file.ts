/** Reads, validates and writes the file of flows, `<name>.flows.json`. */
import { z } from "zod";
import { describeIssue, formatPath, showValue, suggestion, valueAt } from "../../nemesis/issue.ts";
import { shownPath, UsageError } from "../../runtime/command/errors.ts";
import { findJsonProblem, offsetOf, positionOf } from "../../runtime/files/json-syntax.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import { type Flow, isSetup, REFERENCE, referencesOf, type Step } from "./flow.ts";

export const FLOWS_MAX = 500;
export const STEPS_MAX = 1_000;
const FORMAT = 3;
const BYTES_MAX = 16 * MIB;
const LEVELS_MAX = 100;
const PARAMS_MAX = 1_000;

const text = z.string().min(1);
const matching = (pattern: RegExp, what: string): z.ZodType => z.string().refine((given) => pattern.test(given), what);
const capture = z.strictObject({
  in: z.literal("redirect").optional(),
  after: text,
  type: z.enum(["digits", "number"]).optional(),
  near: text.optional(),
  index: z.int().min(0).optional(),
});
const step = z.strictObject({
  name: matching(/^[\w-]+$/, "expected letters, digits, _ and -").optional(),
  request: matching(/^[A-Z]+ (?:\/|\{\{)[^\p{Cc}]*$/u, 'expected a method and a path, such as "POST /orders"'),
  route: text.optional(),
  to: text.optional(),
  as: text.optional(),
  headers: z.record(z.string(), matching(/^[^\r\n\0]*$/, "expected one line")).optional(),
  body: z.json().optional(),
  choices: z.record(z.string(), z.array(z.json())).optional(),
  status: z.int().min(100).max(599).optional(),
  redirect: matching(/^\/[^?]*$/, 'expected a path without a query, such as "/orders/*"').optional(),
  captures: z.record(z.string(), capture).optional(),
  sign: z
    .strictObject({
      secret: matching(/^\w+$/, "expected the name of a variable"),
      payload: text.optional(),
      algorithm: z.enum(["sha1", "sha256", "sha512"]).optional(),
      encoding: z.enum(["hex", "base64", "base64url"]).optional(),
      key: z.enum(["base64", "hex"]).optional(),
    })
    .optional(),
  redelivered: z.boolean().optional(),
});
const setup = z.strictObject({
  name: step.shape.name,
  sql: matching(/^\s*[^\s\0][^\0]*$/, "expected a statement").refine(
    (sql) => String(sql).search(REFERENCE) < 0 && !/\$(?:id|n|key)\b(?!\$)/.test(String(sql)),
    'expected values in "params", and $1 (Postgres) or ? in their place',
  ),
  params: z.array(z.json()).max(PARAMS_MAX).optional(),
  to: text.optional(),
});
const flow = z.strictObject({ name: text, source: text.optional(), steps: z.array(z.unknown()).min(1).max(STEPS_MAX) });
const document = z.strictObject({
  format: z.literal([1, 2, FORMAT]),
  generated: text.optional(),
  flows: z.array(z.unknown()).max(FLOWS_MAX),
});

/** Returns an error message if the application has no host to which a step can be sent, and otherwise null. */
type TargetCheck = (step: Step) => string | null;

/** Reads and validates a file of flows. Throws UsageError with the position of the first mistake. */
export function readFlows(file: string, checkTarget?: TargetCheck): readonly Flow[] {
  return parseFlows(readTextFile(file, { bytesMax: BYTES_MAX }), shownPath(file), checkTarget);
}

/** Parses and validates the text of a file of flows. `where` names the source at the start of every error message. */
export function parseFlows(json: string, where: string, checkTarget?: TargetCheck): readonly Flow[] {
  const problem = findJsonProblem(json, LEVELS_MAX, true);
  if (problem !== null)
    throw new UsageError(`${where}: line ${problem.line}, column ${problem.column}: ${problem.cause}`);
  const complain = (place: readonly PropertyKey[], what: string, at = offsetOf(json, place)): never => {
    const { line, column } = positionOf(json, at);
    const path = place.length === 0 ? "" : `${formatPath(place)}: `;
    throw new UsageError(`${where}: line ${line}, column ${column}: ${path}${what}`);
  };
  const value: unknown = JSON.parse(json);
  const demand = (schema: z.ZodObject, place: readonly PropertyKey[]): void => {
    const issues = schema.safeParse(valueAt(value, place)).error?.issues ?? [];
    // Report unknown fields first, because a misspelt field is also reported as a missing one.
    for (const key of issues.flatMap((issue) =>
      issue.code === "unrecognized_keys" && issue.path.length === 0 ? issue.keys : [],
    )) {
      const hint = suggestion(key, Object.keys(schema.shape), "Fields");
      complain(place, `unknown field ${showValue(key)}. ${hint}`, offsetOf(json, [...place, key]));
    }
    for (const issue of issues) {
      const path = [...place, ...issue.path];
      const found = valueAt(value, path);
      if (issue.code === "unrecognized_keys") complain([...path, issue.keys[0]!], "unknown field.");
      complain(
        path,
        issue.code === "custom" ? `${issue.message}, found ${showValue(found)}.` : describeIssue(issue, found),
      );
    }
  };
  const format = valueAt(value, ["format"]);
  if (typeof format === "number" && format > FORMAT)
    throw new UsageError(`${where}: format ${format} needs a newer version of Seedbed.`);
  demand(document, []);
  const { flows } = value as { readonly flows: readonly Flow[] };
  return flows.map((given, i) => {
    demand(flow, ["flows", i]);
    if (flows.findIndex(({ name }) => name === given.name) < i)
      complain(["flows", i], `${showValue(given.name)} names two flows.`);
    const earlier: string[] = [];
    const steps = given.steps.map((written, j) => {
      const place = ["flows", i, "steps", j];
      demand("sql" in Object(written) ? setup : step, place);
      const each = isSetup(written) ? setupStepOf(written) : written;
      for (const name of referencesOf(each).filter((other) => !earlier.includes(other))) {
        const isLater = given.steps.some((other) => other?.name === name);
        const known = earlier.length === 0 ? 'Give that step a "name".' : suggestion(name, earlier, "Steps");
        const start = offsetOf(json, place);
        const what = `no earlier step is named ${showValue(name)}. ${isLater ? "That step has not run yet." : known}`;
        complain(place, what, Math.max(start, json.indexOf(`{{${name}.`, start)));
      }
      const header = Object.keys(each.headers ?? {}).find((key) => !/^[\w!#$%&'*+.^`|~-]+$/.test(key));
      if (header !== undefined) complain([...place, "headers"], `${showValue(header)} cannot name a header.`);
      if (each.sign !== undefined && !/\$(?:signature|secret)\b/.test(JSON.stringify([each.request, each.headers])))
        complain([...place, "sign"], "no header contains $signature.");
      const noTarget = checkTarget?.(each);
      if (noTarget) complain(each.to === undefined ? place : [...place, "to"], noTarget);
      if (earlier.includes(each.name!)) complain(place, `${showValue(each.name)} names two steps.`);
      if (each.name !== undefined) earlier.push(each.name);
      return each;
    });
    return { ...given, steps };
  });
}

function setupStepOf({ name, sql, params, to }: Step & { readonly params?: Step["body"] }): Step {
  return { ...(name && { name }), request: "SQL /", sql: sql!, ...(params ? { body: params } : {}), ...(to && { to }) };
}

/**
 * Formats flows as the text of their file, with one line for each field of a step. `generated` names the command that
 * wrote it.
 */
export function flowsText(flows: readonly Flow[], generated?: string): string {
  const fieldsOf = (value: object, indent: string): string =>
    Object.entries(value)
      .filter(([, each]) => each !== undefined)
      .map(([name, each]) => `"${name}": ${JSON.stringify(each, null, 1).replace(/\n */g, " ")}`)
      .join(`,\n${indent}`);
  const written = (each: Step): object =>
    isSetup(each) ? { name: each.name, sql: each.sql, params: each.body, to: each.to } : each;
  const texts = flows.map(({ steps, ...head }) => {
    const lines = steps.map((each) => `        { ${fieldsOf(written(each), "          ")} }`);
    return `    {\n      ${fieldsOf(head, "      ")},\n      "steps": [\n${lines.join(",\n")}\n      ]\n    }`;
  });
  return `{\n  ${fieldsOf({ format: FORMAT, generated }, "  ")},\n  "flows": [\n${texts.join(",\n")}\n  ]\n}\n`;
}
