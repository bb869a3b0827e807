/**
 * Adapts a real socket to the simulator's `Connection` interface, so that the same clients, stores and tap can use it.
 */
import type { Socket } from "node:net";
import type { Handshake } from "../../servers/kit/standalone.ts";
import type { Address, Connection, ConnectionHandlers } from "../../sim/host.ts";

export type Link = Connection & {
  /** The server's id for this session, as `logIn` returned it. Zero until the login has finished. */
  session: number;
  /** Resolves when the socket has closed. */
  readonly closed: Promise<unknown>;
};

export type Wires = Omit<Handshake, "databaseFor" | "once">;

/**
 * Wraps a socket as a `Link`. `logIn` handles the first bytes in both directions, and the connection ends if it
 * rejects.
 */
export function linkOver(
  socket: Socket,
  remote: Address,
  make: (link: Link) => ConnectionHandlers,
  logIn: (wires: Wires) => Promise<number> = async () => 0,
): Link {
  const outgoing = new Inbox();
  const incoming = new Inbox();
  let isClosed = false;
  const close = (): void => {
    isClosed = true;
    socket.destroy();
  };
  const link: Link = {
    local: remote,
    remote,
    session: 0,
    closed: new Promise((resolve) => socket.once("close", resolve)),
    write: (bytes) => outgoing.add(bytes),
    end: () => void socket.end(),
    close,
    reset: close,
    pause: () => void socket.pause(),
    resume: () => void socket.resume(),
    setKeepAlive: (options) => void socket.setKeepAlive(options !== null),
  };
  const handlers = make(link);
  const toClient = (bytes: Buffer): void => void (isClosed || handlers.onData(bytes));
  const toServer = (bytes: Buffer): void => void (socket.writable && socket.write(bytes));
  socket.on("data", (bytes: Buffer) => incoming.add(bytes)).on("error", () => {});
  socket.on("end", () => isClosed || handlers.onEnd?.()).on("close", () => isClosed || handlers.onClose?.(null));
  let onRequest = toServer;
  logIn({
    divert: (given) => {
      onRequest = given;
    },
    fromClient: (length) => outgoing.take(length),
    fromServer: (length) => incoming.take(length),
    toClient,
    toServer,
  }).then(
    (session) => {
      link.session = session;
      outgoing.drainTo(onRequest);
      incoming.drainTo(toClient);
    },
    () => socket.destroy(),
  );
  return link;
}

class Inbox {
  #bytes: Buffer = Buffer.alloc(0);
  #onBytes: () => void = () => {};

  add(bytes: Uint8Array): true {
    this.#bytes = Buffer.concat([this.#bytes, bytes]);
    this.#onBytes();
    return true;
  }

  async take(lengthOf: (bytes: Buffer) => number | undefined): Promise<Buffer> {
    while ((lengthOf(this.#bytes) ?? Number.POSITIVE_INFINITY) > this.#bytes.length)
      await new Promise<void>((resolve) => {
        this.#onBytes = resolve;
      });
    return this.#cut(lengthOf(this.#bytes)!);
  }

  drainTo(write: (bytes: Buffer) => void): void {
    this.#onBytes = () => this.#bytes.length > 0 && write(this.#cut(this.#bytes.length));
    this.#onBytes();
  }

  #cut(length: number): Buffer {
    const first = this.#bytes.subarray(0, length);
    this.#bytes = this.#bytes.subarray(length);
    return first;
  }
}
