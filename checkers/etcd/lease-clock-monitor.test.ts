import { expect, test } from "vitest";

import { type Rule, type Scene, verdictsOf } from "./scene.fixture.ts";

const expires = (s: Scene): Scene =>
  s.tell("etcd.proposed", { kind: "lease_revoke", request: { ID: "7" }, isExpiry: true });
const renews = (s: Scene, TTL: number): Scene => s.asks("lease/keepalive", { ID: "7" }).answers({ ID: "7", TTL });
const elected = (s: Scene, host: string): Scene =>
  s.steps(host, { role: "leader", term: 2 }).tell("etcd.promoted", { term: 2 }, host);
const checkpoint = (remaining_TTL: number) => ({
  kind: "lease_checkpoint",
  request: { checkpoints: [{ ID: "7", remaining_TTL }] },
});

const RULES: readonly Rule[] = [
  [
    "a renewal restarts the time",
    (s, ok) => expires(renews(s.grants("7", 1).wait(500_000), 1).wait(ok ? 1_000_000 : 600_000)),
    "before it expires",
  ],
  [
    "a new leader adds its grace",
    (s, ok) => expires(elected(s.grants("7", 1), "n1").wait(ok ? 1_200_000 : 1_100_000)),
    "before it expires",
  ],
  [
    "an expired lease is revoked",
    (s, ok) => (ok ? expires : () => s)(s.grants("7", 1).wait(1_000_000)).wait(500_000),
    "does not revoke",
  ],
  [
    "an expired lease is not renewed",
    (s, ok) => renews(s.grants("7", 1).wait(1_100_000), ok ? 0 : 1),
    "which has expired",
  ],
  ["a live lease is renewed", (s, ok) => renews(s.grants("7", 1), ok ? 1 : 0), "which is alive"],
  [
    "a deposed leader does not answer",
    (s, ok) => renews(elected(s.grants("7", 1), ok ? "n1" : "n2"), 1),
    "term 2 had a leader",
  ],
  [
    "the clock of an earlier term ends no lease",
    (s, ok) =>
      expires(
        s
          .grants("7", 1)
          .wait(1_000_000)
          .steps("n1", { role: "leader", term: ok ? 1 : 2 }),
      ),
    "an earlier term",
  ],
  [
    "the time starts once in a term",
    (s, ok) => (ok ? elected(s, "n1") : s.tell("etcd.promoted", { term: 1 })),
    "again in term 1",
  ],
  [
    "the time left is stated",
    (s, ok) =>
      s
        .grants("7", 3)
        .wait(500_000)
        .asks("lease/timetolive", { ID: "7" })
        .answers({ ID: "7", TTL: ok ? 2 : 3, grantedTTL: 3 }),
    "which is wrong",
  ],
  [
    "a checkpoint rounds up",
    (s, ok) =>
      s
        .grants("7", 3)
        .wait(1_500_000)
        .tell("etcd.proposed", checkpoint(ok ? 2 : 1)),
    "without cause",
    { checkpointEveryUs: 1_500_000 },
  ],
  [
    "checkpoints keep their interval",
    (s, ok) =>
      s
        .grants("7", 3)
        .wait(200_000)
        .tell("etcd.proposed", ok ? checkpoint(3) : { kind: "put", request: {} })
        .wait(200_000),
    "does not log",
    { checkpointEveryUs: 200_000 },
  ],
  [
    "hashes keep their interval",
    (s, ok) =>
      s
        .wait(400_000)
        .tell("etcd.proposed", { kind: ok ? "hash_check" : "put", request: {} })
        .wait(400_000),
    "stopped comparing",
    { hashCheckEveryUs: 400_000 },
  ],
];

test.each(RULES.map((rule) => [rule[0], rule] as const))("%s", (_, rule) => {
  expect(verdictsOf("etcd.lease-clock", rule)).toEqual(["", expect.stringContaining(rule[2])]);
});
