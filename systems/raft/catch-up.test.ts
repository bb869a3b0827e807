import { expect, test } from "vitest";
import { TestCluster } from "./cluster.fixture.ts";
import { CATCH_UP_ENTRIES_MAX } from "./leader.ts";
import type { Message } from "./message.ts";

/** The leader commits entries and compacts all it may. Returns the index up to which it has no log any more. */
function advance(cluster: TestCluster, entries: number, isBlocked?: (message: Message) => boolean): number {
  for (let i = 0; i < entries; i++) cluster.propose(cluster.node(1));
  cluster.settle(isBlocked);
  cluster.takeSnapshot(cluster.node(1), 0);
  return cluster.core(1).log.baseIndex;
}

function beat(cluster: TestCluster, isBlocked?: (message: Message) => boolean): void {
  for (const endUs = cluster.nowUs + cluster.options.electionTimeoutUsMax; cluster.nowUs <= endUs; ) {
    cluster.timeOut(1);
    cluster.settle(isBlocked);
  }
}

const isFor3 = ({ to }: Message): boolean => to === 3;
const isChunk = ({ kind }: Message): boolean => kind === "snapshot-chunk";

/** Node 1 leads, and its snapshot of index 4 is under way to node 3. */
function whileSending(): TestCluster {
  const cluster = new TestCluster({ size: 3, seed: 1, observe: () => {} });
  cluster.timeOut(1);
  cluster.settle();
  expect(advance(cluster, 3, isFor3)).toBe(4);
  beat(cluster, isChunk);
  return cluster;
}

test("a follower needs one snapshot, however many the leader takes meanwhile", () => {
  const cluster = whileSending();
  expect(advance(cluster, 3, isChunk)).toBe(4);
  beat(cluster);
  expect(cluster.node(3).applied).toBe(7);
  expect(cluster.marks.get("raft.snapshot-sent")).toBe(1);
  // Once it has caught up, nothing is kept for it.
  expect(advance(cluster, 3, isFor3)).toBe(10);
});

test("a follower that is silent does not hold up compaction", () => {
  const cluster = whileSending();
  beat(cluster, isFor3);
  expect(advance(cluster, 3, isFor3)).toBe(7);
});

test("nor does one that answers and never gets anywhere, beyond a limit", () => {
  const cluster = whileSending();
  expect(advance(cluster, CATCH_UP_ENTRIES_MAX.value, isChunk)).toBe(4);
  expect(advance(cluster, 1, isChunk)).toBe(5 + CATCH_UP_ENTRIES_MAX.value);
});

const isAppendFor3 = ({ to, kind }: Message): boolean => to === 3 && kind === "append";

test("a lost append after the snapshot costs no second one", () => {
  const cluster = whileSending();
  advance(cluster, 3, isChunk);
  beat(cluster, isAppendFor3);
  expect(cluster.node(3).applied).toBe(4);
  advance(cluster, 3, isAppendFor3);
  beat(cluster);
  expect(cluster.marks.get("raft.snapshot-sent")).toBe(1);
});

test("nothing is kept for a snapshot that the log has left behind", () => {
  const cluster = whileSending();
  beat(cluster, isFor3);
  expect(advance(cluster, 3, isFor3)).toBe(7);
  beat(cluster, isChunk);
  expect(advance(cluster, 3, isChunk)).toBe(10);
});
