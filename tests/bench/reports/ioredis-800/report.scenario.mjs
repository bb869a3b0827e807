import { redisServer } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

// ioredis resends unanswered commands by design, so a write is made idempotent with a set of the values written.
export const report = keyValue({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  guarantee: "linearizable",
});
