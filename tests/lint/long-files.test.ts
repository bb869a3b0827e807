import { expect, test } from "vitest";
import { SOURCES } from "./sources.ts";

const LINES_MAX = 300;

/** Files that have one job and are longer, by the reason not to split them. */
const LONG_FILES = [
  // One state machine of a protocol: its handlers share private state and follow one paper or specification.
  "systems/raft/core.ts",
  "systems/raft/leader.ts",
  "systems/membership/overlay/core.ts",
  "systems/membership/detector/swim-core.ts",
  "sim/net/endpoint.ts",
  // One data type: its operations and its merge keep the same invariants.
  "systems/crdt/lists/origin-list.ts",
  "systems/crdt/lists/identifier-list.ts",
  "systems/crdt/types/or-map.ts",
  "systems/crdt/types/move-tree.ts",
  // A loop or driver in which the order of the steps matters.
  "sim/world.ts",
  "systems/raft/node.ts",
  "systems/raft/storage.ts",
  "systems/etcd/replica.ts",
  "systems/crdt/replication/keyed-replica.ts",
  "systems/balancer/forwarder.ts",
  // The path of a packet or a write through all faults, in the order of its draws.
  "sim/net/wire.ts",
  "sim/net/datagrams.ts",
  "sim/net/streams.ts",
  "sim/disk/host-disk.ts",
  // One contract that users read as a whole; one page cache with its invariants.
  "sim/host.ts",
  "run/scenario.ts",
  "sim/disk/file-data.ts",
  // Many rules or sums over one copy of the observed state.
  "checkers/raft/monitor.ts",
  "checkers/balancer/traffic-monitor.ts",
  "checkers/isolation/records-builder.ts",
  "campaign/summary/aggregate.ts",
  // One search with its bookkeeping.
  "tla/checker/explore.ts",
  "tla/checker/liveness.ts",
  "tla/trace/validate.ts",
  "checkers/isolation/register-decision.ts",
  // Mutually recursive cases of a grammar or of its values.
  "tla/syntax/parse-expression.ts",
  "tla/eval/calls.ts",
  "tla/eval/actions.ts",
  "tla/eval/modules.ts",
  "tla/values/universe.ts",
  "tla/values/lazy.ts",
  // The writer and the reader of one format.
  "systems/kit/bytes.ts",
  "systems/crdt/lists/origin-encoding.ts",
  // A table, or one short entry for each call of an interface that others define.
  "runtime/guards/surface.ts",
  "systems/etcd/messages.ts",
  "systems/etcd/handler.ts",
  "runtime/guests/files/operations.ts",
  "runtime/guests/bindings/tcp.ts",
];

test("a source file has at most 300 lines, unless it is listed with a reason", () => {
  const long = [...SOURCES].filter(([, text]) => text.trimEnd().split("\n").length > LINES_MAX).map(([file]) => file);
  expect(long.filter((file) => !LONG_FILES.includes(file) && !file.includes("bugs/index"))).toEqual([]);
});
