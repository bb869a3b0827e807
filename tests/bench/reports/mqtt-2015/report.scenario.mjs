import { pubSub } from "seedbed/workloads";

export const report = pubSub({
  server: "./server.cjs",
  participant: "./participant.cjs",
  guarantee: "offline-queue",
  hasSilentConnections: true,
});
