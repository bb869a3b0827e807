/** Which server a program expects at an address, judged by the first bytes that it sends, or else by the port. */
import { isMongodb } from "../../servers/mongodb/wire.ts";
import { isHttp } from "../../servers/http/decoder.ts";
import { isMysql } from "../../servers/mysql/decoder.ts";
import { isPostgres } from "../../servers/postgres/decoder.ts";
import { isRedis } from "../../servers/redis/decoder.ts";

const BY_PORT: { readonly [port: number]: string } = {
  25: "smtp",
  465: "smtp",
  587: "smtp",
  1025: "smtp",
  1433: "SQL Server",
  1883: "MQTT",
  2379: "etcd",
  2525: "smtp",
  3306: "mysql",
  4222: "NATS",
  5432: "postgres",
  5672: "RabbitMQ",
  6379: "redis",
  9092: "Kafka",
  11211: "memcached",
  27017: "mongodb",
};

/** "postgres", "mysql", "mongodb", "redis", "etcd", "smtp", the name of another protocol, or null. */
export function protocolOf(port: number, sent: Uint8Array): string | null {
  const bytes = Buffer.from(sent);
  if (isMongodb(bytes)) return "mongodb";
  if (isMysql(bytes)) return "mysql";
  if (isPostgres(bytes)) return "postgres";
  if (isRedis(bytes)) return "redis";
  return isHttp(bytes) ? "HTTP" : (BY_PORT[port] ?? null);
}
