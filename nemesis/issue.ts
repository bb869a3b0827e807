/**
 * Formats zod validation issues as messages that give the location, the expected value and the value found. Used for
 * plans and scenarios.
 */
import type { z } from "zod";
import { nearest } from "../sim/suggest.ts";

const SHOWN_MAX = 80;

const EXPECTED: Readonly<Record<string, string>> = {
  int: "an integer",
  number: "an integer",
  string: "a string",
  array: "a list",
  object: "an object",
  boolean: "true or false",
  function: "a function",
};

/** Formats a path of keys and indexes as text, such as "faults[2].hosts[0]". */
export function formatPath(path: readonly PropertyKey[]): string {
  let text = "";
  for (const part of path)
    text += typeof part === "number" ? `[${part}]` : text === "" ? String(part) : `.${String(part)}`;
  return text;
}

/**
 * Returns the fields that `schema` allows in the object at `path`, to suggest one in place of an unknown field. The
 * validated `value` selects the variant of each discriminated union on the way.
 */
export function fieldsAt(schema: z.core.$ZodType, path: readonly PropertyKey[], value: unknown): string[] {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  const inside = (child: z.core.$ZodType | undefined): string[] =>
    child === undefined ? [] : fieldsAt(child, path.slice(1), valueAt(value, path.slice(0, 1)));
  if ("innerType" in def) return fieldsAt(def.innerType, path, value);
  switch (def.type) {
    case "object":
      return path.length === 0 ? Object.keys(def.shape) : inside(def.shape[String(path[0])]);
    case "array":
      return path.length === 0 ? [] : inside(def.element);
    case "record":
      return path.length === 0 ? [] : inside(def.valueType);
    case "lazy":
      return fieldsAt(def.getter(), path, value);
    case "pipe":
      return fieldsAt(def.in, path, value);
    case "union": {
      const { discriminator } = def as Partial<z.core.$ZodDiscriminatedUnionDef>;
      const isCandidate = ({ _zod }: z.core.$ZodType): boolean =>
        discriminator === undefined ||
        _zod.propValues?.[discriminator]?.has(valueAt(value, [discriminator]) as string) === true;
      return [...new Set(def.options.filter(isCandidate).flatMap((option) => fieldsAt(option, path, value)))];
    }
    default:
      return [];
  }
}

export function valueAt(root: unknown, path: readonly PropertyKey[]): unknown {
  let value = root;
  for (const part of path) {
    if (typeof value !== "object" || value === null) return undefined;
    value = (value as Record<PropertyKey, unknown>)[part];
  }
  return value;
}

/** Formats any value for an error message: as JSON where possible, cut at 80 characters. Never throws. */
export function showValue(value: unknown): string {
  if (value === undefined) return "nothing";
  if (typeof value === "function") return value.name === "" ? "a function" : `the function ${value.name}`;
  if (typeof value === "bigint") return `the BigInt ${value}`;
  if (typeof value === "number") return Object.is(value, -0) ? "-0" : String(value);
  if (typeof value === "symbol") return "a symbol";
  if (isThenable(value)) return "a promise";
  const sort = Object.prototype.toString.call(value).slice(8, -1);
  if (sort === "Map" || sort === "Set" || sort === "Date" || sort === "RegExp") return `a ${sort}`;
  try {
    const text = JSON.stringify(value) ?? "nothing";
    return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX - 1)}…` : text;
  } catch {
    // The value is circular, too deep for the stack, or has a `toJSON` that throws.
    return Array.isArray(value) ? "a list that cannot be shown" : "an object that cannot be shown";
  }
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return (
    (typeof value === "object" || typeof value === "function") &&
    value !== null &&
    typeof (value as { then?: unknown }).then === "function"
  );
}

/** Returns "Did you mean …?" with the known word closest to `word`, or a list of all known words if none is close. */
export function suggestion(word: string, known: readonly string[], what: string): string {
  const guess = nearest(word, known);
  return guess === null ? `${what} are ${known.join(", ")}.` : `Did you mean ${JSON.stringify(guess)}?`;
}

/**
 * Describes a zod issue in one sentence. The caller must handle the codes unrecognized_keys and invalid_union, whose
 * explanations depend on the document.
 */
export function describeIssue(issue: z.core.$ZodIssue, found: unknown): string {
  const shown = showValue(found);
  switch (issue.code) {
    case "invalid_value": {
      const allowed = issue.values.map(showValue).join(", ");
      const expected = issue.values.length === 1 ? allowed : `one of ${allowed}`;
      return found === undefined ? `is missing; expected ${expected}.` : `expected ${expected}, found ${shown}.`;
    }
    case "too_small":
      if (issue.origin === "array" || issue.origin === "string") return "is empty.";
      return `${shown} is below ${issue.minimum}.`;
    case "too_big":
      if (issue.origin === "array") return `has more than ${issue.maximum} entries.`;
      if (issue.origin === "string") return `has more than ${issue.maximum} characters.`;
      return `${shown} is above ${issue.maximum}.`;
    case "invalid_type": {
      const expected = EXPECTED[issue.expected] ?? issue.expected;
      return found === undefined ? `is missing; expected ${expected}.` : `expected ${expected}, found ${shown}.`;
    }
    case "invalid_format":
      return `${shown} ${issue.message}.`;
    default:
      return `${issue.message}.`;
  }
}
