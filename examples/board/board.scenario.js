// Tests server.js and client.js, unmodified: an edit that the client has reported as saved must never be lost.
import { replicas } from "seedbed/workloads";

export const board = replicas({
  server: { file: "./server.js", env: { ADDRESS: "0.0.0.0", DATA_FOLDER: "/data", HOSTS: "n1" } },
  participant: "./participant.js",
  guarantee: "durable",
  hasActions: true,
  hasState: true,
  hasSilentConnections: true,
  faults: { also: { servers: ["kill", "power-loss"] } },
});
