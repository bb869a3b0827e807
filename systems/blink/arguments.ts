/** Checks keys and values. */
import { invalid } from "../storage/arguments.ts";
import type { Data } from "../storage/store.ts";

const ENCODER = new TextEncoder();

/** The bytes of an argument. They are not a copy. */
export function bytesOf(data: Data, what: string, lengthMax: number = Number.POSITIVE_INFINITY): Uint8Array {
  const bytes = typeof data === "string" ? ENCODER.encode(data) : data;
  if (!(bytes instanceof Uint8Array)) throw invalid(`${what} must be a string or a Uint8Array.`);
  if (bytes.length > lengthMax) throw invalid(`${what} has ${bytes.length} bytes, but the limit is ${lengthMax}.`);
  return bytes;
}
