/** Operators and functions that read and change json and jsonb. */
import { SqlError } from "../errors.ts";
import { Decimal } from "../types/decimal.ts";
import { formatJson, isJsonArray, isJsonObject, jsonbOf, kindOfJson } from "../types/json.ts";
import { checkEscapes, membersOf, objectOf, parseJson } from "../types/json-reader.ts";
import { checkSteps, type Json, type Jsonb, trim } from "../types/type.ts";
import { define, missing, type Overload } from "./overload.ts";

type Path = readonly (string | null)[];
/**
 * One step of a JSON path: an object's `key`, an array's `index`, or both if the path element can be either. Null
 * stands for a null path element.
 */
type Step = { readonly key?: string; readonly index?: number | undefined } | null;

function stepOf(part: string | null): Step {
  if (part === null) return null;
  const index = /^\s*[+-]?\d+$/.test(part) ? Number(part) : Number.NaN;
  return { key: part, index: (index | 0) === index ? index : undefined };
}

function isScalar(value: Json): boolean {
  return !isJsonArray(value) && !isJsonObject(value);
}

function childOf(value: Json | undefined, step: Step): Json | undefined {
  if (isJsonObject(value)) return step?.key === undefined ? undefined : value.get(step.key);
  return isJsonArray(value) && step?.index !== undefined ? value.at(step.index) : undefined;
}

function childTextOf(text: string | undefined, step: Step): string | undefined {
  if (text?.[0] === "{") return membersOf(text).findLast(([key]) => key === step?.key)?.[1];
  return text?.[0] === "[" && step?.index !== undefined ? membersOf(text).at(step.index)?.[1] : undefined;
}

/**
 * Defines a pair of extraction operators, such as `->` and `->>`, on json and jsonb, for one type of right operand.
 * `asJson` returns JSON, and `asText` returns text.
 */
function selectors(asJson: string, asText: string, operand: string, stepsOf: (operand: never) => Step[]): Overload[] {
  // With an integer operand, a jsonb scalar is treated as an array of one element.
  const inJsonb = ({ root }: Jsonb, by: never): Json | undefined =>
    stepsOf(by).reduce(childOf, operand === "int4" && isScalar(root) ? [root] : root);
  const inJson = (text: string, by: never): string | undefined => {
    const steps = stepsOf(by);
    return steps.includes(null) ? undefined : steps.reduce(childTextOf, trim(checkEscapes(text)));
  };
  return [
    define(asJson, `jsonb ${operand} -> jsonb`, (value, by) => {
      const root = inJsonb(value, by);
      return root === undefined ? null : { root };
    }),
    define(asText, `jsonb ${operand} -> text`, (value, by) => {
      const found = inJsonb(value, by) ?? null;
      return found === null || typeof found === "string" ? found : formatJson(found);
    }),
    define(asJson, `json ${operand} -> json`, (text, by) => inJson(text, by) ?? null),
    define(asText, `json ${operand} -> text`, (text, by) => {
      const found = inJson(text, by) ?? "null";
      return found === "null" || found[0] === '"' ? (parseJson(found) as string | null) : found;
    }),
  ].flat();
}

function containsAtTop({ root: whole }: Jsonb, { root: part }: Jsonb): boolean {
  let steps = 0;
  const contains = (outer: Json | undefined, inner: Json): boolean => {
    checkSteps("a test for containment", steps++);
    if (isJsonObject(inner)) {
      return isJsonObject(outer) && [...inner].every(([key, value]) => contains(outer.get(key), value));
    }
    if (isJsonArray(inner)) {
      return isJsonArray(outer) && inner.every((value) => outer.some((item) => contains(item, value)));
    }
    return inner instanceof Decimal ? outer instanceof Decimal && outer.compare(inner) === 0 : outer === inner;
  };
  return contains(whole, isJsonArray(whole) && isScalar(part) ? [part] : part);
}

/**
 * Returns, for each non-null key, whether the jsonb value has it as an object key, as an array element, or as its own
 * string value.
 */
function hasKeys({ root }: Jsonb, keys: Path): boolean[] {
  const present = isJsonObject(root) ? root : new Set([root].flat());
  return keys.filter((key) => key !== null).map((key) => present.has(key));
}

function concatenate({ root: a }: Jsonb, { root: b }: Jsonb): Jsonb {
  return jsonbOf(isJsonObject(a) && isJsonObject(b) ? objectOf([...a, ...b]) : [a, b].flat());
}

function withoutKeys({ root }: Jsonb, keys: Path): Jsonb {
  const removed = new Set(keys);
  if (isJsonObject(root)) return { root: new Map([...root].filter(([key]) => !removed.has(key))) };
  if (isJsonArray(root)) return { root: root.filter((item) => typeof item !== "string" || !removed.has(item)) };
  throw new SqlError("22023", "cannot delete from scalar");
}

function withoutIndex({ root }: Jsonb, index: number): Jsonb {
  if (isJsonArray(root)) return { root: changed(root, [String(index)], 0, undefined, false) };
  throw new SqlError("22023", `cannot delete from ${isScalar(root) ? "scalar" : "object using integer index"}`);
}

/**
 * Returns a copy of `value` in which the member at `path`, from the position `level` on, is replaced, or deleted if
 * `replacement` is undefined. If `creates`, a missing last member is added.
 */
function changed(value: Json, path: Path, level: number, replacement: Json | undefined, creates: boolean): Json {
  const step = stepOf(path[level]!);
  if (step === null) throw new SqlError("22004", `path element at position ${level + 1} is null`);
  if (isJsonArray(value) && step.index === undefined) {
    throw new SqlError("22P02", `path element at position ${level + 1} is not an integer: "${step.key}"`);
  }
  const isLast = level === path.length - 1;
  const old = childOf(value, step);
  if (old === undefined && !(isLast && creates)) return value;
  const member = isLast ? replacement : changed(old!, path, level + 1, replacement, creates);
  const added = member === undefined ? [] : [member];
  if (isJsonArray(value)) return value.toSpliced(step.index!, old === undefined ? 0 : 1, ...added);
  if (!isJsonObject(value)) return value;
  return objectOf([
    ...[...value].filter(([key]) => key !== step.key),
    ...added.map((item) => [step.key!, item] as const),
  ]);
}

function setPath(target: Jsonb, path: Path, value: Jsonb | null, creates: boolean = true): Jsonb {
  const { root } = target;
  if (isScalar(root)) throw new SqlError("22023", `cannot ${value === null ? "delete" : "set"} path in scalar`);
  if (path.length === 0 || (!creates && formatJson(root).length === 2)) return target;
  return jsonbOf(changed(root, path, 0, value?.root, creates));
}

/**
 * Returns a placeholder with the same JSON kind and array length as the json `text`. It avoids parsing strings and
 * numbers, which need not be valid in jsonb.
 */
function outlineOf(text: string): Json {
  const first = trim(text)[0]!;
  if (first === "[") return membersOf(text).map(() => null);
  return parseJson({ "{": "{}", '"': '""', t: "true", f: "false", n: "null" }[first] ?? "0");
}

function arrayLength(root: Json): number {
  if (isJsonArray(root)) return root.length;
  throw new SqlError("22023", `cannot get array length of a ${isScalar(root) ? "scalar" : "non-array"}`);
}

export const JSON_OPERATIONS: readonly Overload[] = [
  selectors("->", "->>", "text", (key: string) => [{ key }]),
  selectors("->", "->>", "int4", (index: number) => [{ index }]),
  selectors("#>", "#>>", "_text", (path: Path) => path.map(stepOf)),
  define("@>", "jsonb jsonb -> bool", containsAtTop),
  define("<@", "jsonb jsonb -> bool", (inner, outer) => containsAtTop(outer, inner)),
  define("?", "jsonb text -> bool", (value, key) => hasKeys(value, [key])[0]!),
  define("?|", "jsonb _text -> bool", (value, keys) => hasKeys(value, keys).includes(true)),
  define("?&", "jsonb _text -> bool", (value, keys) => !hasKeys(value, keys).includes(false)),
  define("||", "jsonb jsonb -> jsonb", concatenate),
  define("-", "jsonb text -> jsonb", (value, key) => withoutKeys(value, [key])),
  define("-", "jsonb _text -> jsonb", withoutKeys),
  define("-", "jsonb int4 -> jsonb", withoutIndex),
  define("#-", "jsonb _text -> jsonb", (value, path) => setPath(value, path, null, false)),
  define("jsonb_set", "jsonb _text jsonb -> jsonb", setPath),
  define("jsonb_set", "jsonb _text jsonb bool -> jsonb", setPath),
  missing("?|", "other other"),
  define("jsonb_typeof", "jsonb -> text", ({ root }: Jsonb) => kindOfJson(root)),
  define("json_typeof", "json -> text", (text) => kindOfJson(outlineOf(text))),
  define("jsonb_array_length", "jsonb -> int4", ({ root }: Jsonb) => arrayLength(root)),
  define("json_array_length", "json -> int4", (text) => arrayLength(outlineOf(text))),
].flat();
