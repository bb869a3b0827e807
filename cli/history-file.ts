/** Reads the file of a recorded history, within the limits of checkers/formats/limits.ts. */
import * as fs from "node:fs";
import { HISTORY_LIMITS, requireOperationCount } from "../checkers/formats/limits.ts";
import { BINARY } from "../checkers/formats/read-history.ts";
import { UsageError } from "../runtime/command/errors.ts";
import { MIB, readTextChunks } from "../runtime/files/text-file.ts";

/** An invocation as EDN, JSON and Jepsen's logs write it. */
const INVOCATION = /:type\s+:invoke\b|"type"\s*:\s*"invoke"|\s:invoke\s+:/g;
/** No invocation is shorter, so a small file needs no count. */
const INVOCATION_BYTES_MIN = 12;
/** Characters carried into the next chunk, for an invocation that lies across two. */
const TAIL_LENGTH = 64;

/** The text in chunks. Throws UsageError for a file that is not text, and HistoryError for too many operations. */
export function* chunksOf(file: string): Generator<string> {
  const read = (): Generator<string> => readTextChunks(file, { bytesMax: HISTORY_LIMITS.fileMibMax * MIB });
  try {
    if (sizeOf(file) > HISTORY_LIMITS.operationsMax * INVOCATION_BYTES_MIN) countInvocations(read());
    yield* read();
  } catch (error) {
    if (!(error instanceof UsageError && error.message.includes("found a zero byte"))) throw error;
    throw new UsageError(`${error.message} Seedbed does not read ${BINARY}.`);
  }
}

/** 0 for a pipe, which can be read only once, and for a file whose error the reader reports. */
function sizeOf(file: string): number {
  try {
    const stats = fs.statSync(file);
    return stats.isFile() ? stats.size : 0;
  } catch {
    return 0;
  }
}

/** Counting takes seconds where parsing up to the limit takes minutes. The reader counts again, exactly. */
function countInvocations(chunks: Iterable<string>): void {
  let count = 0;
  let tail = "";
  for (const chunk of chunks) {
    const text = tail + chunk;
    let counted = 0;
    for (INVOCATION.lastIndex = 0; INVOCATION.test(text); counted = INVOCATION.lastIndex) count += 1;
    requireOperationCount(count);
    tail = text.slice(Math.max(counted, text.length - TAIL_LENGTH));
  }
}
