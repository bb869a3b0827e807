/** Catalogued bugs that appear only when the systems run together. */
import type { Bug } from "../../bug.ts";

export const BUGS: readonly Bug[] = [
  {
    id: "STACK-1",
    title: "A client behind the proxy keeps its connection to a former leader",
    source: "invented",
    mechanism:
      "The proxy chooses a backend once for each connection. After an election, the client retries on its open connection, which still ends at the former leader, and the retries keep it from going idle.",
    invariant: "every client is served again within a bound after healing",
    scenario: "stack",
    checks: ["liveness", "final-reads"],
    difficulty: "easy",
  },
  {
    id: "STACK-2",
    title: "A wiped KV server takes other systems' files as proof that it lost nothing",
    source: "invented",
    mechanism:
      "After a wipe, the CRDT store and membership create their folders again. At the next boot the disk is not empty, so the KV server starts as a new member under its old id, without its votes and its log.",
    invariant: "a member that has lost its disk neither votes nor acknowledges entries",
    scenario: "stack",
    checks: ["raft", "raft-applied", "linearizable", "durable-writes"],
    difficulty: "medium",
  },
];
