import { redisServer } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

export const report = keyValue({
  servers: { origin: redisServer, cache: redisServer },
  participant: "./participant.cjs",
  guarantee: "read-your-writes",
});
