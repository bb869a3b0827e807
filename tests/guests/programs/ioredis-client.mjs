import { hostname } from "node:os";
import { Redis } from "ioredis";

const redis = new Redis({ host: "n1", commandTimeout: 400, connectTimeout: 400, retryStrategy: () => 50 });
redis.on("error", () => {});

export async function invoke({ value }) {
  // In one transaction: the server keeps nothing on disk, and may restart between two commands.
  const [, [, found]] = await redis.multi().set(hostname(), JSON.stringify(value)).get(hostname()).exec();
  return { type: "ok", result: JSON.parse(found) };
}
