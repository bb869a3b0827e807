/** Helpers of the collections: limits, validation, and conversion of names and values to byte strings. */
import { type Bytes, bytesOfArray, bytesOfText } from "../../kit/byte-string.ts";
import { bytesUpTo, type Shape } from "../../kit/shape.ts";
import { MAY_TAKE_EFFECT, RangesError } from "../errors.ts";

/** A value to store. A string is stored as its UTF-8 bytes. */
export type Data = string | Uint8Array;

/** Maximum size of a key's value, an object's chunk or a log's entry. */
export const VALUE_BYTES_MAX = 262_144;
export const VALUE: Shape<Bytes> = bytesUpTo(VALUE_BYTES_MAX);

/** Size at which a page of results is full. No more rows are added to a response once it has this many bytes. */
export const PAGE_BYTES = 262_144;
/** An upper bound on what a row adds to a response besides its key and value. */
export const ROW_OVERHEAD_BYTES = 8;

export function bytesOfData(data: Data): Bytes {
  if (typeof data === "string") return bytesOfText(data);
  if (ArrayBuffer.isView(data)) return bytesOfArray(new Uint8Array(data.buffer, data.byteOffset, data.byteLength));
  throw new RangesError("invalid", "A value must be a string or a Uint8Array.");
}

export function bytesOfName(name: string, bytesMax: number): Bytes {
  if (typeof name !== "string") throw new RangesError("invalid", "A key or a name must be a string.");
  const bytes = bytesOfText(name);
  if (bytes.length > bytesMax)
    throw new RangesError("invalid", `A key or a name has ${bytes.length} bytes; the limit is ${bytesMax}.`);
  return bytes;
}

export function requireInteger(
  name: string,
  value: number,
  min: number,
  max: number = Number.MAX_SAFE_INTEGER,
): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new RangesError("invalid", `${name} is ${value}: it must be an integer from ${min} to ${max}.`);
}

const ORDINAL_BYTES = 6;
export const ORDINAL_MAX = 0xffff_ffff_ffff;

/** Encodes an integer as six big-endian bytes, so that byte order equals numeric order. */
export function bytesOfOrdinal(ordinal: number): Bytes {
  let bytes = "";
  for (let rest = ordinal; bytes.length < ORDINAL_BYTES; rest = Math.floor(rest / 256))
    bytes = String.fromCharCode(rest % 256) + bytes;
  return bytes;
}

/** Decodes the integer in the last six bytes of a key. */
export function ordinalOf(key: Bytes): number {
  let ordinal = 0;
  for (let i = key.length - ORDINAL_BYTES; i < key.length; i++) ordinal = ordinal * 256 + key.charCodeAt(i);
  return ordinal;
}

/** Narrows a response to the expected kind, and throws if it has another. */
export function expectKind<Response extends { readonly kind: string }, Kind extends Response["kind"]>(
  response: Response,
  kind: Kind,
): Response & { readonly kind: Kind } {
  if (response.kind !== kind) throw new Error(`Expected a response of the kind ${kind}, not ${response.kind}.`);
  return response as Response & { readonly kind: Kind };
}

/** Awaits a step that has no effect visible to the caller, and so reports an "ambiguous" error as "unavailable". */
export async function withoutEffect<T>(step: Promise<T>): Promise<T> {
  try {
    return await step;
  } catch (error) {
    throw error instanceof RangesError && error.code === "ambiguous"
      ? new RangesError("unavailable", error.message.replace(MAY_TAKE_EFFECT, ""))
      : error;
  }
}
