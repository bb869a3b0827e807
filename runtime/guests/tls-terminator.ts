/**
 * Adds simulated TLS to a server's plain port, like a TLS-terminating proxy. The server needs no key, and sees only the
 * data after the handshake. Connections that do not request TLS pass through unchanged.
 */
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { ANY_NAME, decode, encode } from "./bindings/tls-handshake.ts";

/**
 * The protocol behind the TLS terminator. Postgres and MySQL clients may request TLS with a message of their own
 * protocol.
 */
export type Terminated = "postgres" | "mysql" | "grpc" | "any";

const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47]);
/** The packet header of MySQL's SSLRequest, to which the server sends no reply. */
const MYSQL_REQUEST = Buffer.from([32, 0, 0, 1]);
/** The ALPN name that the server selects in the handshake for each protocol, or null if it selects none. */
const ALPN = { postgres: "postgresql", mysql: null, grpc: "h2", any: null };

/** Returns a view of the host that terminates TLS on every port it listens on, or only on `onlyPort`. */
export function withTls(host: Host, protocol: Terminated, onlyPort?: number): Host {
  const listen: Host["net"]["listen"] = (port, accept, options) =>
    port === (onlyPort ?? port)
      ? host.net.listen(port, (connection) => terminate(connection, accept(connection), protocol), options)
      : host.net.listen(port, accept, options);
  return Object.create(host, { net: { value: { ...host.net, listen } } }) as Host;
}

/**
 * Wraps a server's connection handlers, so that a TLS handshake in the next incoming bytes is completed and hidden from
 * them.
 */
export function terminate(
  connection: Connection,
  server: ConnectionHandlers,
  protocol: Terminated,
): ConnectionHandlers {
  let expected: "client-hello" | "finished" | "data" = "client-hello";
  let input: Buffer = Buffer.alloc(0);
  /** Consumes one handshake message from the buffered input. Returns false if more bytes are needed. */
  const step = (): boolean => {
    const start = input.subarray(0, SSL_REQUEST.length);
    if (protocol === "postgres" && expected === "client-hello" && start.equals(SSL_REQUEST.subarray(0, start.length))) {
      if (start.length < SSL_REQUEST.length) return false;
      input = input.subarray(start.length);
      connection.write(Buffer.from("S"));
      return true;
    }
    if (
      protocol === "mysql" &&
      expected === "client-hello" &&
      MYSQL_REQUEST.every((byte, i) => (input[i] ?? byte) === byte)
    ) {
      const length = MYSQL_REQUEST.length + MYSQL_REQUEST[0]!;
      if (input.length < length) return false;
      input = input.subarray(length);
      return true;
    }
    const decoded = decode(input);
    if (decoded === "incomplete") return false;
    // Pass anything other than the expected TLS message to the server as plain data, to accept or reject as it normally
    // would.
    if (decoded === "not-tls" || decoded.message.type !== expected) expected = "data";
    else {
      const { message, rest } = decoded;
      input = rest;
      expected = message.type === "client-hello" ? "finished" : "data";
      if (message.type !== "client-hello") return true;
      const chosen = message.protocols.find((offered) => offered === ALPN[protocol]) ?? false;
      connection.write(
        encode({ type: "server-hello", certificate: ANY_NAME, protocol: chosen, wantsCertificate: false }),
      );
    }
    return true;
  };
  return {
    ...server,
    onData: (bytes) => {
      if (expected === "data") return server.onData(bytes);
      input = Buffer.concat([input, bytes]);
      while ((expected as string) !== "data") if (!step()) return;
      return input.length > 0 ? server.onData(input) : undefined;
    },
  };
}
