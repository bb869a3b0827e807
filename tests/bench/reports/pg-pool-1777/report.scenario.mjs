import { postgres } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";

export const report = keyValue({
  servers: {
    db: postgres({
      engine: "installed",
      argv: ["--sql", "CREATE TABLE IF NOT EXISTS kv (k text PRIMARY KEY, v text)"],
    }),
  },
  participant: "./participant.cjs",
});
