/** A Connection over one of Node's sockets. */
import { readSync } from "node:fs";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { isBorrowing } from "../../sim/borrowing.ts";
import { type Address, type Connection, type ConnectionHandlers, NetError, type NetErrorCode } from "../../sim/host.ts";
import { codeOf, messageOf } from "./errors.ts";
import type { Life } from "./life.ts";
import { descriptorOf, isShared, writeAtOnce } from "./shared-buffer.ts";

const CODES: readonly NetErrorCode[] = ["ECONNREFUSED", "ECONNRESET", "ETIMEDOUT", "EPIPE", "ECONNABORTED"];
/** `write` returns false (backpressure) once this many bytes are queued. */
const HIGH_WATER_BYTES = 1 << 20;
/** A write of at least this size goes straight to the kernel. Smaller ones are copied, and batched into one call. */
const LARGE_BYTES = 1 << 14;
/** How long a closed connection may take to send what is queued. */
const LINGER_MS = 30_000;

export function toNetError(error: unknown, otherwise: NetErrorCode): NetError {
  if (error instanceof NetError) return error;
  return new NetError(CODES.find((known) => known === codeOf(error)) ?? otherwise, messageOf(error));
}

/** Returns a plain Uint8Array view of a Buffer. Programs must not get a Buffer, because its `slice` does not copy. */
export function plainBytes(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}

export class RealConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly #life: Life;
  readonly #socket: Socket;
  #error: NetError | null = null;
  #isClosed = false;
  #isPaused = false;
  #wantsDrain = false;
  /**
   * Which events have written to this socket in the current iteration of the event loop: no event, only one, or
   * several. `#cork` uses this to decide when to flush.
   */
  #batch: "none" | "first" | "later" = "none";
  /** Handler calls that are deferred until the connection resumes. Incoming data is buffered by Node itself. */
  readonly #held: (() => void)[] = [];

  constructor(life: Life, socket: Socket, local: Address, remote: Address) {
    this.#life = life;
    this.#socket = socket;
    this.local = local;
    this.remote = remote;
  }

  attach(handlers: ConnectionHandlers): void {
    const socket = this.#socket;
    const onData = (bytes: Buffer): void | Promise<void> => {
      if (this.#error?.code === "ECONNABORTED") return;
      const mustCopy = isShared(bytes) && !isBorrowing(handlers.onData);
      return handlers.onData(mustCopy ? new Uint8Array(bytes) : plainBytes(bytes));
    };
    socket.on("data", (bytes: Buffer) => {
      if (this.#isClosed) this.reset();
      else this.#life.call(onData, bytes);
    });
    socket.on("drain", () => {
      if (!this.#wantsDrain) return;
      this.#wantsDrain = false;
      // Report a drain even while paused, because a relay pauses each side until the other side drains.
      if (!this.#isClosed) this.#life.call(() => handlers.onDrain?.());
    });
    socket.on("end", () => {
      const reset = hiddenReset(socket);
      if (reset !== null) socket.destroy(reset);
      else this.#tell(() => (this.#error === null ? handlers.onEnd?.() : undefined));
    });
    socket.on("error", (cause) => {
      this.#error ??= toNetError(cause, "ECONNRESET");
      // Deliver the data that Node buffered during a pause, which it would discard. Since Node 26, each `read` returns
      // only one chunk.
      const unread: Buffer[] = [];
      for (let bytes = socket.read(); bytes !== null; bytes = socket.read()) unread.push(bytes);
      if (unread.length > 0) this.#tell(() => onData(Buffer.concat(unread)));
    });
    socket.on("close", () => this.#tell(() => handlers.onClose?.(this.#error)));
  }

  write(bytes: Uint8Array): boolean {
    const socket = this.#socket;
    if (!socket.writable || !this.#life.isAlive) return false;
    const rest = bytes.length >= LARGE_BYTES || isShared(bytes) ? writeAtOnce(socket, bytes) : bytes;
    if (rest.length > 0) {
      if (socket.writableCorked === 0) this.#cork();
      // Copy the bytes, because the caller may reuse its array.
      socket.write(Buffer.from(rest));
    }
    if (socket.writableLength < HIGH_WATER_BYTES) return true;
    this.#wantsDrain = true;
    return false;
  }

  /**
   * Corks the socket, so that writes share a system call. The first event that writes in an iteration of the event loop
   * is flushed at its end. All later events are flushed together when the iteration ends, which helps a busy server.
   */
  #cork(): void {
    const socket = this.#socket;
    socket.cork();
    if (this.#batch !== "none") {
      this.#batch = "later";
      return;
    }
    this.#batch = "first";
    process.nextTick(uncork, socket);
    setImmediate(() => {
      this.#batch = "none";
      socket.uncork();
    });
  }

  end(): void {
    if (this.#life.isAlive) this.#socket.end();
  }

  reset(): void {
    this.#error = new NetError("ECONNABORTED", "reset by this side");
    if (this.#socket.destroyed) return;
    // Send the data that earlier events wrote, before the reset.
    if (this.#batch === "later") this.#socket.uncork();
    resetSocket(this.#socket);
  }

  pause(): void {
    this.#isPaused = true;
    // Call Duplex's `pause` instead of the socket's own, so that the socket keeps reading from the kernel until the
    // stream's buffer is full. `close` and the handling of a connection reset rely on that continued reading.
    Duplex.prototype.pause.call(this.#socket);
  }

  resume(): void {
    this.#isPaused = false;
    this.#socket.resume();
    if (this.#held.length === 0) return;
    setImmediate(() => {
      while (!this.#isPaused && this.#held.length > 0) this.#held.shift()!();
    });
  }

  /** Sets TCP keep-alive. Node can set only the idle time, after which it sends ten probes, one each second. */
  setKeepAlive(options: Parameters<Connection["setKeepAlive"]>[0]): void {
    this.#socket.setKeepAlive(options !== null, Math.ceil((options?.idleUs ?? 0) / 1_000_000) * 1_000);
  }

  close(): void {
    const socket = this.#socket;
    this.#isClosed = true;
    if (socket.destroyed) return;
    socket.setTimeout(LINGER_MS, () => socket.destroy());
    if (socket.readableLength > 0) abandon(socket);
    else socket.destroySoon();
  }

  #tell(event: () => void | Promise<void>): void {
    const run = (): void => {
      if (!this.#isClosed) this.#life.call(event);
    };
    if (this.#isPaused || this.#held.length > 0) this.#held.push(run);
    else run();
  }
}

/**
 * Flushes what it can to the kernel, and closes a socket at once. If Node has buffered unread data, it sends a reset,
 * as the kernel would if it could see that data.
 */
export function abandon(socket: Socket): void {
  socket.uncork();
  if (socket.readableLength > 0 && !socket.destroyed) resetSocket(socket);
  else socket.destroy();
}

/**
 * Returns the error if the end of a stream was really a reset, and null otherwise. libuv reports a reset that arrives
 * together with data as an orderly end, which one more read detects.
 */
function hiddenReset(socket: Socket): NetError | null {
  const fd = descriptorOf(socket);
  try {
    if (fd >= 0) readSync(fd, new Uint8Array(1));
    return null;
  } catch (error) {
    return codeOf(error) === "ECONNRESET" ? toNetError(error, "ECONNRESET") : null;
  }
}

function resetSocket(socket: Socket): void {
  // libuv refuses a reset while a shutdown is pending, and Node then never closes the socket.
  if (socket.writableEnded && socket.writableLength === 0) socket.destroy();
  else socket.resetAndDestroy();
}

function uncork(socket: Socket): void {
  socket.uncork();
}
