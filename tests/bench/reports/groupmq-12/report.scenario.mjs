import { redisServer } from "seedbed/guests";
import { queue } from "seedbed/workloads";

export const report = queue({
  servers: { db: redisServer },
  participant: "./participant.mjs",
  // After a restart of Redis, every call fails with NOSCRIPT. That is another bug with the same symptom.
  faults: { spared: { db: ["kill"] } },
});
