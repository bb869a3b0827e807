/** What the engines need from Node: a locked directory on the production host, and a fast checksum. */
import fs from "node:fs";
import { join } from "node:path";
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

/** An empty file beside `data`: the store was created, so an empty `data` means that it was lost. */
const CREATED = "created";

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

/** Locks a directory and opens the store in it. The store must close the host when it is closed. */
export async function openStore<S>(
  directory: string,
  format: DataFormat,
  open: (opened: OpenHost) => Promise<S>,
): Promise<S> {
  const has = (name: string): boolean => typeof directory === "string" && fs.existsSync(join(directory, name));
  const damaged = (problem: string): StorageError =>
    new StorageError(
      "CORRUPTION",
      `The data directory ${directory} is damaged: ${problem}. To start anew, remove all of it.`,
    );
  const wasCreated = has(CREATED);
  if (wasCreated && has("data") && !has("seedbed.json")) throw damaged("seedbed.json is missing");
  // The engines await every operation that another depends on, so a write need not wait for the sync of another file.
  const opened = await openDirectory(directory, format, false);
  // After a broken invariant no call of the store would ever settle, so it becomes an unhandled rejection.
  void opened.ended.then(({ kind, error }) => (kind === "violated" ? Promise.reject(error) : undefined));
  try {
    if (wasCreated && (await opened.host.disk.list("/")).length === 0) throw damaged("the files in data are gone");
    const store = await open(opened).catch((error: unknown) => {
      // The engine knows its directory as "/".
      if (error instanceof StorageError)
        error.message = error.message.replace(/(?<=^| )\//g, () => `${join(directory, "data")}/`);
      throw error;
    });
    // If this fails or is lost, the next opening repeats it.
    if (!wasCreated) await fs.promises.writeFile(join(directory, CREATED), "").catch(() => undefined);
    return store;
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/** The same function as `crc32OfRange`. */
export function nativeCrc32(bytes: Uint8Array, start: number, end: number, before: number): number {
  if (end - start < NATIVE_BYTES_MIN) return crc32OfRange(bytes, start, end, before);
  return zlib.crc32(end - start === bytes.length ? bytes : bytes.subarray(start, end), before);
}
