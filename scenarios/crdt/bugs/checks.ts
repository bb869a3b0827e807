import type { Bug } from "../../bug.ts";

/** The checks that may detect a catalogued bug in the CRDT store scenarios. */
export const CHECKS: Bug["checks"] = [
  "crdt-spec",
  "crdt-laws",
  "crdt-replicas",
  "crdt-declined",
  "crdt-durability",
  "crdt-disks",
  "crdt-names",
  "crdt-reentrant",
  "only-copy",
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

/** The checks that may detect a catalogued bug in `crdt-editors`. */
export const EDITOR_CHECKS: Bug["checks"] = [
  "document-editors",
  "document-events",
  "document-patches",
  "document-snapshots",
  "document-cursors",
  "document-undo",
  "document-sync",
  "document-erased",
  "crdt-converged",
  "no-uncaught-error",
];

/** The checks that may detect a catalogued bug in how CRDT documents synchronize across changes of their schema. */
export const DEPLOY_CHECKS: Bug["checks"] = [
  "document-deploys",
  "document-erased",
  "crdt-converged",
  "no-uncaught-error",
];
