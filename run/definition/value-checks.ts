/**
 * Validators for plain values in the results of a scenario's functions. Each throws a ScenarioError with the value's
 * path.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { isThenable, showValue } from "../../nemesis/issue.ts";
import { nearest } from "../../sim/suggest.ts";
import { ScenarioError } from "./scenario-error.ts";

/** Maximum nesting depth of lists and objects in a JSON value, such as an operation's argument. */
const LEVELS_MAX = 200;

export type Fields = { readonly [name: string]: unknown };

export function complain(part: string, expected: string, found: unknown): never {
  // Nothing will await this promise, so handle its rejection, which would otherwise end the process.
  if (isThenable(found)) found.then(undefined, () => {});
  throw new ScenarioError(part, `expected ${expected}, found ${showValue(found)}.`);
}

export function requireObject(value: unknown, part: string, expected: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value) || isThenable(value))
    complain(part, expected, value);
  return value as Fields;
}

export function requireList(value: unknown, part: string, expected: string): readonly unknown[] {
  if (!Array.isArray(value)) return complain(part, expected, value);
  for (let i = 0; i < value.length; i++) if (!(i in value)) complain(`${part}[${i}]`, "an entry", undefined);
  return value;
}

export function requireFields(value: Fields, part: string, known: readonly string[]): void {
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const guess = nearest(unknown, known);
  const next = guess === null ? `fields are ${known.join(", ")}` : `did you mean ${JSON.stringify(guess)}?`;
  throw new ScenarioError(part, `unknown field ${showValue(unknown)}; ${next}`);
}

export function requireInteger(value: unknown, part: string, min: number, max: number): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
  return complain(part, `an integer from ${min} to ${max}`, value);
}

export function requireText(value: unknown, part: string): string {
  return typeof value === "string" && value !== "" ? value : complain(part, "a non-empty string", value);
}

/**
 * Validates a JSON value, and returns a deep copy, so that later changes do not affect the record. Rejects what JSON
 * would drop or change: NaN, undefined, functions, BigInt, dates, holes in lists and cycles.
 */
export function requireJson(value: unknown, part: string, level = 0): PlainJson {
  switch (typeof value) {
    case "string":
    case "boolean":
      return value;
    case "number":
      if (Number.isFinite(value)) return value === 0 ? 0 : value;
      break;
    case "object": {
      if (value === null) return null;
      if (level >= LEVELS_MAX)
        throw new ScenarioError(part, `is nested more than ${LEVELS_MAX} levels deep, or contains itself.`);
      if (Array.isArray(value)) return requireJsonList(value, part, level);
      const prototype: unknown = Object.getPrototypeOf(value);
      if (prototype !== Object.prototype && prototype !== null) break;
      const copy: { [name: string]: unknown } = { ...value };
      for (const name of Object.keys(copy)) {
        const inner = copy[name];
        if (!isItsOwnCopy(inner)) copy[name] = requireJson(inner, `${part}.${name}`, level + 1);
      }
      return copy as PlainJson;
    }
    default:
  }
  return complain(part, "JSON (null, true, false, finite numbers, strings, lists, plain objects)", value);
}

function requireJsonList(value: unknown, part: string, level: number): PlainJson {
  const copy = requireList(value, part, "a list").slice();
  for (let i = 0; i < copy.length; i++)
    if (!isItsOwnCopy(copy[i])) copy[i] = requireJson(copy[i], `${part}[${i}]`, level + 1);
  return copy as PlainJson;
}

/**
 * True for a JSON primitive that needs no copying, so that the caller can skip building its path. Zero is excluded,
 * because -0 must be normalized.
 */
function isItsOwnCopy(value: unknown): value is PlainJson {
  if (typeof value === "number") return value !== 0 && Number.isFinite(value);
  return typeof value === "string" || typeof value === "boolean" || value === null;
}
