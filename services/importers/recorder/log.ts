/** The recorder's output: one file of JSON lines for each process and thread. */
import * as fs from "node:fs";
import * as path from "node:path";
import { threadId } from "node:worker_threads";

/** Names are in lower case. Only set-cookie appears more than once. */
export type HeaderList = readonly (readonly [name: string, value: string])[];

export type Message = {
  readonly headers: HeaderList;
  /** The bytes in base64, still compressed if they were sent so; null above `BODY_BYTES_MAX`. */
  readonly body: string | null;
};

export type LogLine = {
  /** Whether the application received the request, or sent it to an outside service. */
  readonly kind: "incoming" | "outgoing";
  readonly method: string;
  /** The path and the query. That of an outgoing request begins with its host. */
  readonly target: string;
  readonly request: Message;
  readonly status: number;
  readonly response: Message;
};

export type Log = (line: LogLine) => void;

export const LOG_EXTENSION = ".jsonl";
export const LOG_BYTES_MAX: number = 64 << 20;
const BODY_BYTES_MAX = 1 << 20;

/** Writes at once, because test runners kill their workers. A line that fills the log is its last. */
export function openLog(folder: string): Log {
  // Tests replace the functions of fs.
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
      // A server that outlives the command finds the folder gone, and must keep working.
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") process.emitWarning(`seedbed record: ${error}`);
      bytes = LOG_BYTES_MAX;
    }
  };
}

/** Collects the chunks of a body. */
export class BodyCopy {
  readonly #chunks: Buffer[] = [];
  #bytes: number = 0;

  /** Takes the arguments of `write`, `end` or `push`. */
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
