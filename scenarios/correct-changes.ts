/**
 * The catalogue of correct changes, which the checks must accept. Each is a patch that begins with the reason why it is
 * correct (model-labelled): scenarios/<system>/correct-changes/<id>.patch. Its id begins with the system's name.
 */
import type { Patch } from "./bug.ts";

export const CORRECT_CHANGES: readonly Patch[] = [
  { id: "kv-client-walks-backwards", scenario: "kv" },
  { id: "kv-coalesce-acks", scenario: "kv" },
  { id: "kv-furthest-follower-first", scenario: "kv" },
  { id: "kv-later-retransmission", scenario: "kv" },
  { id: "kv-redraw-election-timeout", scenario: "kv" },
  { id: "kv-refactor-send-heartbeat", scenario: "kv" },
  { id: "kv-small-probes", scenario: "kv" },
  { id: "crdt-control-messages-first", scenario: "crdt-sets" },
  { id: "crdt-greet-peers-at-boot", scenario: "crdt-counters" },
  { id: "crdt-later-retry", scenario: "crdt-maps" },
  { id: "crdt-no-relay-to-maker", scenario: "crdt-lists" },
  { id: "crdt-refactor-or-set-join", scenario: "crdt-sets" },
  { id: "crdt-rotate-peer-order", scenario: "crdt-maps" },
  { id: "crdt-small-operation-messages", scenario: "crdt-lists" },
  { id: "crdt-summary-peers-without-replacement", scenario: "crdt-sets" },
  { id: "membership-earlier-resync", scenario: "membership" },
  { id: "membership-graft-latest-announcer", scenario: "membership" },
  { id: "membership-join-success-first", scenario: "membership" },
  { id: "membership-no-announcement-to-origin", scenario: "membership" },
  { id: "membership-refactor-flood-round", scenario: "membership" },
  { id: "membership-small-announcements", scenario: "membership" },
  { id: "balancer-jittered-polls", scenario: "balancer" },
  { id: "balancer-tie-to-second-draw", scenario: "balancer" },
];
