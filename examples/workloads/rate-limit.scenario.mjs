import { rateLimit } from "seedbed/workloads";

export const toy = rateLimit({
  server: "./rate-limit.server.mjs",
  participant: "./rate-limit.participant.mjs",
  hasActions: true,
  limit: 5,
  windowUs: 1_000_000,
  guarantee: "fixed-window", // or "sliding-window", "token-bucket", or "any" if you do not know
  durable: false, // true if your programs must keep their data across a restart
});
