/** Converts the results of calls and the states of replicas to JSON, and compares a result with that of a model. */
import { dataIn, type Loss } from "../../../sim/plain-data.ts";
import type { PlainJson } from "../../history.ts";
import { canonicalText, compareText, isSameValue } from "../../values.ts";
import { tagOf } from "./data.ts";
import type { Untyped } from "./model.ts";

type OnLoss = (loss: Loss) => void;

/**
 * Converts a value to JSON: undefined becomes null, a Map an object, a Set a sorted list, and bytes a list of numbers.
 * `onLoss` is called for each part that JSON cannot represent. Without it, errors and buffers become {}, as in the
 * repros of release 0.7.0.
 */
export function jsonOf(given: Untyped, onLoss?: OnLoss): PlainJson {
  const value: Untyped = onLoss === undefined ? given : dataIn(given, onLoss);
  if (typeof value === "bigint") return `${value}`;
  if (typeof value === "number") return Number.isFinite(value) ? value + 0 : `${value}`;
  if (typeof value !== "object" || value === null) return /string|boolean/.test(typeof value) ? value : null;
  const tag = tagOf(value);
  if (tag !== "Map" && Symbol.iterator in value) {
    const items = [...value].map((each) => jsonOf(each, onLoss));
    return tag === "Set" ? sorted(items) : items;
  }
  if (typeof value.toJSON === "function") return jsonOf(value.toJSON(), onLoss);
  const entries: [unknown, unknown][] = tag === "Map" ? [...value] : Object.entries(value);
  const nameOf = (key: unknown): string => (typeof key === "string" ? key : canonicalText(jsonOf(key, onLoss)));
  const fields = entries.flatMap(([key, each]) => (each === undefined ? [] : [[nameOf(key), jsonOf(each, onLoss)]]));
  const json = Object.fromEntries(fields);
  if (tag === "Map" && Object.keys(json).length < fields.length) onLoss?.({ kind: "equal keys", name: "Map" });
  return json;
}

/**
 * True if a recorded result equals the model's expected result, ignoring the order of lists for which the model
 * returned a Set.
 */
export function isSameInAnyOrder(returned: unknown, expected: PlainJson, actual: PlainJson): boolean {
  return typeof actual === "object" && isSameValue(expected, sortedLike(returned, actual));
}

function sortedLike(returned: Untyped, actual: PlainJson): PlainJson {
  const tag = tagOf(returned);
  if (Array.isArray(actual)) {
    if (tag === "Array") return actual.map((each, i) => sortedLike(returned[i], each));
    if (tag !== "Set" || returned.size !== actual.length) return actual;
    const [sample] = returned;
    return sorted(actual.map((each) => sortedLike(sample, each)));
  }
  if (tagOf(actual) !== "Object" || (tag !== "Object" && tag !== "Map")) return actual;
  const inner = tag === "Map" ? Object.fromEntries(returned) : returned;
  return Object.fromEntries(Object.entries(actual!).map(([name, each]) => [name, sortedLike(inner[name], each)]));
}

function sorted(items: PlainJson[]): PlainJson[] {
  return items.sort((x, y) => compareText(canonicalText(x), canonicalText(y)));
}
