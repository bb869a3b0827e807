/**
 * Encodes a replica's commands and state as JSON, and rejects values that JSON would silently change.
 *
 * A member that restores a snapshot must apply later commands exactly as the other members do. A snapshot therefore
 * also preserves what JSON loses of a state that `apply` has built: an object that is referenced twice, an object
 * without a prototype, `undefined` and -0. Format 1 is plain JSON. Format 2, for a state with such values, has three
 * lines: "2", a list of corrections, and the JSON.
 */
import { type Replacer, strictJson } from "../kit/strict-json.ts";

/** Converts the state to and from the bytes of a snapshot. */
export type StateCodec<State> = { encode(state: State): Uint8Array; decode(bytes: Uint8Array): State };

/**
 * A correction to apply after parsing JSON. `at` numbers a value in the order of the JSON text. That value either gets
 * the given kind, or becomes a reference to the earlier value `first`.
 */
type Repair = readonly [at: number, kind: "no-prototype" | "undefined" | "-0"] | readonly [at: number, first: number];
type Holder = { [key: string]: unknown };

const FORMAT_2 = "2\n";
const WHAT = "Commands and states";

/**
 * Serializes a value as JSON. Throws TypeError for a value that would not survive a round trip, such as a Map, a Date
 * or NaN.
 */
export function toJson(value: unknown): string {
  return strictJson(value, WHAT, (_, converted) => converted);
}

/**
 * Returns false if JSON would omit part of a value, as after `list[-1] = x`. That is harmless in a command, since all
 * members get the same JSON, but a state would differ after a restore.
 */
function isWhole(given: unknown, converted: unknown): boolean {
  if (typeof given !== "object" || given === null) return true;
  if (given !== converted || Object.keys(Object.getPrototypeOf(given) ?? {}).length > 0) return false;
  return !Array.isArray(given) || Object.keys(given).length <= given.length;
}

export function jsonState<State>(): StateCodec<State> {
  const encoder = new TextEncoder();
  const decoder = new TextDecoder();
  return {
    encode: (state) => encoder.encode(writeState(state)),
    decode: (bytes) => readState(decoder.decode(bytes)) as State,
  };
}

function writeState(state: unknown): string {
  const repairs: Repair[] = [];
  const places = new Map<object, number>();
  let count = 0;
  const replace: Replacer = (value, converted, refuse) => {
    if (!isWhole(value, converted))
      refuse(`an ${Array.isArray(value) ? "Array" : "Object"} with a changed __proto__ or extra properties`);
    const at = count++;
    if (value === undefined || Object.is(value, -0)) {
      repairs.push([at, value === undefined ? "undefined" : "-0"]);
      return null;
    }
    if (typeof value !== "object" || value === null) return value;
    const first = places.get(value);
    if (first !== undefined) {
      repairs.push([at, first]);
      return null;
    }
    places.set(value, at);
    if (Object.getPrototypeOf(value) === null) repairs.push([at, "no-prototype"]);
    return value;
  };
  const json = strictJson(state, WHAT, replace);
  return repairs.length === 0 ? json : `${FORMAT_2}${JSON.stringify(repairs)}\n${json}`;
}

function readState(text: string): unknown {
  if (!text.startsWith(FORMAT_2)) return JSON.parse(text);
  const [, list = "", json = ""] = text.split("\n");
  const repairs = new Map<number, Repair[1]>(JSON.parse(list));
  const values: unknown[] = [];
  const visit = (holder: Holder, key: string): void => {
    const value = holder[key];
    const repair = repairs.get(values.length);
    values.push(value);
    if (repair === "no-prototype") Object.setPrototypeOf(value, null);
    else if (typeof repair === "number") holder[key] = values[repair];
    else if (repair !== undefined) holder[key] = repair === "-0" ? -0 : undefined;
    if (typeof value === "object" && value !== null)
      for (const inner of Object.keys(value)) visit(value as Holder, inner);
  };
  const root: Holder = { state: JSON.parse(json) };
  visit(root, "state");
  return root["state"];
}
