import type { Bug } from "../../bug.ts";

/** The checks that may detect a catalogued bug in the CRDT store scenarios. */
export const CHECKS: Bug["checks"] = [
  "crdt-spec",
  "crdt-replicas",
  "crdt-declined",
  "crdt-durability",
  "crdt-disks",
  "crdt-names",
  "crdt-acknowledged",
  "crdt-trimming",
  "crdt-trimmed",
  "crdt-steps",
  "crdt-protocol",
  "crdt-converged",
  "crdt-answer-of-own-command",
  "liveness",
  "no-uncaught-error",
];

/** The checks that may detect a catalogued bug through the board document of `crdt-document`. */
export const BOARD_CHECKS: Bug["checks"] = [
  "document-patches",
  "document-cursors",
  "document-items",
  "document-undo",
  "document-reloaded",
  "document-erased",
  "crdt-converged",
  "no-uncaught-error",
];

/** The checks that may detect a catalogued bug in the synchronization of format 2, which the board also uses. */
export const DEPLOY_CHECKS: Bug["checks"] = ["document-deploys", "document-erased", ...BOARD_CHECKS];
