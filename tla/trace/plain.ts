/**
 * Converts plain JavaScript data to TLA+ values, for traces and for code that maps an implementation's state.
 *
 * Numbers, booleans and strings map to themselves, arrays to sequences, Sets to sets, Maps to functions, and other
 * objects to records. JSON has no Sets and Maps, so it uses {"#set": [...]}, {"#map": [[k, v], ...]} and {"#tup":
 * [...]} as in ITF, and {"#model": "n1"} for a model value.
 */
import { TlaError } from "../errors.ts";
import type { Value } from "../values/types.ts";
import type { Universe } from "../values/universe.ts";

export type ModelName = { readonly "#model": string };
export type PlainValue =
  | number
  | boolean
  | string
  | readonly PlainValue[]
  | ReadonlySet<PlainValue>
  | ReadonlyMap<PlainValue, PlainValue>
  | { readonly [name: string]: PlainValue };

/** Returns the plain-data form of the configuration's model value with this name. */
export function modelValue(name: string): ModelName {
  return { "#model": name };
}

/** Converts plain data to a TLA+ value. Throws TlaError (evaluation) for data without one, such as a fraction. */
export function fromPlain(u: Universe, data: PlainValue): Value {
  if (typeof data === "boolean") return data;
  if (typeof data === "string") return u.string(data);
  if (typeof data === "number") {
    if (!Number.isSafeInteger(data))
      throw new TlaError("evaluation", `${data} is not an integer, so it has no TLA+ value`);
    return data + 0;
  }
  if (Array.isArray(data)) return u.normalTuple(data.map((item: PlainValue) => fromPlain(u, item)));
  if (data instanceof Set) return u.set([...data].map((item: PlainValue) => fromPlain(u, item)));
  if (data instanceof Map)
    return u.fcnOf(
      [...data].map(([key, value]: [PlainValue, PlainValue]) => [fromPlain(u, key), fromPlain(u, value)] as const),
    );
  return fromObject(u, data as { readonly [name: string]: PlainValue });
}

function fromObject(u: Universe, data: { readonly [name: string]: PlainValue }): Value {
  const entries = Object.entries(data);
  const [only] = entries;
  if (entries.length === 1 && only !== undefined) {
    const [tag, content] = only;
    if (tag === "#model" && typeof content === "string") return u.model(content);
    if (tag === "#set" && Array.isArray(content)) return u.set(content.map((item: PlainValue) => fromPlain(u, item)));
    if (tag === "#tup" && Array.isArray(content)) return u.tuple(content.map((item: PlainValue) => fromPlain(u, item)));
    if (tag === "#map" && Array.isArray(content)) {
      return u.fcnOf(
        content.map((pair: PlainValue) => {
          if (!Array.isArray(pair) || pair.length !== 2)
            throw new TlaError("evaluation", '"#map" needs a list of pairs');
          return [fromPlain(u, pair[0]), fromPlain(u, pair[1])] as const;
        }),
      );
    }
  }
  return u.fcnOf(entries.map(([name, value]) => [u.string(name), fromPlain(u, value)] as const));
}
