/** Reads by a lease (thesis, section 6.4.1): what voters promise, and for how long a leader counts on it. */
import { expect, test } from "vitest";
import { TestCluster } from "./cluster.fixture.ts";
import type { Message, NodeId } from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { beat, elect, outside } from "./verbs.fixture.ts";

/** Node 1 leads, and its last heartbeat was sent and answered just now. */
function leasedCluster(options: Partial<RaftOptions> = {}): TestCluster {
  const withLease = { hasLeaseReads: true, ...options };
  const cluster = new TestCluster({ size: 3, seed: 1, options: withLease, observe: () => undefined });
  elect(cluster, 1, outside(1, 2, 3));
  beat(cluster, 1);
  return cluster;
}

/** Whether node 1 answers a read before any message is delivered. */
function readsAtOnce(cluster: TestCluster): boolean {
  const before = cluster.readsConfirmed;
  cluster.read(cluster.node(1));
  return cluster.readsConfirmed > before;
}

/** Whether node 2 votes for node 3 in term 2. */
function grantsVote(cluster: TestCluster): boolean {
  const { lastIndex, lastTerm } = cluster.core(3).log;
  cluster.deliver({ kind: "vote", from: 3, to: 2, term: 2, lastIndex, lastTerm, isTransfer: false });
  return cluster.core(2).vote === 3;
}

test("a lease ends when a fast voter's promise does, on a slow leader's clock", () => {
  const cluster = leasedCluster({ electionTimeoutUsMin: 150_000, clockDriftPpmMax: 200_000 });
  // 125 ms of true time are 150 ms to the one, and 100 ms to the other.
  cluster.nowUs += 99_999;
  expect(readsAtOnce(cluster)).toBe(true);
  cluster.nowUs += 1;
  expect(readsAtOnce(cluster)).toBe(false);
});

test("a lease counts from when the heartbeat was sent, however late it is answered", () => {
  const cluster = leasedCluster();
  cluster.timeOut(1);
  const sentUs = cluster.nowUs;
  const late = cluster.network.splice(0);
  // The next one is lost.
  cluster.timeOut(1);
  cluster.network = late;
  cluster.settle();
  cluster.nowUs = sentUs + cluster.options.electionTimeoutUsMin;
  expect(readsAtOnce(cluster)).toBe(false);
});

test("a leader that has asked another to take over has no lease, whatever is answered later", () => {
  const cluster = leasedCluster();
  expect(readsAtOnce(cluster)).toBe(true);
  cluster.transfer(cluster.node(1), 2);
  const isTimeoutNow = (message: Message): boolean => message.kind === "timeout-now";
  expect(cluster.network.some(isTimeoutNow)).toBe(true);
  expect(readsAtOnce(cluster)).toBe(false);
  beat(cluster, 1, isTimeoutNow);
  expect(readsAtOnce(cluster)).toBe(false);
});

test("a change of the group ends the lease, and answers to an earlier heartbeat do not renew it", () => {
  const cluster = leasedCluster();
  cluster.timeOut(1);
  expect(readsAtOnce(cluster)).toBe(true);
  expect(cluster.change(cluster.node(1), { remove: [3] })).toBeNull();
  cluster.settle();
  expect(readsAtOnce(cluster)).toBe(false);
  cluster.settle();
  expect(readsAtOnce(cluster)).toBe(true);
});

test("a voter that has booted votes for nobody until its promise would have ended", () => {
  const cluster = leasedCluster();
  cluster.crash(cluster.node(2));
  cluster.boot(cluster.node(2));
  cluster.nowUs += cluster.options.electionTimeoutUsMin - 1;
  expect(grantsVote(cluster)).toBe(false);
  cluster.nowUs += 1;
  expect(grantsVote(cluster)).toBe(true);
});

test("a voter that has learned of a later term keeps its promise in that term", () => {
  const cluster = leasedCluster();
  const held: Message[] = [];
  const hold = (message: Message): boolean => held.push(message) > 0;
  const release = (kind: Message["kind"], to: NodeId): void =>
    cluster.deliver(held.find((message) => message.kind === kind && message.to === to)!);
  // Node 1 is not heard for a while. Node 2 polls, and backs node 3, which stands; the requests of both are slow.
  cluster.timeOut(2);
  cluster.settle(hold);
  cluster.timeOut(3);
  cluster.settle((message) => outside(2, 3)(message) || (message.kind === "vote" && hold(message)));
  expect(cluster.core(3).role).toBe("candidate");
  // Node 2 hears node 1 again, and answers. Then the refusal of its poll tells it of term 2.
  beat(cluster, 1, outside(1, 2));
  release("pre-vote", 3);
  cluster.settle(outside(2, 3));
  expect(cluster.core(2).term).toBe(2);
  release("vote", 2);
  cluster.settle(outside(2, 3));
  cluster.propose(cluster.node(3));
  cluster.settle(outside(2, 3));
  expect(readsAtOnce(cluster)).toBe(true);
  expect(cluster.staleReads).toEqual([]);
  expect(cluster.core(3).role).toBe("candidate");
});
