/**
 * Infers which kind of server a program expects at an address, from the first bytes that it sends or else from the
 * port.
 */
import { isHttp } from "../../servers/http/decoder.ts";
import { SERVER_NAMES, SERVERS } from "../../servers/kinds.ts";

/** The default ports of servers that Seedbed does not provide. */
const BY_PORT: { readonly [port: number]: string } = {
  1433: "SQL Server",
  1883: "MQTT",
  4222: "NATS",
  9092: "Kafka",
  11211: "memcached",
};

/**
 * Returns "HTTP", a kind of server that Seedbed provides, or the name of an unsupported protocol. Null if the protocol
 * is unknown.
 */
export function protocolOf(port: number, sent: Uint8Array): string | null {
  const bytes = Buffer.from(sent);
  if (isHttp(bytes)) return "HTTP";
  const kind =
    SERVER_NAMES.find((name) => SERVERS[name].detection?.recognizes?.(bytes)) ??
    SERVER_NAMES.find((name) => SERVERS[name].detection?.ports.includes(port));
  return kind ?? BY_PORT[port] ?? null;
}
