/**
 * Offers simulated TLS on the plain port of a server, as a proxy in front of it would. The server needs no key, and sees
 * only the data after the handshake. A client that does not ask for TLS passes through.
 */
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { ANY_NAME, decode, encode } from "./bindings/tls-handshake.ts";

/** With Postgres and MySQL, a client may also ask for TLS by a message of that protocol. */
export type Terminated = "postgres" | "mysql" | "grpc" | "any";

const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 4, 210, 22, 47]);
/** The header of MySQL's request for TLS, which has no reply. */
const MYSQL_REQUEST = Buffer.from([32, 0, 0, 1]);
/** The application protocol that a client must be offered in the handshake. */
const ALPN = { postgres: "postgresql", mysql: null, grpc: "h2", any: null };

/** The same host, with TLS on every port that it listens on, or only on `onlyPort`. */
export function withTls(host: Host, protocol: Terminated, onlyPort?: number): Host {
  const listen: Host["net"]["listen"] = (port, accept, options) =>
    port === (onlyPort ?? port)
      ? host.net.listen(port, (connection) => terminate(connection, accept(connection), protocol), options)
      : host.net.listen(port, accept, options);
  return Object.create(host, { net: { value: { ...host.net, listen } } }) as Host;
}

/** The handlers of one connection, from its next bytes on. */
export function terminate(
  connection: Connection,
  server: ConnectionHandlers,
  protocol: Terminated,
): ConnectionHandlers {
  let expected: "client-hello" | "finished" | "data" = "client-hello";
  let input: Buffer = Buffer.alloc(0);
  /** Takes one message of the handshake from the input. False if it needs more bytes. */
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
    // The server refuses in its own way what is not TLS.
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
