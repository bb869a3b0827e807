import { pubSub } from "seedbed/workloads";

export const toy = pubSub({
  server: "./pub-sub.server.mjs",
  participant: "./pub-sub.participant.mjs",
  hasActions: true,
  guarantee: "best-effort", // or "at-most-once", "at-least-once", "exactly-once"
  isOrdered: false,
});
