/** The standard streams of a Go program. They are pipes with unlimited capacity, and take no virtual time. */
import { current } from "../../guards/kit.ts";
import { PRINTED_MAX } from "../boot.ts";
import type { Scheduler } from "./scheduler.ts";

export type Sink = (bytes: Uint8Array) => void;

const NEWLINE = 10;

export class Stdin {
  readonly #scheduler: Scheduler;
  readonly #chunks: Uint8Array[] = [];
  #isOpen: boolean;
  /** Retries the blocked read, if there is one. Go has at most one pending read per file. */
  #retry: (() => void) | null = null;

  constructor(scheduler: Scheduler, isOpen: boolean) {
    this.#scheduler = scheduler;
    this.#isOpen = isOpen;
  }

  write(data: string | Uint8Array): void {
    if (!this.#isOpen) throw new Error("The standard input of this Go program is closed.");
    if (data.length === 0) return;
    this.#chunks.push(typeof data === "string" ? Buffer.from(data) : data);
    this.#retry?.();
  }

  end(): void {
    this.#isOpen = false;
    this.#retry?.();
  }

  read(into: Uint8Array, done: (count: number) => void): void {
    const complete = this.#scheduler.expect();
    this.#retry = () => {
      if (this.#chunks.length === 0 && this.#isOpen) return;
      this.#retry = null;
      const count = takeInto(into, this.#chunks);
      complete(() => done(count));
    };
    this.#retry();
  }
}

/** Moves bytes from the front of the queue `chunks` into the buffer, and returns how many it moved. */
export function takeInto(into: Uint8Array, chunks: Uint8Array[]): number {
  let count = 0;
  while (count < into.length && chunks.length > 0) {
    const chunk = chunks[0]!;
    const length = Math.min(chunk.length, into.length - count);
    into.set(length === chunk.length ? chunk : chunk.subarray(0, length), count);
    count += length;
    if (length === chunk.length) chunks.shift();
    else chunks[0] = chunk.subarray(length);
  }
  return count;
}

/**
 * Returns a sink that prints whole lines as the current host's output, up to PRINTED_MAX bytes. An empty chunk flushes
 * an unfinished line.
 */
export function printer(stream: "stdout" | "stderr"): Sink {
  const { print } = current()!; // a program always starts in an event of its host, so current() is set
  let held: Uint8Array[] = [];
  let printed = 0;
  return (bytes) => {
    if (printed > PRINTED_MAX) return;
    printed += bytes.length;
    const end = bytes.lastIndexOf(NEWLINE) + 1;
    if (end > 0 || (bytes.length === 0 && held.length > 0)) {
      print(stream, Buffer.concat([...held, bytes.subarray(0, end)]).toString());
      held = [];
    }
    if (end < bytes.length) held.push(bytes.subarray(end));
    if (printed > PRINTED_MAX)
      print("stderr", `seedbed: more than ${PRINTED_MAX} bytes of output in one boot: the rest is discarded.\n`);
  };
}
