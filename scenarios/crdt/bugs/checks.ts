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

/** The checks of the board in `crdt-document`. */
export const BOARD_CHECKS: Bug["checks"] = [
  "document-patches",
  "document-cursors",
  "document-items",
  "document-undo",
  "document-reloaded",
  "crdt-converged",
  "no-uncaught-error",
];
