/** The file `<name>.flows.json`. */
import { z } from "zod";
import { describeIssue, formatPath, showValue, suggestion, valueAt } from "../../nemesis/issue.ts";
import { shownPath, UsageError } from "../../runtime/errors.ts";
import { findJsonProblem } from "../../runtime/json-syntax.ts";
import { MIB, readTextFile } from "../../runtime/text-file.ts";
import { type Flow, referencesOf } from "./flow.ts";

export const FLOWS_MAX = 500;
export const STEPS_MAX = 1_000;
const FORMAT = 1;
const BYTES_MAX = 16 * MIB;
const LEVELS_MAX = 100;

const text = z.string().min(1);
const matching = (pattern: RegExp, what: string): z.ZodType => z.string().refine((given) => pattern.test(given), what);
const step = z.strictObject({
  name: matching(/^[\w-]+$/, "expected letters, digits, _ and -").optional(),
  request: matching(/^[A-Z]+ (?:\/|\{\{)[^\p{Cc}]*$/u, 'expected a method and a path, such as "POST /orders"'),
  route: text.optional(),
  to: text.optional(),
  as: text.optional(),
  headers: z.record(z.string(), matching(/^[^\r\n\0]*$/, "expected one line")).optional(),
  body: z.json().optional(),
  status: z.int().min(100).max(599).optional(),
});
const flow = z.strictObject({ name: text, source: text.optional(), steps: z.array(step).min(1).max(STEPS_MAX) });
const document = z.strictObject({
  format: z.literal(FORMAT),
  generated: text.optional(),
  flows: z.array(flow).max(FLOWS_MAX),
});

/** Throws UsageError with the place of the first mistake. */
export function readFlows(file: string): readonly Flow[] {
  return parseFlows(readTextFile(file, { bytesMax: BYTES_MAX }), shownPath(file));
}

/** `where` begins every message. */
export function parseFlows(json: string, where: string): readonly Flow[] {
  const complain = (place: readonly PropertyKey[], what: string): never => {
    throw new UsageError(`${where}: ${place.length === 0 ? "" : `${formatPath(place)}: `}${what}`);
  };
  const problem = findJsonProblem(json, LEVELS_MAX, true);
  if (problem !== null) complain([], `line ${problem.line}: ${problem.cause}`);
  const value: unknown = JSON.parse(json);
  const format = valueAt(value, ["format"]);
  if (typeof format === "number" && format > FORMAT) complain([], `format ${format} needs a newer version of Seedbed.`);
  const issue = document.safeParse(value).error?.issues[0];
  if (issue !== undefined) {
    const found = valueAt(value, issue.path);
    if (issue.code === "custom") complain(issue.path, `${issue.message}, found ${showValue(found)}.`);
    const isStray = issue.code === "unrecognized_keys";
    complain(issue.path, isStray ? `unknown field ${showValue(issue.keys[0])}.` : describeIssue(issue, found));
  }
  const { flows } = value as { readonly flows: readonly Flow[] };
  for (const [i, { name, steps }] of flows.entries()) {
    if (flows.findIndex((other) => other.name === name) < i)
      complain(["flows", i], `${showValue(name)} names two flows.`);
    const earlier: string[] = [];
    for (const [j, each] of steps.entries()) {
      const place = ["flows", i, "steps", j];
      const unknown = referencesOf(each).find((other) => !earlier.includes(other));
      if (unknown !== undefined)
        complain(place, `no earlier step is named ${showValue(unknown)}. ${suggestion(unknown, earlier, "Steps")}`);
      const header = Object.keys(each.headers ?? {}).find((key) => !/^[\w!#$%&'*+.^`|~-]+$/.test(key));
      if (header !== undefined) complain(place, `${showValue(header)} cannot name a header.`);
      if (each.name === undefined) continue;
      if (earlier.includes(each.name)) complain(place, `${showValue(each.name)} names two steps.`);
      earlier.push(each.name);
    }
  }
  return flows;
}

/** One line for each field of a step. `generated` says which command wrote the file. */
export function flowsText(flows: readonly Flow[], generated?: string): string {
  const fieldsOf = (value: object, indent: string): string =>
    Object.entries(value)
      .filter(([, each]) => each !== undefined)
      .map(([name, each]) => `"${name}": ${JSON.stringify(each, null, 1).replace(/\n */g, " ")}`)
      .join(`,\n${indent}`);
  const texts = flows.map(({ steps, ...head }) => {
    const lines = steps.map((each) => `        { ${fieldsOf(each, "          ")} }`);
    return `    {\n      ${fieldsOf(head, "      ")},\n      "steps": [\n${lines.join(",\n")}\n      ]\n    }`;
  });
  return `{\n  ${fieldsOf({ format: FORMAT, generated }, "  ")},\n  "flows": [\n${texts.join(",\n")}\n  ]\n}\n`;
}
