import { expect, test } from "vitest";

import { type Rule, type Scene, verdictsOf } from "./scene.fixture.ts";

const configured = (s: Scene, voters: number[], learners: number[] = []): Scene =>
  s.steps("n1", { role: "leader", configuration: { voters, outgoing: [], learners } });
const adding = (s: Scene, isLearner: boolean): Scene =>
  s.asks("cluster/member/add", { peerURLs: ["http://n1:1"], isLearner });
const added = (s: Scene, isLearner: boolean): Scene =>
  configured(adding(s, isLearner).applies("member", { ID: "4", isLearner, peerURLs: ["http://n1:1"] }), [1, 2, 3], [4]);
const NOSPACE = { action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" };

const RULES: readonly Rule[] = [
  [
    "a compaction",
    (s, ok) => s.asks("kv/compaction", { revision: ok ? 1 : 2 }).applies("compaction", { revision: 1 }),
    "applies the compaction",
  ],
  [
    "an alarm of a store that cannot be full",
    (s, ok) => (ok ? s.asks("maintenance/alarm", NOSPACE) : s).applies("alarm", NOSPACE),
    "applies the alarm",
  ],
  [
    "a revocation other than an expiry",
    (s, ok) => s.applies("lease_revoke", { ID: "7" }, ok ? { expiredIn: 1 } : {}),
    "applies the lease_revoke",
  ],
  ["an addition", (s, ok) => configured(added(s, true), [1, 2, 3], ok ? [4] : [4, 5]), "adds member 5"],
  ["a promotion", (s, ok) => configured(added(s, !ok), [1, 2, 3, 4]), "promotes member 4"],
  [
    "a removal",
    (s, ok) => configured(s.asks("cluster/member/remove", { ID: ok ? "3" : "2" }), [1, 2]),
    "removes member 3",
  ],
  [
    "a transfer",
    (s, ok) => (ok ? s.asks("maintenance/transfer-leadership", {}) : s).tell("raft.handed-over", { term: 1 }),
    "hands over",
  ],
];

test.each(RULES.map((rule) => [rule[0], rule] as const))("%s", (_, rule) => {
  expect(verdictsOf("etcd.requested", rule)).toEqual(["", expect.stringContaining(rule[2])]);
});
