/** The names and values that callers give to a collection, as byte strings. */
import { type Bytes, bytesOfArray, bytesOfText } from "../../kit/byte-string.ts";
import { bytesUpTo, type Shape } from "../../kit/shape.ts";
import { MAY_TAKE_EFFECT, RangesError } from "../errors.ts";

/** A string stands for its UTF-8 bytes. */
export type Data = string | Uint8Array;

/** Of a value, a chunk or a log entry. */
export const VALUE_BYTES_MAX = 262_144;
export const VALUE: Shape<Bytes> = bytesUpTo(VALUE_BYTES_MAX);

/** A response takes no more rows once it has this many bytes. */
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

/** Six bytes that sort as the numbers do. */
export function bytesOfOrdinal(ordinal: number): Bytes {
  let bytes = "";
  for (let rest = ordinal; bytes.length < ORDINAL_BYTES; rest = Math.floor(rest / 256))
    bytes = String.fromCharCode(rest % 256) + bytes;
  return bytes;
}

/** The ordinal at the end of a key. */
export function ordinalOf(key: Bytes): number {
  let ordinal = 0;
  for (let i = key.length - ORDINAL_BYTES; i < key.length; i++) ordinal = ordinal * 256 + key.charCodeAt(i);
  return ordinal;
}

/** Narrows a response to the kind that its request has. */
export function expectKind<Response extends { readonly kind: string }, Kind extends Response["kind"]>(
  response: Response,
  kind: Kind,
): Response & { readonly kind: Kind } {
  if (response.kind !== kind) throw new Error(`Expected a response of the kind ${kind}, not ${response.kind}.`);
  return response as Response & { readonly kind: Kind };
}

/** For a step that changes nothing visible: its failure is never ambiguous for the caller. */
export async function withoutEffect<T>(step: Promise<T>): Promise<T> {
  try {
    return await step;
  } catch (error) {
    throw error instanceof RangesError && error.code === "ambiguous"
      ? new RangesError("unavailable", error.message.replace(MAY_TAKE_EFFECT, ""))
      : error;
  }
}
