import { postgres } from "seedbed/guests";
import { queue } from "seedbed/workloads";

// A job whose worker is lost stays locked for four hours by design, so jobs get one attempt.
export const report = queue({
  servers: { db: postgres({ engine: "installed" }) },
  participant: "./participant.cjs",
  guarantee: "at-most-once",
});
