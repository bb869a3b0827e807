/**
 * Encodes a replica's commands and state as JSON, and rejects values that JSON would silently change.
 *
 * A member that restores a snapshot must apply later commands exactly as the other members do. A snapshot therefore
 * also preserves what JSON loses of a state that `apply` has built: an object that is referenced twice, an object
 * without a prototype, `undefined` and -0. Format 1 is plain JSON. Format 2, for a state with such values, has three
 * lines: "2", a list of corrections (`Repair` in json/frame.ts), and the JSON.
 */
import { strictJson } from "../kit/strict-json.ts";
import { decodeJson } from "./json/decode.ts";
import { encodeJson, WHAT } from "./json/encode.ts";
import { type Decoding, type PieceCodec, type StateCodec, wholeCodec } from "./pieces.ts";

/**
 * Serializes a value as JSON. Throws TypeError for a value that would not survive a round trip, such as a Map, a Date
 * or NaN.
 */
export function toJson(value: unknown): string {
  return strictJson(value, WHAT, (_, converted) => converted);
}

export function jsonPieces<State>(): PieceCodec<State> {
  return { isIsolated: false, encode: encodeJson, decode: (input) => decodeJson(input) as Decoding<State> };
}

export function jsonState<State>(): StateCodec<State> {
  return wholeCodec(jsonPieces());
}
