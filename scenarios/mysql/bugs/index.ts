/** Catalogued bugs of the MySQL manager. */
import type { Bug } from "../../bug.ts";

const DURABLE = "mysql.durable";
const REPLICAS = "mysql.replicas";

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-41",
    title: "A failover ignores transactions that are received but not applied",
    source: "reported: openark/orchestrator#1260; vitessio/vitess#6190, #6206; bitpoke/mysql-operator#865",
    mechanism:
      "The manager compares applied positions and promotes at once. An acknowledged write that is only in a relay log is discarded.",
    invariant: "a semi-synchronous failover loses no acknowledged write",
    scenario: "mysql-failover",
    checks: [DURABLE, REPLICAS],
    difficulty: "medium",
  },
  {
    id: "PUB-42",
    title: "An old primary rejoins with transactions that its successor never had",
    source: "reported: MySQL bug 99370; openark/orchestrator#854",
    mechanism:
      "Crash recovery commits transactions that no replica received. The manager lists the server as a follower without comparing them.",
    invariant: "replicas never diverge silently",
    scenario: "mysql-failover",
    checks: [REPLICAS],
    difficulty: "easy",
  },
  {
    id: "PUB-43",
    title: "A planned promotion reads the final position before it stops writes",
    source: "reported: openark/orchestrator#854; vitessio/vitess#9481, #9450",
    mechanism: "The successor waits for a position that lacks the writes between that read and read-only mode.",
    invariant: "a planned promotion loses no acknowledged write",
    scenario: "mysql",
    checks: [DURABLE, REPLICAS],
    difficulty: "medium",
  },
  {
    id: "PUB-44",
    title: "A split moves writes before the children have caught up",
    source: "reported: vitessio/vitess#6951, #6822",
    mechanism: "The children stop replicating while the parent's last writes are still in their relay logs.",
    invariant: "a split loses no acknowledged write",
    scenario: "mysql",
    checks: [DURABLE],
    difficulty: "medium",
  },
  {
    id: "MYSQL-1",
    title: "A split moves writes while the parent still takes them",
    source: "source code: tumblr/jetpants, move_writes_to_children in shard.rb",
    mechanism: "Only the routing configuration changes. An application with the old one goes on writing to the parent.",
    invariant: "each shard has at most one writable primary",
    scenario: "mysql",
    checks: ["mysql.one-primary", DURABLE],
    difficulty: "easy",
  },
  {
    id: "MYSQL-2",
    title: "A cutover accepts an id that is already in use",
    source: "source code: tumblr/jetpants, shard_cutover",
    mechanism: "The rows from that id on stay on the old shard, while their ids are routed to the empty new one.",
    invariant: "every acknowledged row can be reached through the routing configuration",
    scenario: "mysql",
    checks: [DURABLE],
    difficulty: "easy",
  },
  {
    id: "MYSQL-3",
    title: "A failover promotes a replica that is not the furthest ahead",
    source: "source code: tumblr/jetpants, promotion of a dead primary's replica without transaction ids",
    mechanism: "The promoted replica lacks writes that another one has acknowledged.",
    invariant: "a semi-synchronous failover loses no acknowledged write",
    scenario: "mysql-failover",
    checks: [DURABLE],
    difficulty: "easy",
  },
  {
    id: "MYSQL-4",
    title: "Reads are routed to a replica that has not caught up",
    source: "reported: tumblr/jetpants commit 249c651",
    mechanism: "An active replica is published while it is still being copied or attached.",
    invariant: "reads go only to servers with complete data",
    scenario: "mysql",
    checks: ["mysql.routing"],
    difficulty: "easy",
  },
];
