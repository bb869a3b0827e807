import { redisServer } from "seedbed/guests";
import { rateLimit } from "seedbed/workloads";

// The package keeps the end of a window in whole seconds, so a window of 3 s can be as short as 2 s.
export const report = rateLimit({
  servers: { db: redisServer },
  participant: "./participant.cjs",
  limit: 5,
  windowUs: 2_000_000,
  guarantee: "fixed-window",
});
