/** Reads the file of a recorded history, within the limits of checkers/formats/limits.ts. */
import * as fs from "node:fs";
import { HISTORY_LIMITS, requireOperationCount } from "../checkers/formats/limits.ts";
import { BINARY, detectFormat } from "../checkers/formats/read-history.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { MIB, readTextChunks } from "../runtime/files/text-file.ts";

/** Matches an operation's invocation in a history in EDN, JSON or Jepsen's log format. */
const INVOCATION = /:type\s+:invoke\b|"type"\s*:\s*"invoke"|\s:invoke\s+:/g;
/**
 * A lower bound on the length of an invocation. A file too small to exceed the limit on operations is not counted in
 * advance.
 */
const INVOCATION_BYTES_MIN = 12;
/**
 * Number of characters carried over to the next chunk, so that an invocation that spans two chunks is still matched.
 */
const TAIL_LENGTH = 64;

/**
 * Yields the text of a history file in chunks. Throws UsageError if the file is not text, and HistoryError if it has
 * too many operations.
 */
export function* chunksOf(file: string): Generator<string> {
  const read = (): Generator<string> => readTextChunks(file, { bytesMax: HISTORY_LIMITS.fileMibMax * MIB });
  try {
    const size = sizeOf(file);
    if (size > HISTORY_LIMITS.operationsMax * INVOCATION_BYTES_MIN) countInvocations(read(), size);
    yield* read();
  } catch (error) {
    if (!(error instanceof UsageError && error.message.includes("found a zero byte"))) throw error;
    throw new UsageError(`${error.message} Seedbed does not read ${BINARY}.`);
  }
}

/**
 * True if a regular file begins like a history. A repro is JSON too, but names its scenario. A .json file without any
 * operation is taken to be a damaged repro.
 */
export function isHistoryFile(file: string): boolean {
  if (sizeOf(file) === 0 || /\.[cm]?[jt]s$/i.test(file)) return false;
  const [head = ""] = readTextChunks(file, { bytesMax: HISTORY_LIMITS.fileMibMax * MIB });
  if (/"scenario"\s*:/.test(head) || detectFormat(head) === undefined) return false;
  return !/\.json$/i.test(file) || /"(f|process)"\s*:/.test(head);
}

/**
 * Returns the size of a regular file. Returns 0 for a pipe, which can be read only once, and for an inaccessible file,
 * whose error is reported when it is read.
 */
function sizeOf(file: string): number {
  try {
    const stats = fs.statSync(file);
    return stats.isFile() ? stats.size : 0;
  } catch {
    return 0;
  }
}

/**
 * Throws HistoryError if a quick count finds too many invocations, before parsing them fills the memory. It stops as soon
 * as the rate so far suggests that the file of `size` bytes is well within the limit. The parser later counts exactly.
 */
function countInvocations(chunks: Iterable<string>, size: number): void {
  let count = 0;
  let length = 0;
  let tail = "";
  for (const chunk of chunks) {
    const text = tail + chunk;
    let counted = 0;
    for (INVOCATION.lastIndex = 0; INVOCATION.test(text); counted = INVOCATION.lastIndex) count += 1;
    requireOperationCount(count);
    length += chunk.length;
    if ((count / length) * size < HISTORY_LIMITS.operationsMax / 2) return;
    tail = text.slice(Math.max(counted, text.length - TAIL_LENGTH));
  }
}
