/** The Net interface on real TCP and UDP sockets. The bytes on the wire are the program's own, with nothing added. */
import { assertBytes, checkedConnection, isPort } from "../../sim/arguments.ts";
import type { RemoteInfo, Socket as UdpSocket } from "node:dgram";
import { isIP, type Server, type Socket } from "node:net";
import {
  type Address,
  type Connection,
  type ConnectionHandlers,
  type ConnectOptions,
  DATAGRAM_BYTES_MAX,
  type DatagramOptions,
  type DatagramSocket,
  type Listener,
  type Net,
  NetError,
} from "../../sim/host.ts";
import { type Binding, bindUdp, PORT_MAX, portError } from "./bind.ts";
import { abandon, plainBytes, RealConnection, toNetError } from "./connections.ts";
import { codeOf } from "./errors.ts";
import { REFUSAL } from "./keyed/packets.ts";
import { keyWarnings, detectKeyMismatch, type WarnAbout } from "./keyed/warnings.ts";
import { type Life, never } from "./life.ts";
import type { Names, Place } from "./names.ts";
import { bindSharing, connectSharing } from "./shared-buffer.ts";

type Accept = (connection: Connection) => ConnectionHandlers;

export type NetInit = {
  readonly life: Life;
  readonly name: string;
  /** The IP address to bind, and the offset of this host's ports. */
  readonly own: Place;
  readonly names: Names;
  readonly warn: (message: string) => void;
  /** True if the host has a cluster key, so that keyed/net.ts encrypts the traffic on top of this Net. */
  readonly hasKey?: boolean;
};

export const CONNECT_TIMEOUT_US = 3_000_000;

export class RealNet implements Net {
  readonly warnAbout: WarnAbout;
  readonly #init: NetInit;
  /**
   * Sockets that were bound before the boot, by the port number that the program uses. They stay bound until the boot
   * ends.
   */
  readonly #reservedTcp: Map<number, Binding<Server>> = new Map();
  readonly #reservedUdp: Map<number, Binding<UdpSocket>> = new Map();
  readonly #bound: Set<Server | UdpSocket> = new Set();
  readonly #used: Set<Server | UdpSocket> = new Set();
  readonly #sockets: Set<Socket> = new Set();
  readonly #oversizedTypes: Set<string> = new Set();
  /**
   * Codes of send errors that are not logged (again). ECANCELED is never logged, because closing a socket cancels its
   * sends.
   */
  readonly #sendErrors: Set<unknown> = new Set(["ECANCELED"]);
  readonly #onSent = (error: Error | null): void => {
    if (!error || this.#sendErrors.has(codeOf(error))) return;
    this.#sendErrors.add(codeOf(error));
    this.#init.warn(`A datagram could not be sent: ${error.message}. Further errors of this kind are not logged.`);
  };

  constructor(init: NetInit) {
    this.#init = init;
    this.warnAbout = keyWarnings(init.warn);
  }

  /** Binds a port in advance, before the program opens it. Rejects with StartError. */
  async reserve(protocol: "TCP" | "UDP", port: number, ip: string): Promise<void> {
    const real = port + this.#init.own.portOffset;
    const keep = async <S extends Server | UdpSocket>(binding: Binding<S>): Promise<Binding<S>> => {
      if (binding.port === null) throw portError(protocol, ip, real, await binding.failure);
      this.#bound.add(binding.socket);
      return binding;
    };
    if (protocol === "UDP") {
      this.#reservedUdp.set(port, await keep(bindUdp(ip, real)));
      this.#init.names.datagramPorts.add(port);
      return;
    }
    const binding = await keep(bindSharing(ip, real));
    binding.socket.on("connection", (socket) => {
      if (!this.#used.has(binding.socket)) socket.on("error", () => {}).resetAndDestroy();
    });
    this.#reservedTcp.set(port, binding);
  }

  close(): void {
    for (const socket of this.#sockets) abandon(socket);
    for (const socket of this.#bound) socket.close();
    this.#bound.clear();
  }

  open<M>({ port, codec, onMessage }: DatagramOptions<M>): DatagramSocket<M> {
    const { life, names, name } = this.#init;
    if (!life.isAlive) return { address: { host: name, port }, send: () => {}, close: () => {} };
    const { socket, address, release } = this.#take(port, this.#reservedUdp, bindUdp);
    if (port !== 0) names.datagramPorts.add(port);
    names.lookUpAll();
    const isV6 = socket.address().family === "IPv6";
    const receive = (bytes: Buffer, from: RemoteInfo): void => {
      let message: M;
      try {
        message = codec.decode(plainBytes(bytes));
      } catch {
        const sign = detectKeyMismatch(bytes);
        if (sign !== null) this.warnAbout({ host: from.address, port: from.port }, sign);
        if (sign === "hasKey" && bytes.length >= REFUSAL.length && isPort(from.port))
          socket.send(REFUSAL, from.port, from.address);
        return;
      }
      life.call(onMessage, message, names.nameOf(from.address, from.port, true));
    };
    socket.on("message", receive);
    let isOpen = true;
    return {
      address,
      send: (to, message) => {
        const peer = isOpen && life.isAlive ? names.find(to.host) : undefined;
        const ip = peer === undefined ? null : names.ipOf(peer);
        const real = to.port + (peer?.portOffset ?? 0);
        if (ip === null || !isPort(real)) return;
        // Remember the destination port, so that a reply from it is attributed to this peer.
        if (to.host !== peer?.address && names.datagramPorts.size < 1_024) names.datagramPorts.add(to.port);
        const bytes = codec.encode(message);
        assertBytes(bytes, "The result of codec.encode");
        if (bytes.length > DATAGRAM_BYTES_MAX) this.reportOversized(codec.typeOf(message), bytes.length);
        // Copy the bytes: the datagram may be queued, and the codec may reuse its array.
        else socket.send(Buffer.from(bytes), real, isV6 && isIP(ip) === 4 ? `::ffff:${ip}` : ip, this.#onSent);
      },
      close: () => {
        if (!isOpen) return;
        isOpen = false;
        socket.off("message", receive);
        release();
      },
    };
  }

  listen(port: number, accept: Accept, options?: { readonly backlogMax?: number }): Listener {
    const { life, names, name } = this.#init;
    if (!life.isAlive) return { address: { host: name, port }, close: () => {} };
    const bind = (ip: string, real: number): Binding<Server> => bindSharing(ip, real, options?.backlogMax);
    const { socket: server, address, release } = this.#take(port, this.#reservedTcp, bind);
    const onConnection = (socket: Socket): void => {
      this.#track(socket);
      // A connection that was reset while in the backlog has no remote address.
      if (socket.remoteAddress === undefined) socket.destroy();
      else this.#attach(socket, address, names.nameOf(socket.remoteAddress, socket.remotePort!, false), accept);
    };
    server.on("connection", onConnection);
    let isOpen = true;
    return {
      address,
      close: () => {
        if (!isOpen) return;
        isOpen = false;
        server.off("connection", onConnection);
        release();
      },
    };
  }

  connect(to: Address, handlers: Accept, options?: ConnectOptions): Promise<Connection> {
    const { life, names, name, own } = this.#init;
    if (!life.isAlive) return never();
    const peer = names.find(to.host);
    const port = to.port + (peer?.portOffset ?? 0);
    return new Promise((resolve, reject) => {
      let isWanted = true;
      const fail = (error: unknown): void => {
        if (isWanted && life.isAlive) reject(toNetError(error, "EHOSTUNREACH"));
      };
      if (peer === undefined || !isPort(port)) {
        // Fail in a later iteration of the event loop, so that a program that retries in a loop does not starve it.
        setImmediate(fail, new NetError("EHOSTUNREACH", `${to.host}:${to.port} is not a known address`));
        options?.onStart?.(() => {
          isWanted = false;
        });
        return;
      }
      // Bind the source address explicitly. Linux would send from 127.0.0.1, whichever loopback address this host has.
      const isLocal = own.address.startsWith("127.") && peer.ip?.startsWith("127.") === true;
      const from = isLocal && own.address !== "127.0.0.1" ? own.address : undefined;
      const socket = connectSharing(peer.address, port, from);
      this.#track(socket);
      const timeOut = (): void => void socket.destroy(new NetError("ETIMEDOUT", `${to.host} does not answer`));
      const timer = setTimeout(timeOut, Math.min((options?.timeoutUs ?? CONNECT_TIMEOUT_US) / 1_000, 0x7fff_ffff));
      socket.once("error", fail).once("close", () => clearTimeout(timer));
      socket.once("connect", () => {
        clearTimeout(timer);
        isWanted = false;
        const local = { host: name, port: socket.localPort! - own.portOffset };
        const connection = this.#attach(socket, local, to, handlers);
        if (life.isAlive) resolve(connection);
      });
      options?.onStart?.(() => {
        if (isWanted) socket.destroy();
        isWanted = false;
      });
    });
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {}).once("close", () => this.#sockets.delete(socket));
  }

  #attach(socket: Socket, local: Address, remote: Address, handlers: Accept): Connection {
    const { life, hasKey } = this.#init;
    const real = new RealConnection(life, socket, local, remote);
    const connection = checkedConnection(real);
    life.call(() => real.attach(handlers(connection)));
    if (socket.listenerCount("data") === 0) socket.destroy();
    socket.once("data", (bytes: Buffer) => {
      const sign = detectKeyMismatch(bytes);
      if (sign === "refused" || (sign === "hasKey" && hasKey !== true)) this.warnAbout(remote, sign);
    });
    return connection;
  }

  #take<S extends Server | UdpSocket>(
    port: number,
    reserved: ReadonlyMap<number, Binding<S>>,
    bind: (ip: string, port: number) => Binding<S>,
  ): { readonly socket: S; readonly address: Address; release(): void } {
    const { name, own } = this.#init;
    const wanted = port === 0 ? 0 : port + own.portOffset;
    if (port !== 0 && !isPort(wanted)) throw new RangeError(`port ${wanted} is not an integer from 0 to ${PORT_MAX}`);
    const { socket, port: real } = reserved.get(port) ?? bind(own.address, wanted);
    if (real === null || this.#used.has(socket))
      throw new NetError("EADDRINUSE", `port ${wanted} of ${own.address} is in use or cannot be bound`);
    this.#bound.add(socket);
    this.#used.add(socket);
    const release = (): void => {
      this.#used.delete(socket);
      if (!reserved.has(port) && this.#bound.delete(socket)) socket.close();
    };
    return { socket, address: { host: name, port: real - own.portOffset }, release };
  }

  reportOversized(type: string, bytes: number): void {
    if (this.#oversizedTypes.has(type)) return;
    this.#oversizedTypes.add(type);
    this.#init.warn(
      `Dropped a datagram of type "${type}": it has ${bytes} bytes, and UDP carries ${DATAGRAM_BYTES_MAX}.`,
    );
  }
}
