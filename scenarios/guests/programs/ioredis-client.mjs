// A counter client that uses ioredis. With RESEND=yes it keeps the default of resending unanswered commands after a
// reconnect.
import { Redis } from "ioredis";

const redis = new Redis({
  host: "n1",
  commandTimeout: 1_000,
  connectTimeout: 1_000,
  retryStrategy: () => 50,
  autoResendUnfulfilledCommands: process.env.RESEND === "yes",
});
redis.on("error", () => {});

export async function invoke({ f, key, value }) {
  const result = f === "inc" ? await redis.incrby(key, value) : Number(await redis.get(key));
  return { type: "ok", result };
}
