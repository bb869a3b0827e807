/** Validates the keys and values that callers pass, and converts them to bytes. */
import { invalid } from "../storage/arguments.ts";
import type { Data } from "../storage/store.ts";

const ENCODER = new TextEncoder();

/**
 * Returns a string's UTF-8 bytes, or a Uint8Array itself without copying. Throws for any other type or above
 * `lengthMax`.
 */
export function bytesOf(data: Data, what: string, lengthMax: number = Number.POSITIVE_INFINITY): Uint8Array {
  const bytes = typeof data === "string" ? ENCODER.encode(data) : data;
  if (!(bytes instanceof Uint8Array)) throw invalid(`${what} must be a string or a Uint8Array.`);
  if (bytes.length > lengthMax) throw invalid(`${what} has ${bytes.length} bytes, but the limit is ${lengthMax}.`);
  return bytes;
}
