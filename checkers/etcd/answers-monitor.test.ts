import { expect, test } from "vitest";

import { type Rule, type Scene, verdictsOf } from "./scene.fixture.ts";

const PUT = { key: "a", value: "x" };
const NOSPACE = { action: "ACTIVATE", alarm: "NOSPACE" };
const put = (s: Scene): Scene => s.applies("put", PUT);
const queued = (s: Scene, lease: string): Scene => s.applies("put", { key: `l/${lease}`, lease });
const locked = (s: Scene): Scene =>
  queued(s.grants("7", 9).grants("8", 9).asks("lock/lock", { name: "l", lease: "7" }), "7");
const member = (id: number) => ({
  ID: `${id}`,
  name: `n${id}`,
  peerURLs: [`http://n${id}:1`],
});
const observed = (s: Scene): Scene => queued(s.grants("7", 9).asks("election/observe", { name: "l" }), "7").answers({});
const [BY_STATE, BY_LOG] = ["the member's state does not justify", "the log does not justify"];

const RULES: readonly Rule[] = [
  [
    "a snapshot ends the wait for a command",
    (s, ok) =>
      s
        .applies("put", { key: "b" }, { size: 1 })
        .steps("n1", { role: "leader", applied: 1 })
        .asks("kv/put", PUT)
        .tell("etcd.forwarded", { member: 1, context: 1 })
        .wait(1)
        .tell("etcd.image", { isRestored: true })
        .wait(ok ? 0 : 1_000_000)
        .refuses("timeout"),
    BY_STATE,
  ],
  [
    "a full store takes no put",
    (s, ok) =>
      s
        .applies("put", PUT, { size: ok ? 100 : 900 })
        .asks("kv/put", PUT)
        .applies("put", PUT, { size: 950 })
        .answers({}),
    BY_LOG,
    { quotaBytes: 500 },
  ],
  [
    "only a full store lacks space",
    (s, ok) =>
      s
        .applies("put", PUT, { size: ok ? 900 : 100 })
        .asks("kv/put", PUT)
        .applies("alarm", NOSPACE, { answer: { alarms: [{ alarm: "NOSPACE" }] }, size: 120 })
        .refuses("no-space"),
    BY_LOG,
    { quotaBytes: 500 },
  ],
  [
    "a refusal for the form needs a flaw",
    (s, ok) => s.asks("kv/range", ok ? {} : { key: "a" }).refuses("empty-key"),
    BY_LOG,
  ],
  [
    "a flawed request is refused",
    (s, ok) =>
      s
        .asks("kv/txn", { success: [{ request_put: PUT }, { request_txn: { failure: [{ request_put: PUT }] } }] })
        .refuses(ok ? "duplicate-key" : "empty-key"),
    BY_STATE,
  ],
  [
    "only a large request is too large",
    (s, ok) => s.asks("kv/put", PUT, "n1", ok ? 2_000 : 20).refuses("request-too-large"),
    BY_STATE,
  ],
  ["a command is answered by its entry", (s, ok) => put(s.asks("kv/put", ok ? PUT : { key: "b" })).answers({}), BY_LOG],
  [
    "a revision is compacted only by a compaction",
    (s, ok) =>
      put(put(s))
        .applies("compaction", { revision: 3 }, { compacted: 3 })
        .asks("kv/range", { key: "a", revision: ok ? 2 : 3 })
        .refuses("compacted"),
    BY_LOG,
  ],
  [
    "a timeout takes its time",
    (s, ok) =>
      s
        .asks("kv/put", PUT)
        .wait(ok ? 1_000_000 : 500_000)
        .refuses("timeout"),
    BY_STATE,
  ],
  [
    "an applied put does not time out",
    (s, ok) =>
      s
        .asks("kv/put", PUT)
        .applies("put", ok ? { key: "b" } : PUT)
        .wait(1_000_000)
        .refuses("timeout"),
    BY_STATE,
  ],
  [
    "a steady leader has not changed",
    (s, ok) =>
      s
        .asks("lease/keepalive", { ID: "7" })
        .steps("n1", { role: "leader", term: ok ? 2 : 1 })
        .refuses("leader-changed"),
    BY_STATE,
  ],
  [
    "a follower forwards a command",
    (s, ok) =>
      (ok ? s.asks("lease/keepalive", { ID: "7" }, "n2") : s.asks("kv/put", PUT, "n2")).refuses("not-the-leader", "n2"),
    BY_STATE,
  ],
  [
    "overload needs a limit",
    (s, ok) =>
      (ok ? s.asks("maintenance/transfer-leadership", { targetID: "2" }) : s)
        .asks("kv/put", PUT)
        .refuses("too-many-requests"),
    BY_STATE,
  ],
  [
    "a member responds in time, unless it is paused",
    (s, ok) =>
      s
        .asks("kv/range", { key: "a" })
        .tell("host.paused", ok ? "n1" : "n2")
        .wait(3_000_000),
    "has had no response",
  ],
  [
    "a waiter is told when its turn comes",
    (s, ok) => (ok ? locked(s).answers({ key: "l/7" }) : locked(s)).wait(5_000_000),
    "has had no response",
  ],
  ["a lock goes to its own key", (s, ok) => queued(locked(s), "8").answers({ key: ok ? "l/7" : "l/8" }), BY_LOG],
  [
    "a lease lists its keys",
    (s, ok) =>
      queued(s.grants("7", 9), "7")
        .asks("lease/timetolive", { ID: "7", keys: true })
        .answers({ ID: "7", TTL: 8, grantedTTL: 9, keys: ok ? ["l/7"] : [] }),
    BY_LOG,
  ],
  [
    "the list has all members",
    (s, ok) => s.asks("cluster/member/list", {}).answers({ members: (ok ? [1, 2, 3] : [1, 2]).map(member) }),
    BY_LOG,
  ],
  [
    "the status names the leader",
    (s, ok) => s.asks("maintenance/status", {}).answers({ version: "3.4.23", raftTerm: 1, leader: ok ? "1" : "2" }),
    BY_LOG,
  ],
  [
    "a header names its member",
    (s, ok) => s.asks("maintenance/hash", {}).answers(ok ? {} : { header: { revision: 1 } }),
    BY_STATE,
  ],
  [
    "hashes tell revisions apart",
    (s, ok) =>
      [1, ok ? 2 : 1].reduce(
        (_, hash) => put(s).asks("maintenance/hashkv", {}).answers({ hash, compact_revision: -1 }),
        s,
      ),
    "the same hash",
  ],
  [
    "an observer hears of each proclamation",
    (s, ok) => queued(ok ? observed(s) : queued(observed(s), "7"), "7").answers({}),
    "skipped the leader",
  ],
  [
    "an observer hears of none twice",
    (s, ok) => (ok ? queued(observed(s), "7") : put(observed(s))).answers({}),
    "the same leader twice",
  ],
];

test.each(RULES.map((rule) => [rule[0], rule] as const))("%s", (_, rule) => {
  expect(verdictsOf("etcd.answers", rule)).toEqual(["", expect.stringContaining(rule[2])]);
});
