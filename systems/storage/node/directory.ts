/** What the engines need from Node: a locked directory on the production host, and a fast checksum. */
import zlib from "node:zlib";
import {
  type DataFormat,
  type OpenHost,
  openHost,
  StartError,
  type StartErrorCode,
} from "../../../runtime/real/index.ts";
import { crc32OfRange } from "../../kit/checksum.ts";
import { StorageError, type StorageErrorCode } from "../store.ts";

const CODES: { readonly [code in StartErrorCode]?: StorageErrorCode } = {
  locked: "LOCKED",
  damaged: "CORRUPTION",
  newer: "UNSUPPORTED_VERSION",
  disk: "IO_ERROR",
};

/** A call of zlib costs as much as this many bytes in JavaScript. */
const NATIVE_BYTES_MIN = 160;

/** Locks a directory, which is created if it is missing. Rejects with a StorageError. */
export async function openDirectory(directory: string, format: DataFormat, isDiskOrdered = true): Promise<OpenHost> {
  if (typeof directory !== "string" || directory === "")
    throw new StorageError("INVALID_ARGUMENT", "The directory must be a path.");
  try {
    return await openHost({ directory, format, isDiskOrdered });
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    throw new StorageError(CODES[error.code] ?? "INVALID_ARGUMENT", error.message, { cause: error });
  }
}

/** The same function as `crc32OfRange`. */
export function nativeCrc32(bytes: Uint8Array, start: number, end: number, before: number): number {
  if (end - start < NATIVE_BYTES_MIN) return crc32OfRange(bytes, start, end, before);
  return zlib.crc32(end - start === bytes.length ? bytes : bytes.subarray(start, end), before);
}
