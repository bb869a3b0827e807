/** A Connection over one of Node's sockets. */
import { readSync } from "node:fs";
import type { Socket } from "node:net";
import { type Address, type Connection, type ConnectionHandlers, NetError, type NetErrorCode } from "../../sim/host.ts";
import { codeOf, messageOf } from "./errors.ts";
import type { Life } from "./life.ts";

const CODES: readonly NetErrorCode[] = ["ECONNREFUSED", "ECONNRESET", "ETIMEDOUT", "EPIPE", "ECONNABORTED"];
/** `write` returns false from this many queued bytes on. */
const HIGH_WATER_BYTES = 1 << 20;
/** How long a closed connection may take to send what is queued. */
const LINGER_MS = 30_000;

export function toNetError(error: unknown, otherwise: NetErrorCode): NetError {
  if (error instanceof NetError) return error;
  return new NetError(CODES.find((known) => known === codeOf(error)) ?? otherwise, messageOf(error));
}

/** A view without Buffer's methods, whose `slice` does not copy. */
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
  /** Events that came during a pause. Node holds back the data itself. */
  readonly #held: (() => void)[] = [];

  constructor(life: Life, socket: Socket, local: Address, remote: Address) {
    this.#life = life;
    this.#socket = socket;
    this.local = local;
    this.remote = remote;
  }

  attach(handlers: ConnectionHandlers): void {
    const socket = this.#socket;
    const onData = (bytes: Buffer): void | Promise<void> =>
      this.#error?.code === "ECONNABORTED" ? undefined : handlers.onData(plainBytes(bytes));
    socket.on("data", (bytes: Buffer) => {
      if (this.#isClosed) this.reset();
      else this.#life.call(onData, bytes);
    });
    socket.on("drain", () => {
      if (!this.#wantsDrain) return;
      this.#wantsDrain = false;
      // Also during a pause: a relay pauses each side until the other one drains.
      if (!this.#isClosed) this.#life.call(() => handlers.onDrain?.());
    });
    socket.on("end", () => {
      const reset = hiddenReset(socket);
      if (reset !== null) socket.destroy(reset);
      else this.#tell(() => (this.#error === null ? handlers.onEnd?.() : undefined));
    });
    socket.on("error", (cause) => {
      this.#error ??= toNetError(cause, "ECONNRESET");
      // Node would discard what it has read during a pause. From Node 26 on, each call returns only one of its buffers.
      const unread: Buffer[] = [];
      for (let bytes = socket.read(); bytes !== null; bytes = socket.read()) unread.push(bytes);
      if (unread.length > 0) this.#tell(() => onData(Buffer.concat(unread)));
    });
    socket.on("close", () => this.#tell(() => handlers.onClose?.(this.#error)));
  }

  write(bytes: Uint8Array): boolean {
    const socket = this.#socket;
    if (!socket.writable || !this.#life.isAlive) return false;
    // The writes of one event share a system call.
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(uncork, socket);
    }
    // A copy: the caller may reuse its array.
    if (bytes.length > 0) socket.write(Buffer.from(bytes));
    if (socket.writableLength < HIGH_WATER_BYTES) return true;
    this.#wantsDrain = true;
    return false;
  }

  end(): void {
    if (this.#life.isAlive) this.#socket.end();
  }

  reset(): void {
    this.#error = new NetError("ECONNABORTED", "reset by this side");
    if (!this.#socket.destroyed) resetSocket(this.#socket);
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#socket.resume();
    if (this.#held.length === 0) return;
    setImmediate(() => {
      while (!this.#isPaused && this.#held.length > 0) this.#held.shift()!();
    });
  }

  /** Node sets only the idle time; it then sends ten probes, one each second. */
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

/** Closes at once, after the system has taken what it can. The system cannot see the unread data that Node holds. */
export function abandon(socket: Socket): void {
  socket.uncork();
  if (socket.readableLength > 0 && !socket.destroyed) resetSocket(socket);
  else socket.destroy();
}

/** libuv reports a reset that arrives together with data as an orderly end. One more read tells them apart. */
function hiddenReset(socket: Socket): NetError | null {
  const fd: number = Object(socket)._handle?.fd ?? -1;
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
