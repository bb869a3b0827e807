/**
 * Input and output with another process inside one event, so that virtual time stands still meanwhile. Node has no
 * synchronous sockets: these read and write a non-blocking descriptor, and sleep in between.
 */
import * as fs from "node:fs";
import { internals } from "../../runtime/guests/internals.ts";

/** A real server cannot serve the run. The run is unknown. */
export class ServerError extends Error {
  /** What the user can do about it. */
  readonly remedy: string;

  constructor(message: string, remedy: string) {
    super(message);
    this.remedy = remedy;
  }
}

const NAP_MS = { min: 0.02, max: 2 };
const sleeper = new Int32Array(new SharedArrayBuffer(4));
const chunk = Buffer.alloc(1 << 16);

/** Calls `attempt` with the real time that has passed, until it returns a result. */
export function poll<T>(attempt: (elapsedMs: number) => T | undefined): T {
  const startMs = performance.now();
  for (let elapsedMs = 0; ; elapsedMs = performance.now() - startMs) {
    const result = attempt(elapsedMs);
    if (result !== undefined) return result;
    Atomics.wait(sleeper, 0, 0, Math.min(NAP_MS.max, Math.max(NAP_MS.min, elapsedMs / 8)));
  }
}

export class Channel {
  /** The other side has closed it. */
  isEnded = false;
  readonly #handle: { readonly fd: number; close(): void };
  #unsent: Uint8Array = new Uint8Array();

  constructor(handle: { readonly fd: number; close(): void }) {
    this.#handle = handle;
  }

  /** Connects to a Unix socket. A failure shows as the end of the channel. */
  static connect(socket: string): Channel {
    const { Pipe, PipeConnectWrap, constants } = internals().internalBinding("pipe_wrap");
    const pipe = new Pipe(constants.SOCKET);
    pipe.connect(Object.assign(new PipeConnectWrap(), { oncomplete: () => {} }), socket);
    pipe.unref();
    return new Channel(pipe);
  }

  /** What does not fit into the socket's buffer is sent by later calls of `read`. */
  write(bytes: Uint8Array): void {
    this.#unsent = this.#unsent.length === 0 ? bytes : Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  /** Null if nothing has arrived. */
  read(): Buffer | null {
    this.#flush();
    const count = unlessBlocked(() => fs.readSync(this.#handle.fd, chunk, 0, chunk.length, null));
    if (count === 0) this.isEnded = true;
    return count === null || count === 0 ? null : Buffer.from(chunk.subarray(0, count));
  }

  close(): void {
    this.#handle.close();
  }

  #flush(): void {
    while (this.#unsent.length > 0) {
      const count = unlessBlocked(() => fs.writeSync(this.#handle.fd, this.#unsent));
      if (count === null) return;
      this.#unsent = this.#unsent.subarray(count === 0 ? this.#unsent.length : count);
    }
  }
}

/** Null if the call would block; 0 if the other side is gone. */
function unlessBlocked(call: () => number): number | null {
  const limit = Error.stackTraceLimit;
  // The stack would cost more than the system call.
  Error.stackTraceLimit = 0;
  try {
    return call();
  } catch (error) {
    return ["EAGAIN", "EINTR"].includes((error as NodeJS.ErrnoException).code ?? "") ? null : 0;
  } finally {
    Error.stackTraceLimit = limit;
  }
}
