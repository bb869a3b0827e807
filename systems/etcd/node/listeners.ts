/**
 * The listeners for clients. Each connection is handed to the gRPC or the HTTP server, after the TLS handshake if its
 * URL is https.
 */
import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket } from "node:tls";
import { portError } from "../../../runtime/real/bind.ts";
import { LOOPBACK } from "../../../runtime/real/names.ts";
import type { MemberUrl } from "../open/urls.ts";
import { fixAuthority } from "./authority.ts";
import type { EtcdConfig } from "./config.ts";

export type Protocols = { readonly grpc: (socket: Socket) => void; readonly http: (socket: Socket) => void };

/** The first bytes of an HTTP/2 connection. No HTTP/1.1 request begins with them. */
const PREFACE = "PRI ";
/** Maximum number of connections on each listening URL. */
const CONNECTIONS_MAX = 10_000;

export class Listeners {
  readonly #config: EtcdConfig;
  readonly #servers: Server[] = [];
  /** The open client sockets, by the peer's "address:port". */
  readonly #sockets: Map<string, Socket> = new Map();
  #open: (protocols: Protocols) => void = () => undefined;
  /** Resolves with the protocol servers once `open` is called. Connections that arrive earlier wait for it. */
  readonly #protocols: Promise<Protocols> = new Promise((resolve) => {
    this.#open = resolve;
  });

  constructor(config: EtcdConfig) {
    this.#config = config;
  }

  /** Listens on all client and metrics URLs. Rejects with StartError if a port cannot be bound. */
  async bind(): Promise<void> {
    for (const url of this.#config.clientUrls) await this.#bind(url, true);
    for (const url of this.#config.metricsUrls) await this.#bind(url, false);
  }

  open(protocols: Protocols): void {
    this.#open(protocols);
  }

  /** Stops accepting connections. Existing connections stay open. */
  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
  }

  /** Closes the connection from `peer` ("address:port"). Returns false if it was already closed. */
  disconnect(peer: string): boolean {
    this.#sockets.get(peer)?.destroy();
    return this.#sockets.delete(peer);
  }

  async #bind({ host, port, isSecure }: MemberUrl, hasGrpc: boolean): Promise<void> {
    const server = isSecure ? this.#tlsServer(hasGrpc) : this.#plainServer(hasGrpc);
    const address = host === "localhost" ? LOOPBACK : host;
    server.maxConnections = CONNECTIONS_MAX;
    // The error listener stays registered, so that a failed `accept`, such as EMFILE, does not end the process.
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
    const { cert, key, ca } = this.#config.tls!; // configOf requires TLS options for an https URL
    const clients = ca === null ? {} : { ca, requestCert: true, rejectUnauthorized: true };
    // Prefer HTTP/1.1: a client that offers both protocols wants an HTTP page, because gRPC clients offer only h2.
    const ALPNProtocols = hasGrpc ? ["http/1.1", "h2"] : ["http/1.1"];
    const options = { cert, key, ...clients, ALPNProtocols, handshakeTimeout: this.#config.stallMsMax, noDelay: true };
    const server = createTlsServer(options, (socket: TLSSocket) => this.#track(socket)(socket.alpnProtocol === "h2"));
    return server.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  /**
   * Registers a new socket, and returns a function that hands it to the gRPC or the HTTP server. The socket is
   * destroyed after `stallMsMax` unless gRPC has taken it.
   */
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
      fixAuthority(socket, () => {
        clearTimeout(timer);
        grpc(socket);
      });
    };
  }
}
