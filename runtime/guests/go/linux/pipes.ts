/** Byte streams within one host: pipes, the standard streams, and the two directions of a Unix socket. */
import { COMPLETIONS_MAX, COMPLETIONS_US } from "../scheduler.ts";
import { takeInto } from "../streams.ts";
import { ERRNO, FILE_TYPE, OPEN } from "./abi.ts";
import type { Span } from "./memory.ts";
import { Readiness, type Resource, type Task } from "./task.ts";

export type StandardInput = { write(data: string | Uint8Array): void; end(): void };

export const PIPE_BYTES = 65_536;
/** A write up to this size is never split (PIPE_BUF). */
const ATOMIC_BYTES = 4096;

export class Pipe {
  /** Notified after each change to the pipe, to wake the calls that are blocked at either end. */
  readonly watchers: Readiness[] = [];
  readonly #task: Task;
  readonly #chunks: Uint8Array[] = [];
  #room: number;
  hasReader = true;
  hasWriter = true;

  constructor(task: Task, capacityBytes: number = PIPE_BYTES) {
    this.#task = task;
    this.#room = capacityBytes;
  }

  readonly canRead = (): boolean => this.#chunks.length > 0 || !this.hasWriter || !this.hasReader;
  readonly canWrite = (): boolean => this.#room >= ATOMIC_BYTES || !this.hasWriter || !this.hasReader;

  read(into: readonly Span[], isPeeking = false): number {
    if (!this.canRead()) return ERRNO.EAGAIN;
    let count = 0;
    const chunks = isPeeking ? [...this.#chunks] : this.#chunks;
    for (const [address, length] of into) count += takeInto(this.#task.memory.bytes(address, length), chunks);
    if (isPeeking) return count;
    this.#room += count;
    this.#changed();
    return count;
  }

  write(bytes: Uint8Array): number {
    if (!this.hasReader || !this.hasWriter) return ERRNO.EPIPE;
    if (this.#room < Math.min(bytes.length, ATOMIC_BYTES)) return ERRNO.EAGAIN;
    const part = bytes.length > this.#room ? bytes.subarray(0, this.#room) : bytes;
    if (part.length > 0) this.#chunks.push(part);
    this.#room -= part.length;
    this.#changed();
    return part.length;
  }

  close(end: "hasReader" | "hasWriter"): number {
    this[end] = false;
    this.#changed();
    return 0;
  }

  /** Returns the pipe's read end and write end. */
  ends(): [Resource, Resource] {
    const shared = { type: FILE_TYPE.pipe, readiness: new Readiness(this.canRead, this.canWrite) };
    this.watchers.push(shared.readiness);
    return [
      { ...shared, read: (into) => this.read(into), write: () => ERRNO.EBADF, close: () => this.close("hasReader") },
      { ...shared, read: () => ERRNO.EBADF, write: (bytes) => this.write(bytes), close: () => this.close("hasWriter") },
    ];
  }

  #changed(): void {
    for (const readiness of this.watchers) readiness.changed();
  }
}

/** Creates a device file that connects a Go program to Seedbed. It has unlimited capacity, no latency and no faults. */
export function makeDevice(
  task: Task,
  onWrite: (bytes: Uint8Array) => void,
): { readonly resource: Resource; send(text: string): void } {
  const input = new Pipe(task, Infinity);
  const write = (bytes: Uint8Array): number => {
    onWrite(bytes);
    return bytes.length;
  };
  return { resource: { ...input.ends()[0], write }, send: (text) => void input.write(Buffer.from(text)) };
}

/**
 * Opens stdin, stdout and stderr as descriptors 0, 1 and 2. They have unlimited capacity, and normally take no virtual
 * time.
 */
export function openStandardStreams(
  task: Task,
  hooks: { readonly isStdinOpen: boolean; write(descriptor: number, bytes: Uint8Array): void },
): StandardInput {
  const input = new Pipe(task, Infinity);
  input.hasWriter = hooks.isStdinOpen;
  task.open(input.ends()[0], 0);
  let writes = 0;
  let lastUs = -1;
  for (const descriptor of [1, 2]) {
    const write = (bytes: Uint8Array): number => {
      hooks.write(descriptor, bytes);
      task.spinning?.notePrint();
      const nowUs = task.host.clock.monotonicUs();
      writes = nowUs === lastUs ? writes + 1 : 1;
      lastUs = nowUs;
      // Delay the write after many writes at the same instant, so that a loop that only prints cannot stop the clock.
      return writes < COMPLETIONS_MAX ? bytes.length : task.delay(COMPLETIONS_US, bytes.length);
    };
    task.open({ type: FILE_TYPE.pipe, read: () => ERRNO.EBADF, write, close: () => 0 }, OPEN.writeOnly);
  }
  return {
    write: (data) => {
      if (!input.hasWriter) throw new Error("The standard input of this Go program is closed.");
      input.write(typeof data === "string" ? Buffer.from(data) : data);
    },
    end: () => void input.close("hasWriter"),
  };
}
