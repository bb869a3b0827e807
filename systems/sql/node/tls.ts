/**
 * The port of a SQL server that has a certificate. It answers the SSLRequest and completes the TLS handshake, and only
 * then passes a connection on (https://www.postgresql.org/docs/15/protocol-flow.html, "SSL Session Encryption").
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

/** `listen` replaces that of the host. */
export type TlsPort = { readonly listen: Net["listen"]; close(): void };

/** The length and the code of a request. */
const REQUEST_BYTES = 8;
const WAIT_MS_MAX = SQL_LIMITS.authenticationUs / 1_000;

/** Connections are closed until `listen` is called. Rejects with StartError. */
export async function bindTls(address: Address, tls: Tls, sessionsMax: number): Promise<TlsPort> {
  const ip = await ipOf("sql", address.host);
  const { socket: server, port, failure } = bindTcp(ip, address.port);
  if (port === null) throw portError("TCP", ip, address.port, await failure);
  server.maxConnections = sessionsMax + HANDSHAKES_MAX;
  // The process reports it as a crash of the server.
  const life = new Life(({ error }) => void Promise.reject(error));
  let accept: Parameters<Net["listen"]>[1] | null = null;
  const pass = (socket: Socket): void => {
    const { remoteAddress: host, remotePort = 0 } = socket.on("error", () => {});
    if (accept === null || host === undefined) {
      socket.destroy();
      return;
    }
    socket.allowHalfOpen = true;
    // A TLS socket cannot send a reset.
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

/** Clients send a cancel request without TLS, so that one is passed on as it is. It starts no session. */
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
    // A client that ends its side during the handshake is closed at once.
    if (code === SSL_REQUEST) socket.allowHalfOpen = false;
    else socket.off("end", drop);
    if (code === SSL_REQUEST || code === CANCEL) clearTimeout(timer);
    // Bytes that were sent after the request go to TLS, so they cannot pass for a part of the session.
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
