/** The ports for clients. Each connection goes, after TLS if its URL has it, to the gRPC or the HTTP server. */
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import { portError } from "../../../runtime/real/bind.ts";
import { LOOPBACK } from "../../../runtime/real/names.ts";
import type { MemberUrl } from "../open/urls.ts";
import { mendAuthority } from "./authority.ts";
import type { EtcdConfig } from "./config.ts";

export type Protocols = { readonly grpc: (socket: Socket) => void; readonly http: (socket: Socket) => void };

/** How HTTP/2 begins, and no request of HTTP/1.1. */
const PREFACE = "PRI ";
/** On each URL. */
const CONNECTIONS_MAX = 10_000;

export class Listeners {
  readonly #config: EtcdConfig;
  readonly #servers: Server[] = [];
  /** By "address:port". */
  readonly #sockets: Map<string, Socket> = new Map();
  #open: (protocols: Protocols) => void = () => undefined;
  /** Connections that come early wait for it. */
  readonly #protocols: Promise<Protocols> = new Promise((resolve) => {
    this.#open = resolve;
  });

  constructor(config: EtcdConfig) {
    this.#config = config;
  }

  /** Rejects with StartError. */
  async bind(): Promise<void> {
    for (const url of this.#config.clientUrls) await this.#bind(url, true);
    for (const url of this.#config.metricsUrls) await this.#bind(url, false);
  }

  open(protocols: Protocols): void {
    this.#open(protocols);
  }

  /** Connections stay. */
  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }

  /** False if it is gone already. */
  disconnect(peer: string): boolean {
    this.#sockets.get(peer)?.destroy();
    return this.#sockets.delete(peer);
  }

  async #bind({ host, port, isSecure }: MemberUrl, hasGrpc: boolean): Promise<void> {
    const server = isSecure ? this.#tlsServer(hasGrpc) : this.#plainServer(hasGrpc);
    const address = host === "localhost" ? LOOPBACK : host;
    server.maxConnections = CONNECTIONS_MAX;
    // The listener stays: an error of one `accept`, such as EMFILE, must not end the process.
    await new Promise<void>((resolve, reject) => {
      server.on("error", (error) => reject(portError("TCP", address, port, error))).listen(port, address, resolve);
    });
    this.#servers.push(server);
  }

  #plainServer(hasGrpc: boolean): Server {
    return createServer({ noDelay: true }, (socket) => {
      const route = this.#track(socket);
      const look = (): void => {
        const head: Buffer | null = socket.read(PREFACE.length);
        if (head === null) return;
        socket.off("readable", look);
        if (head.length < PREFACE.length) socket.destroy();
        else socket.unshift(head);
        route(hasGrpc && head.toString("latin1") === PREFACE);
      };
      socket.on("readable", look);
    });
  }

  #tlsServer(hasGrpc: boolean): Server {
    const { cert, key, ca } = this.#config.tls!; // configOf demands it for https
    const clients = ca === null ? {} : { ca, requestCert: true, rejectUnauthorized: true };
    // A client that offers both wants a page: gRPC clients offer only h2.
    const ALPNProtocols = hasGrpc ? ["http/1.1", "h2"] : ["http/1.1"];
    const options = { cert, key, ...clients, ALPNProtocols, handshakeTimeout: this.#config.stallMsMax, noDelay: true };
    const server = createTlsServer(options, (socket: TLSSocket) => this.#track(socket)(socket.alpnProtocol === "h2"));
    return server.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  /** Returns the function that hands the socket over. Only gRPC may keep it for longer than a stall. */
  #track(socket: Socket): (isGrpc: boolean) => void {
    const peer = `${socket.remoteAddress}:${socket.remotePort}`;
    const timer = setTimeout(() => socket.destroy(), this.#config.stallMsMax);
    this.#sockets.set(peer, socket);
    socket.on("error", () => socket.destroy());
    socket.on("close", () => {
      clearTimeout(timer);
      if (this.#sockets.get(peer) === socket) this.#sockets.delete(peer);
    });
    return async (isGrpc) => {
      const { grpc, http } = await this.#protocols;
      if (socket.destroyed) return;
      if (!isGrpc) return http(socket);
      mendAuthority(socket, () => {
        clearTimeout(timer);
        grpc(socket);
      });
    };
  }
}
