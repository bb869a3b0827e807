/** Catalogued bugs of the membership stack: the overlay, the failure detectors and the replicated map. */
import type { Bug } from "../../bug.ts";

/** The checks of the overlay. */
const OVERLAY_CHECKS: Bug["checks"] = [
  "overlay-tells",
  "membership-half-links",
  "membership-overlay-heals",
  "membership-reaches-all",
  "membership-detection",
  "membership-protocol",
];

/** The checks of the replicated map. */
const KV_CHECKS: Bug["checks"] = ["membership-kv", "membership-kv-converges", "membership-protocol"];

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-26",
    title: "A restarted node stays dead because its stale alive message is dropped",
    source: "reported: hashicorp/memberlist#311, fixed in hashicorp/memberlist#345",
    mechanism:
      "A node that lost its disk restarts at incarnation 1, while others have it marked dead at a higher one. They drop its alive message without repeating the accusation, so it never refutes, and each new neighbour declares it dead again.",
    invariant: "eventual accuracy: a running, connected node is alive in every view",
    scenario: "membership-wipe",
    settings: { detector: "swim" },
    checks: OVERLAY_CHECKS,
    difficulty: "medium",
  },
  {
    id: "PUB-27",
    title: "An evicted neighbour is not notified",
    source: "reported: lasp-lang/partisan#75; HyParView (DSN 2007), section 4.3, DISCONNECT",
    mechanism:
      "A node with a full active view drops a random neighbour without sending a disconnect. The neighbour keeps using the one-sided link.",
    invariant: "symmetry: a one-sided link lasts no longer than a message takes",
    scenario: "membership",
    checks: OVERLAY_CHECKS,
    difficulty: "easy",
  },
  {
    id: "HPV-1",
    title: "A node evicts a neighbour for a peer, then fails to add the peer",
    source: "invented: a comment in try_add_node_to_active_view of dcos/lashup warns of this mistake",
    mechanism:
      "Adding a peer to a full view evicts a neighbour and then fails, but the response reports success. The peer is left with a one-sided link.",
    invariant: "symmetry: a one-sided link lasts no longer than a message takes",
    scenario: "membership",
    checks: OVERLAY_CHECKS,
    difficulty: "easy",
  },
  {
    id: "HPV-2",
    title: "A forward-join updates neither its TTL nor its visited nodes",
    source: "invented: based on handle_forward_join of dcos/lashup, which updates both",
    mechanism:
      "The random walk keeps its initial TTL and visited list, so it revisits nodes and never ends. Each join adds another endless walk.",
    invariant: "a walk visits no node twice and ends when its TTL expires",
    scenario: "membership",
    checks: ["overlay-walk", "bounded", "membership-protocol"],
    difficulty: "easy",
  },
  {
    id: "HPV-3",
    title: "A ping from a non-neighbour gets a reply but no disconnect",
    source: "source code: dcos/lashup, where handle_recognize_pong only logs a pong from an unknown node",
    mechanism:
      "A node restarts before its neighbours notice. It has forgotten them but replies to their pings, so their one-sided links are never removed.",
    invariant: "symmetry: after healing every link is held by both ends",
    scenario: "membership-churn",
    checks: OVERLAY_CHECKS,
    difficulty: "medium",
  },
  {
    id: "LASHUP-1",
    title: "The anti-entropy watermark outlives the neighbour's disk",
    source: "reported: dcos/lashup commit 88364d5",
    mechanism:
      "Anti-entropy sends only the changes since the last complete exchange. A node that lost its disk and returns under the same name is assumed to have the older keys, and never receives them.",
    invariant: "replicas converge within a bound after faults end",
    scenario: "membership-wipe",
    checks: KV_CHECKS,
    difficulty: "medium",
  },
  {
    id: "LASHUP-2",
    title: "Contacts that were never met are never probed",
    source: "reported: dcos/lashup commit 01e14e8",
    mechanism:
      "The probe that heals partitions picks only nodes with a known record. Two groups that never met have no records of each other, so they stay apart forever.",
    invariant: "after healing the overlay is one component within a bound",
    scenario: "membership-partitions",
    checks: [
      "membership-overlay-heals",
      "membership-reaches-all",
      "membership-kv-converges",
      "membership-stays-quiet",
      "membership-protocol",
    ],
    difficulty: "easy",
  },
  {
    id: "LASHUP-3",
    title: "Remote updates are not written to disk",
    source: "reported: dcos/lashup commit 2dbc1ce",
    mechanism:
      "A node merges a remote update and serves the result without storing it. After a restart it has only its own operations.",
    invariant: "a node's value of a key never regresses across restarts",
    scenario: "membership-churn",
    checks: KV_CHECKS,
    difficulty: "easy",
  },
  {
    id: "LASHUP-4",
    title: "Anti-entropy does not request concurrent values",
    source: "reported: dcos/lashup commit 5f0ac34 (clocks were compared with the wrong module)",
    mechanism:
      "A node requests only keys that it lacks or whose remote clock dominates its own. Neither side requests a concurrent value, so only a multicast can merge the two.",
    invariant: "replicas converge within a bound after faults end",
    scenario: "membership-partitions",
    checks: KV_CHECKS,
    difficulty: "easy",
  },
  {
    id: "LASHUP-7",
    title: "A compare-and-set succeeds on a key that does not exist",
    source: "source code: request_op in the last version of dcos/lashup",
    mechanism:
      "The context is compared only if the key exists. On a node that has not received the key, a conditional update succeeds against the wrong value.",
    invariant: "an operation with a context applies only to the value that was read",
    scenario: "membership",
    checks: KV_CHECKS,
    difficulty: "easy",
  },
  {
    id: "LASHUP-10",
    title: "A restart resets the clock but keeps the epoch",
    source: "invented: based on dcos/lashup, which raises the epoch at every start",
    mechanism:
      "The node counts from 1 again under its previous epoch. Its new records look older than those that the others hold, so they never learn its neighbours.",
    invariant: "the epoch of a node grows with every boot; newer records win",
    scenario: "membership-churn",
    checks: ["membership-records", "membership-reaches-all", "membership-protocol"],
    difficulty: "easy",
  },
  {
    id: "LASHUP-11",
    title: "An operation is acknowledged before it is synced",
    source: "invented: based on dcos/lashup, which syncs its log before it replies",
    mechanism:
      "The caller gets its response while the change is still waiting for the disk. A power loss in between loses the change.",
    invariant: "an acknowledged operation survives the restart of its node",
    scenario: "membership-churn",
    checks: KV_CHECKS,
    difficulty: "medium",
  },
  {
    id: "LASHUP-12",
    title: "The version of a trimmed record is forgotten too early",
    source: "invented",
    mechanism:
      "Nodes trim a dead member's record at different times. A node that has forgotten the version accepts the old record from a neighbour and later spreads it again, so the dead member never disappears.",
    invariant: "a trimmed record returns only in a newer version while others may hold the old one",
    scenario: "membership-churn",
    settings: { isForgetful: "true" },
    checks: ["membership-records"],
    difficulty: "medium",
  },
  {
    id: "LASHUP-13",
    title: "Changes made during an anti-entropy exchange count as sent",
    source: "invented: based on the anti-entropy of dcos/lashup",
    mechanism:
      "After an exchange, the watermark is set to the latest change instead of the latest one at its start. Changes in between were not sent, and never arrive if the multicast lost them too.",
    invariant: "a neighbour has every change below its watermark",
    scenario: "membership",
    checks: KV_CHECKS,
    difficulty: "medium",
  },
  {
    id: "LASHUP-14",
    title: "A trimmed member's newer records are ignored",
    source: "invented",
    mechanism:
      "The remembered version of a trimmed record blocks every record of that member, not only older ones. A member that returns stays unreachable until the version is forgotten, which takes a day by default.",
    invariant: "a node accepts every record that is newer than all it has held",
    scenario: "membership",
    settings: { isForgetful: "true", nodes: "4" },
    checks: ["membership-protocol"],
    difficulty: "medium",
    rule: 3,
  },
  {
    id: "PING-1",
    title: "A reply to an earlier ping satisfies the current one",
    source: "invented: based on dcos/lashup, whose pongs identify their ping",
    mechanism:
      "The pong's sequence number is not compared with that of the pending ping. A delayed duplicate hides a missed reply, and gives a wrong round-trip time.",
    invariant: "the sequence numbers of a neighbour's accepted replies increase",
    scenario: "membership-churn",
    settings: { detector: "ping" },
    checks: ["membership-detector", "membership-protocol"],
    difficulty: "easy",
  },
  {
    id: "PING-2",
    title: "A node that was paused declares its neighbours dead",
    source: "invented: based on a bug in systems/membership, which noticed only long pauses",
    mechanism:
      "A ping's timeout expires while the node is paused. On resuming, it runs the timer before it reads the waiting reply, and drops a healthy neighbour.",
    invariant: "a suspicion needs a cause at the peer or on the link",
    scenario: "membership",
    settings: { detector: "ping", nodes: "4" },
    checks: ["membership-protocol"],
    difficulty: "medium",
    rule: 5,
  },
  {
    id: "SWIM-1",
    title: "A second suspicion reuses the timer of the first",
    source: "Seedbed: a bug in systems/membership; see SWIM (DSN 2002), section 4.2",
    mechanism:
      "An accusation in a higher incarnation is accepted, but the earlier timer keeps running. A node that missed the refutation in between declares the suspect dead too early.",
    invariant: "a node is declared dead only after a full suspicion timeout in its current incarnation",
    scenario: "membership",
    settings: { detector: "swim" },
    checks: ["membership-detector", "membership-protocol"],
    difficulty: "hard",
  },
  {
    id: "LASHUP-15",
    title: "The map acknowledges members that are no strings",
    source: "Seedbed: a bug in seedbed/membership 0.5.0",
    mechanism: "A JavaScript caller adds numbers to a set. Each is stored as the empty string.",
    invariant: "an update is refused, or stored as it was given",
    scenario: "membership",
    checks: ["membership-protocol"],
    difficulty: "easy",
  },
];
