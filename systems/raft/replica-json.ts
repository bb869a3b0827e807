/**
 * How a replica stores commands and states: as JSON, refusing the values that JSON would silently change.
 *
 * A member that restores a snapshot must apply later commands as the others do. So a snapshot also keeps what JSON
 * loses of a state that `apply` has built: an object that is in two places, an object without a prototype, `undefined`
 * and -0. Format 1 is plain JSON. Format 2, for a state with such values, has three lines: "2", the repairs, the JSON.
 */

/** Converts the state to and from the bytes of a snapshot. */
export type StateCodec<State> = { encode(state: State): Uint8Array; decode(bytes: Uint8Array): State };

/** `at` and `first` count the values of the JSON text in order. */
type Repair = readonly [at: number, kind: "no-prototype" | "undefined" | "-0"] | readonly [at: number, first: number];
type Holder = { [key: string]: unknown };

const FORMAT_2 = "2\n";

/** Throws TypeError for a value that would not survive, such as a Map, a Date or NaN. */
export function toJson(value: unknown): string {
  return stringify(value, (converted) => converted);
}

function stringify(value: unknown, replace: (converted: unknown) => unknown, isState = false): string {
  /** The objects from the root to the present value, and the key that is being written in each. */
  const [holders, keys]: [Holder[], string[]] = [[], []];
  return JSON.stringify(value, function (this: Holder, key, converted: unknown) {
    const given = this[key];
    const known = holders.lastIndexOf(this);
    const depth = known < 0 ? holders.length : known;
    holders.length = depth + 1;
    holders[depth] = this;
    keys[depth] = key;
    if (survives(given, Array.isArray(this)) && (!isState || isWhole(given, converted))) return replace(converted);
    const path = JSON.stringify(keys.slice(1, depth + 1).join("."));
    throw new TypeError(`Commands and states must be JSON data, but one holds ${describe(given)} at ${path}.`);
  });
}

/** False if JSON leaves out a part, as after `list[-1] = x`. All members lose that of a command, but not of a state. */
function isWhole(given: unknown, converted: unknown): boolean {
  if (typeof given !== "object" || given === null) return true;
  if (given !== converted || Object.keys(Object.getPrototypeOf(given) ?? {}).length > 0) return false;
  return !Array.isArray(given) || Object.keys(given).length <= given.length;
}

function describe(value: unknown): string {
  if (typeof value === "number" || value === undefined) return String(value);
  const name = value?.constructor?.name ?? "Object";
  return name === "Object" || name === "Array"
    ? `an ${name} with a changed __proto__ or extra properties`
    : `a ${name}`;
}

function survives(value: unknown, isInArray: boolean): boolean {
  if (value === undefined) return !isInArray;
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean";
  if (value === null || Array.isArray(value)) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function jsonState<State>(): StateCodec<State> {
  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  return {
    encode: (state) => encoder.encode(writeState(state)),
    decode: (bytes) => readState(decoder.decode(bytes)) as State,
  };
}

function writeState(state: unknown): string {
  const repairs: Repair[] = [];
  const places = new Map<object, number>();
  let count = 0;
  const replace = (value: unknown): unknown => {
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
  const json = stringify(state, replace, true);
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
