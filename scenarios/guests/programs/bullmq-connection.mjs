import { Redis } from "ioredis";

export function connect() {
  // Shorten keep-alive from its default of 30 s. Only keep-alive ends a wait on a connection that the server has lost.
  const timing = { connectTimeout: 1_000, keepAlive: 2_000, retryStrategy: () => 200 };
  const redis = new Redis({ host: "n1", maxRetriesPerRequest: null, ...timing });
  return redis.on("error", () => {});
}
