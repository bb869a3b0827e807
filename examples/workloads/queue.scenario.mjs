import { queue } from "seedbed/workloads";

export const toy = queue({
  server: "./queue.server.mjs",
  participant: "./queue.participant.mjs",
  hasActions: true,
  guarantee: "at-least-once",
  hasHangingJobs: true, // a worker gives a job up after 3 s, and the server delivers it again
  // For a server that keeps its data on disk: faults: { also: { servers: ["kill", "power-loss"] } },
});
