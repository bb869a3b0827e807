import { Redis } from "ioredis";

export function connect() {
  // Nothing but keep-alive ends the wait for a server that has forgotten the connection; by default after 30 s.
  const timing = { connectTimeout: 1_000, keepAlive: 2_000, retryStrategy: () => 200 };
  const redis = new Redis({ host: "n1", maxRetriesPerRequest: null, ...timing });
  return redis.on("error", () => {});
}
