import { replicas } from "seedbed/workloads";

export const report = replicas({
  server: { file: "./server.mjs", env: { JWT_SECRET: "test", PROJECT_ID: "p" } },
  participant: { file: "./participant.mjs", isBrowser: true },
});
