/**
 * Synchronous I/O with another process. It completes within one event of the simulation, so no virtual time passes.
 * Node has no synchronous sockets, so this code polls a non-blocking descriptor and sleeps between attempts.
 */
import * as fs from "node:fs";
import { internals } from "../../runtime/guests/internals.ts";

/** Thrown when a server cannot serve the run. The run's verdict is then unknown. */
export class ServerError extends Error {
  /** Advice that tells the user how to avoid the error. */
  readonly remedy: string;

  constructor(message: string, remedy: string) {
    super(message);
    this.remedy = remedy;
  }
}

const POLL_SLEEP_MS = { min: 0.02, max: 2 };
const sleeper = new Int32Array(new SharedArrayBuffer(4));
const chunk = Buffer.alloc(1 << 16);

/**
 * Blocks until `attempt` returns something other than undefined, and returns that. `attempt` receives the elapsed real
 * time. The sleeps between attempts grow with that time, up to `sleepMsMax`.
 */
export function poll<T>(attempt: (elapsedMs: number) => T | undefined, sleepMsMax: number = POLL_SLEEP_MS.max): T {
  const startMs = performance.now();
  for (let elapsedMs = 0; ; elapsedMs = performance.now() - startMs) {
    const result = attempt(elapsedMs);
    if (result !== undefined) return result;
    Atomics.wait(sleeper, 0, 0, Math.min(sleepMsMax, Math.max(POLL_SLEEP_MS.min, elapsedMs / 8)));
  }
}

export class Channel {
  /** True once the peer has closed the channel. */
  isEnded = false;
  readonly #handle: { readonly fd: number; close(): void };
  #unsent: Uint8Array = new Uint8Array();

  constructor(handle: { readonly fd: number; close(): void }) {
    this.#handle = handle;
  }

  /** Connects to a Unix socket. A failure to connect does not throw: a later `read` sets `isEnded`. */
  static connect(socket: string): Channel {
    const { Pipe, PipeConnectWrap, constants } = internals().internalBinding("pipe_wrap");
    const pipe = new Pipe(constants.SOCKET);
    pipe.connect(Object.assign(new PipeConnectWrap(), { oncomplete: () => {} }), socket);
    pipe.unref();
    return new Channel(pipe);
  }

  /** Sends bytes without blocking. Bytes that do not fit into the socket's buffer are sent by later calls of `read`. */
  write(bytes: Uint8Array): void {
    this.#unsent = this.#unsent.length === 0 ? bytes : Buffer.concat([this.#unsent, bytes]);
    this.#flush();
  }

  /** Returns the bytes that have arrived, or null if there are none. It does not block. */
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

/** Runs a read or write system call and returns its byte count: null if it would block, or 0 if the peer is gone. */
function unlessBlocked(call: () => number): number | null {
  const limit = Error.stackTraceLimit;
  // Capturing a stack trace for EAGAIN would cost more than the system call itself.
  Error.stackTraceLimit = 0;
  try {
    return call();
  } catch (error) {
    return ["EAGAIN", "EINTR"].includes((error as NodeJS.ErrnoException).code ?? "") ? null : 0;
  } finally {
    Error.stackTraceLimit = limit;
  }
}
