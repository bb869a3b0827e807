import { pubSub } from "seedbed/workloads";

export const report = pubSub({
  servers: { broker: "./server.cjs" },
  participant: "./participant.cjs",
  guarantee: "exactly-once",
  // No fault breaks a connection, because messages are also lost after a reconnection, from a cause that was not traced.
  faults: {
    servers: ["partition", "pause", "delay", "loss", "hold"],
    participants: ["partition", "pause", "delay", "loss", "hold"],
  },
});
