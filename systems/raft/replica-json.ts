/**
 * How a replica stores commands and states: as JSON, refusing the values that JSON would silently change.
 *
 * A member that restores a snapshot must apply later commands as the others do. So a snapshot also keeps what JSON
 * loses of a state that `apply` has built: an object that is in two places, an object without a prototype, `undefined`
 * and -0. Format 1 is plain JSON. Format 2, for a state with such values, has three lines: "2", the repairs, the JSON.
 */
import { type Replacer, strictJson } from "../kit/strict-json.ts";

/** Converts the state to and from the bytes of a snapshot. */
export type StateCodec<State> = { encode(state: State): Uint8Array; decode(bytes: Uint8Array): State };

/** `at` and `first` count the values of the JSON text in order. */
type Repair = readonly [at: number, kind: "no-prototype" | "undefined" | "-0"] | readonly [at: number, first: number];
type Holder = { [key: string]: unknown };

const FORMAT_2 = "2\n";
const WHAT = "Commands and states";

/** Throws TypeError for a value that would not survive, such as a Map, a Date or NaN. */
export function toJson(value: unknown): string {
  return strictJson(value, WHAT, (_, converted) => converted);
}

/** False if JSON leaves out a part, as after `list[-1] = x`. All members lose that of a command, but not of a state. */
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
