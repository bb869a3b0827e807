/** Which server a program expects at an address, judged by the first bytes that it sends, or else by the port. */

const POSTGRES_CODES = [196_608, 196_610, 80_877_103, 80_877_104];
const BY_PORT: { readonly [port: number]: string } = {
  1433: "SQL Server",
  1883: "MQTT",
  3306: "MySQL",
  4222: "NATS",
  5432: "postgres",
  5672: "RabbitMQ",
  6379: "redis",
  9092: "Kafka",
  11211: "memcached",
  27017: "MongoDB",
};

/** "postgres", "redis", the name of another protocol, or null. */
export function protocolOf(port: number, sent: Uint8Array): string | null {
  const bytes = Buffer.from(sent);
  const text = bytes.toString("latin1", 0, 200);
  if (bytes.length >= 8 && POSTGRES_CODES.includes(bytes.readInt32BE(4))) return "postgres";
  if (/^\*\d+\r\n\$/.test(text)) return "redis";
  if (/^[A-Z]+ \S+/.test(text) && / HTTP\/|^(?:GET|POST|PUT) /.test(text)) return "HTTP";
  return BY_PORT[port] ?? null;
}
