import { replicas } from "seedbed/workloads";

export const report = replicas({
  server: "./server.cjs",
  participant: "./participant.cjs",
  edition: "0.11",
});
