import { queue } from "seedbed/workloads";

export const toy = queue({
  server: "./queue.server.mjs",
  participant: "./queue.participant.mjs",
  hasActions: true,
  guarantee: "at-least-once",
  hasHangingJobs: true, // a worker gives a job up after 3 s, and the server delivers it again
  durable: false, // true if your programs must keep their data across a restart
});
