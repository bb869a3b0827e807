import { replicas } from "seedbed/workloads";

export const report = replicas({
  server: "./server.mjs",
  participant: "./participant.mjs",
});
