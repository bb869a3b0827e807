/** Reads users' text files: all plans, repros, histories, specifications and configurations are read here. */
import * as fs from "node:fs";
import * as path from "node:path";
import { shownPath, UsageError } from "../command/errors.ts";
import { type DecodeOptions, decodeText, EncodingError } from "./text-decoder.ts";

export type TextFileOptions = DecodeOptions & {
  /** Maximum size in bytes. A larger file is refused before it is read, and a pipe as soon as it exceeds the limit. */
  readonly bytesMax: number;
};

export const MIB: number = 1 << 20;

/** The first chunk is large, because callers recognize a file by it. Later ones fit into the processor's cache. */
const FIRST_CHUNK_BYTES = MIB;
const CHUNK_BYTES = MIB / 16;

/** Returns the whole text of a file, without a byte order mark and with "\n" line endings. Throws UsageError. */
export function readTextFile(file: string, options: TextFileOptions): string {
  return [...readTextChunks(file, options)].join("");
}

/** Yields the text of a file in chunks, for files that may not fit in one string. Throws UsageError. */
export function* readTextChunks(file: string, options: TextFileOptions): Generator<string> {
  try {
    yield* decodeText(readChunks(file, options.bytesMax), options);
  } catch (error) {
    if (error instanceof EncodingError)
      throw new UsageError(`${shownPath(file)}: ${error.message}. Save the file as UTF-8.`);
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EISDIR") throw new UsageError(`${shownPath(file)} is a folder; a file is expected.`);
    if (code === undefined) throw error;
    throw new UsageError(`${shownPath(file)} cannot be read: ${code}.`);
  }
}

/** The extension in lower case, with its dot: editors on Windows and macOS save `PLAN.JSON` too. */
export function extensionOf(file: string): string {
  return path.extname(file).toLowerCase();
}

function* readChunks(file: string, bytesMax: number): Generator<Uint8Array> {
  const descriptor = fs.openSync(file, "r");
  try {
    const { size } = fs.fstatSync(descriptor);
    const buffer = Buffer.allocUnsafe(FIRST_CHUNK_BYTES); // reused: decodeText copies each chunk before it reads the next
    for (let total = 0; ; ) {
      if (Math.max(size, total) > bytesMax)
        throw new UsageError(`${shownPath(file)} is larger than the limit of ${bytesMax / MIB} MiB for such a file.`);
      const length = fs.readSync(descriptor, buffer, 0, total === 0 ? FIRST_CHUNK_BYTES : CHUNK_BYTES, null);
      if (length === 0) return;
      total += length;
      yield buffer.subarray(0, length);
    }
  } finally {
    fs.closeSync(descriptor);
  }
}
