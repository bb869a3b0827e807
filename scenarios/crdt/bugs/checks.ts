import type { Bug } from "../../bug.ts";

/** The checks of the CRDT stores. */
export const CHECKS: Bug["checks"] = [
  "crdt-spec",
  "crdt-replicas",
  "crdt-declined",
  "crdt-durability",
  "crdt-disks",
  "crdt-names",
  "crdt-acknowledged",
  "crdt-trimming",
  "crdt-steps",
  "crdt-protocol",
  "crdt-converged",
  "crdt-answer-of-own-command",
  "liveness",
  "no-uncaught-error",
];
