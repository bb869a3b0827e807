/** Parses a JSON document and checks it against a schema. An error names the file and the place in it. */
import type { z } from "zod";
import { describeIssue, formatPath, showValue, valueAt } from "../../nemesis/issue.ts";
import { UsageError } from "../command/errors.ts";
import { findJsonProblem } from "./json-syntax.ts";

/** Deeper nesting would exhaust the stack of the code that walks the document. */
const LEVELS_MAX = 500;

/**
 * `where` starts every message: the file, or the file and line. `next` ends it, and says what the user can do.
 * Throws UsageError.
 */
export function parseJson(text: string, where: string, next: string = ""): unknown {
  // Concatenated files have a byte order mark at the start of a line.
  const json = text.replace(/^\uFEFF/, "");
  try {
    const value: unknown = JSON.parse(json);
    if (levelsOf(value, LEVELS_MAX) <= LEVELS_MAX) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  const { line, cause } = findJsonProblem(json, LEVELS_MAX)!; // it rejects exactly what is rejected above
  const place = /\bline \d+$/.test(where) || json.trim() === "" ? "" : `line ${line}: `;
  throw new UsageError(`${where} is not valid JSON: ${place}${cause} ${next}`.trimEnd());
}

/** For a valid document that people write, such as a plan. Throws UsageError if an object has a key twice. */
export function demandUniqueKeys(text: string, file: string): void {
  const problem = findJsonProblem(text, LEVELS_MAX, true);
  if (problem !== null) throw new UsageError(`${file}: line ${problem.line}: ${problem.cause}`);
}

/** The nesting depth of lists and objects, counted up to `max` + 1. */
function levelsOf(value: unknown, max: number): number {
  const isNested = (each: unknown): each is object => typeof each === "object" && each !== null;
  let level = 0;
  for (let inner = [value].filter(isNested); inner.length > 0 && level <= max; level++)
    inner = inner.flatMap((each) => Object.values(each).filter(isNested));
  return level;
}

/** Throws UsageError with the first complaint of the schema, in words: `where: place: expected …, found …. next`. */
export function demandDocument(schema: z.ZodType, value: unknown, where: string, next: string): void {
  const parsed = schema.safeParse(value);
  if (parsed.success) return;
  const issue = parsed.error.issues[0]!; // a failed parse has at least one
  const place = issue.path.length === 0 ? "" : `${formatPath(issue.path)}: `;
  throw new UsageError(`${where}: ${place}${complaint(issue, valueAt(value, issue.path))} ${next}`);
}

function complaint(issue: z.core.$ZodIssue, found: unknown): string {
  if (issue.code === "unrecognized_keys") return `unknown field ${showValue(issue.keys[0])}.`;
  if (issue.code !== "invalid_union") return describeIssue(issue, found);
  return found === undefined ? "is missing." : `expected another kind of value, found ${showValue(found)}.`;
}
