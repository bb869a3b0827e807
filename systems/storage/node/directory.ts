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

/**
 * The name of a marker file next to `data`. It shows that the store was created, so an empty `data` means lost files.
 */
const CREATED = "created";

/** Below this many bytes, computing a CRC in JavaScript is faster than the overhead of calling zlib. */
const NATIVE_BYTES_MIN = 160;

/** Locks a directory, which is created if it is missing. Rejects with a StorageError. */
export async function openDirectory(directory: string, format: DataFormat, isDiskOrdered = true): Promise<OpenHost> {
  if (typeof directory !== "string" || directory === "")
    throw new StorageError("INVALID_ARGUMENT", "The directory must be a path.");
  try {
    // Skip the host's check for lost files. `openStore` detects them itself, and reports them as a StorageError.
    return await openHost({ directory, format, isDiskOrdered, acceptsDataLoss: true });
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    throw new StorageError(CODES[error.code] ?? "INVALID_ARGUMENT", error.message, { cause: error });
  }
}

/** Locks a directory, and calls `open` to open the store in it. Closing the store must also close the host. */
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
  // Do not order disk operations: the engines await their own dependencies, so a write need not wait for another file's
  // sync.
  const opened = await openDirectory(directory, format, false);
  // Surface a violated invariant as an unhandled rejection, because the store's calls would otherwise hang forever.
  void opened.ended.then(({ kind, error }) => (kind === "violated" ? Promise.reject(error) : undefined));
  try {
    if (wasCreated && (await opened.host.disk.list("/")).length === 0) throw damaged("the files in data are gone");
    const store = await open(opened).catch((error: unknown) => {
      // The engine sees its directory as "/", so put the real path into its error messages.
      if (error instanceof StorageError)
        error.message = error.message.replace(/(?<=^| )\//g, () => `${join(directory, "data")}/`);
      throw error;
    });
    // Create the marker file. If this write fails or is lost, the next open repeats it.
    if (!wasCreated) await fs.promises.writeFile(join(directory, CREATED), "").catch(() => undefined);
    return store;
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/** Computes the same CRC-32 as `crc32OfRange`, but uses zlib for long ranges. */
export function nativeCrc32(bytes: Uint8Array, start: number, end: number, before: number): number {
  if (end - start < NATIVE_BYTES_MIN) return crc32OfRange(bytes, start, end, before);
  return zlib.crc32(end - start === bytes.length ? bytes : bytes.subarray(start, end), before);
}
