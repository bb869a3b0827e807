/** Parses a JSON document and checks it against a schema. An error names the file and the place in it. */
import type { z } from "zod";
import { describeIssue, formatPath, showValue, valueAt } from "../../nemesis/issue.ts";
import { UsageError } from "../command/errors.ts";
import { findJsonProblem } from "./json-syntax.ts";

/** Maximum nesting depth of a JSON document. Deeper nesting would overflow the stack of the code that walks it. */
const LEVELS_MAX = 500;

/**
 * Parses JSON, or throws UsageError. The error message starts with `where` (the file, or the file and line) and ends
 * with `next` (what the user can do).
 */
export function parseJson(text: string, where: string, next: string = ""): unknown {
  // Strip a byte order mark. A line of JSON can start with one if files were concatenated.
  const json = text.replace(/^\uFEFF/, "");
  try {
    const value: unknown = JSON.parse(json);
    if (!isDeeperThan(value, LEVELS_MAX)) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  const { line, cause } = findJsonProblem(json, LEVELS_MAX)!; // not null: it rejects the same texts as above
  const place = /\bline \d+$/.test(where) || json.trim() === "" ? "" : `line ${line}: `;
  throw new UsageError(`${where} is not valid JSON: ${place}${cause} ${next}`.trimEnd());
}

/**
 * Throws UsageError if an object in the valid JSON `text` has a duplicate key. For handwritten documents, such as
 * plans.
 */
export function demandUniqueKeys(text: string, file: string): void {
  const problem = findJsonProblem(text, LEVELS_MAX, true);
  if (problem !== null) throw new UsageError(`${file}: line ${problem.line}: ${problem.cause}`);
}

/** True if lists and objects are nested in more than this many levels. */
function isDeeperThan(value: unknown, levels: number): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(inner, levels - 1));
}

/** Validates `value`. Throws UsageError for the schema's first issue, as `where: place: expected …, found …. next`. */
export function demandDocument(schema: z.ZodType, value: unknown, where: string, next: string): void {
  const parsed = schema.safeParse(value);
  if (parsed.success) return;
  const issue = parsed.error.issues[0]!; // a failed parse has at least one issue
  const place = issue.path.length === 0 ? "" : `${formatPath(issue.path)}: `;
  throw new UsageError(`${where}: ${place}${complaint(issue, valueAt(value, issue.path))} ${next}`);
}

function complaint(issue: z.core.$ZodIssue, found: unknown): string {
  if (issue.code === "unrecognized_keys") return `unknown field ${showValue(issue.keys[0])}.`;
  if (issue.code !== "invalid_union") return describeIssue(issue, found);
  return found === undefined ? "is missing." : `expected another kind of value, found ${showValue(found)}.`;
}
