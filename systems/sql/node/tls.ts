/**
 * The listening port of a SQL server that uses TLS. It replies to the SSLRequest and completes the TLS handshake before
 * it hands a connection to the server (https://www.postgresql.org/docs/15/protocol-flow.html, "SSL Session
 * Encryption").
 */
import type { Socket } from "node:net";
import { createServer } from "node:tls";
import { bindTcp, portError } from "../../../runtime/real/bind.ts";
import { RealConnection } from "../../../runtime/real/connections.ts";
import { Life } from "../../../runtime/real/life.ts";
import { ipOf } from "../../../runtime/real/options.ts";
import type { Address, Net } from "../../../sim/host.ts";
import type { Tls } from "../../kit/node/tls.ts";
import { SqlError } from "../errors.ts";
import { SQL_LIMITS } from "../limits.ts";
import { CANCEL, GSS_REQUEST, SSL_REQUEST } from "../wire/handshake.ts";
import { Output } from "../wire/output.ts";
import { HANDSHAKES_MAX } from "../wire/server.ts";

/** A bound TLS port. Its `listen` is used in place of the host's `net.listen`. */
export type TlsPort = { readonly listen: Net["listen"]; close(): void };

/** Size of an SSLRequest, and of the header of any other first message: a 4-byte length and a 4-byte request code. */
const REQUEST_BYTES = 8;
const WAIT_MS_MAX = SQL_LIMITS.authenticationUs / 1_000;

/**
 * Binds the TLS port for SQL clients. Connections are closed after their handshake until `listen` is called on the
 * result. Rejects with StartError if the port cannot be bound.
 */
export async function bindTls(address: Address, tls: Tls, sessionsMax: number): Promise<TlsPort> {
  const ip = await ipOf("sql", address.host);
  const { socket: server, port, failure } = bindTcp(ip, address.port);
  if (port === null) throw portError("TCP", ip, address.port, await failure);
  server.maxConnections = sessionsMax + HANDSHAKES_MAX;
  // An error in a connection's callback becomes an unhandled rejection, which the process reports as a crash of the
  // server.
  const life = new Life(({ error }) => void Promise.reject(error));
  let accept: Parameters<Net["listen"]>[1] | null = null;
  const pass = (socket: Socket): void => {
    const { remoteAddress: host, remotePort = 0 } = socket.on("error", () => {});
    if (accept === null || host === undefined) {
      socket.destroy();
      return;
    }
    socket.allowHalfOpen = true;
    // A TLS socket cannot send a TCP reset, so a reset only destroys the socket.
    socket.resetAndDestroy = () => socket.destroy();
    const connection = new RealConnection(life, socket, address, { host, port: remotePort });
    life.call(() => connection.attach(accept!(connection)));
  };
  const { cert, key, ca, isClientCertRequired: requestCert } = tls;
  const secure = createServer({ cert, key, ca: ca ?? undefined, requestCert, handshakeTimeout: WAIT_MS_MAX }, pass);
  secure.on("tlsClientError", (_error, socket) => socket.destroy());
  server.on("connection", (socket) => negotiate(socket, () => secure.emit("connection", socket), pass));
  const close = (): void => {
    accept = null;
    server.close();
  };
  const listen: Net["listen"] = (_port, given) => {
    accept = given;
    return { address, close };
  };
  return { listen, close };
}

/**
 * Handles a new connection's first request. An SSLRequest starts TLS with `encrypt`. A cancel request is handed to
 * `pass` unencrypted, because clients send it without TLS and it starts no session. GSS encryption is declined, and
 * anything else is rejected.
 */
function negotiate(socket: Socket, encrypt: () => void, pass: (socket: Socket) => void): void {
  const drop = (): void => void socket.destroy();
  const timer = setTimeout(drop, WAIT_MS_MAX);
  let hasDeclined = false;
  const read = (): void => {
    const request: Buffer | null = socket.read(REQUEST_BYTES);
    if (request === null) return;
    const code = request.length === REQUEST_BYTES ? request.readUInt32BE(4) : 0;
    if (code === GSS_REQUEST && !hasDeclined) {
      hasDeclined = true;
      socket.write("N");
      read();
      return;
    }
    socket.off("readable", read);
    // If a client half-closes its connection during the TLS handshake, close the socket at once.
    if (code === SSL_REQUEST) socket.allowHalfOpen = false;
    else socket.off("end", drop);
    if (code === SSL_REQUEST || code === CANCEL) clearTimeout(timer);
    // Any bytes that follow the SSLRequest go to the TLS layer, so injected plaintext cannot become part of the
    // session.
    if (code === SSL_REQUEST) socket.write("S", (error) => (error || socket.destroyed ? drop() : encrypt()));
    else if (code === CANCEL) {
      socket.unshift(request);
      pass(socket);
    } else socket.end(refusal()).on("data", () => {});
  };
  socket.on("error", drop).on("end", drop).on("readable", read);
  socket.once("close", () => clearTimeout(timer));
}

function refusal(): Uint8Array {
  const output = new Output();
  output.report("FATAL", new SqlError("28000", "this server accepts only connections with TLS"), "");
  return output.take();
}
