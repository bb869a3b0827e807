/** The recorder's output: one file of JSON lines for each process and thread. */
import * as fs from "node:fs";
import * as path from "node:path";
import { threadId } from "node:worker_threads";

/** HTTP headers as pairs, with names in lower case. Only set-cookie appears more than once. */
export type HeaderList = readonly (readonly [name: string, value: string])[];

export type Message = {
  readonly headers: HeaderList;
  /** The body in base64, still compressed if it was sent that way. Null if it exceeds `BODY_BYTES_MAX`. */
  readonly body: string | null;
};

export type LogLine = {
  /** Whether the application received the request, or sent it to an outside service. */
  readonly kind: "incoming" | "outgoing";
  readonly method: string;
  /** The path and the query string. For an outgoing request, the host precedes them. */
  readonly target: string;
  readonly request: Message;
  readonly status: number;
  readonly response: Message;
};

export type Log = (line: LogLine) => void;

export const LOG_EXTENSION = ".jsonl";
export const LOG_BYTES_MAX: number = 64 << 20;
const BODY_BYTES_MAX = 1 << 20;

/**
 * Returns a function that appends a line to this thread's log file in `folder`. It writes synchronously, because test
 * runners kill their workers. Logging stops once the file reaches `LOG_BYTES_MAX`.
 */
export function openLog(folder: string): Log {
  // Keep the original functions, because tests may mock `fs`.
  const { openSync, writeSync } = fs;
  const file = path.join(folder, `${process.pid}-${threadId}${LOG_EXTENSION}`);
  let descriptor: number | undefined;
  let bytes = 0;
  return (line) => {
    if (bytes >= LOG_BYTES_MAX) return;
    try {
      descriptor ??= openSync(file, "a", 0o600);
      bytes += writeSync(descriptor, `${JSON.stringify(line)}\n`);
    } catch (error) {
      // Stop logging instead of throwing. A server that outlives `seedbed record` finds the folder deleted, and must
      // keep working.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") process.emitWarning(`seedbed record: ${error}`);
      bytes = LOG_BYTES_MAX;
    }
  };
}

/** Collects the chunks of a body. */
export class BodyCopy {
  readonly #chunks: Buffer[] = [];
  #bytes: number = 0;

  /**
   * Copies one chunk. Takes the arguments of a stream's `write`, `end` or `push`, and ignores those that are not data.
   */
  add(chunk: unknown, encoding?: unknown): void {
    if (this.isTooLarge || (typeof chunk !== "string" && !ArrayBuffer.isView(chunk))) return;
    const isEncoding = typeof encoding === "string" && Buffer.isEncoding(encoding);
    const copy =
      typeof chunk === "string" ? Buffer.from(chunk, isEncoding ? encoding : "utf8") : Buffer.from(chunk as Uint8Array);
    this.#chunks.push(copy);
    this.#bytes += copy.length;
  }

  get isTooLarge(): boolean {
    return this.#bytes > BODY_BYTES_MAX;
  }

  get encoded(): string | null {
    return this.isTooLarge ? null : Buffer.concat(this.#chunks).toString("base64");
  }
}
