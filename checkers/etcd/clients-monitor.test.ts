import { expect, test } from "vitest";
import { REFUSALS, type Refusal } from "./refusals.ts";
import { type Rule, type Scene, verdictsOf } from "./scene.fixture.ts";

const UNKNOWN = { kind: "unknown" };
const lost = (server: number, fields = {}) => ({
  server,
  hasSession: false,
  waitedUs: 50,
  error: null,
  leader: 0,
  ...fields,
});
const refused = (server: number, refusal: Refusal, leader = 0) => lost(server, { error: REFUSALS[refusal][1], leader });
const refusal = (name: Refusal, code: number = REFUSALS[name][0]) => ({
  kind: "refused",
  error: { message: REFUSALS[name][1], code },
});
const GAVE_UP = { kind: "refused", error: null };

function called(s: Scene, method: string, attempts: readonly object[], outcome: object, elapsedUs = 100): Scene {
  const record = { method, request: { key: "a" }, attempts: attempts.map((each) => ({ method, ...each })) };
  return s.tell("etcd.called", { ...record, isPinned: false, elapsedUs, outcome }, "c1");
}

const RULES: readonly Rule[] = [
  [
    "a response comes from a member",
    (s, ok) =>
      called(
        s.asks("kv/range", { key: "a" }).answers({ header: null, count: 1 }),
        "kv/range",
        [lost(1, { error: "" })],
        { kind: "answered", response: { header: null, count: ok ? 1 : 2 } },
      ),
    "no member sent",
  ],
  [
    "a write in doubt is not repeated",
    (s, ok) => called(s, "kv/put", [ok ? refused(1, "leader-changed") : lost(1), lost(2)], UNKNOWN),
    "though it may have happened",
  ],
  [
    "a write in doubt is unknown",
    (s, ok) => called(s, "kv/put", [refused(1, "timeout")], ok ? UNKNOWN : refusal("timeout")),
    "is reported as refused",
  ],
  [
    "a read is never unknown",
    (s, ok) => called(s, "kv/range", [lost(1)], ok ? GAVE_UP : UNKNOWN, 1_000),
    "an unknown outcome",
  ],
  [
    "a final refusal ends the call",
    (s, ok) =>
      called(
        s,
        "kv/range",
        [refused(1, ok ? "leader-changed" : "compacted"), refused(2, "compacted")],
        refusal("compacted"),
      ),
    "after a final response",
  ],
  [
    "a refusal keeps its code",
    (s, ok) => called(s, "kv/range", [refused(1, "compacted")], refusal("compacted", ok ? 11 : 2)),
    "misreported",
  ],
  [
    "a redirect is followed",
    (s, ok) => called(s, "kv/put", [refused(1, "not-the-leader", 3), lost(ok ? 3 : 2)], UNKNOWN),
    "instead of 3",
  ],
  [
    "a silent member is left",
    (s, ok) => called(s, "kv/range", [lost(1), lost(ok ? 2 : 1)], GAVE_UP, 1_000),
    "from member 1 to member 1",
  ],
  [
    "an attempt has a limit",
    (s, ok) => called(s, "kv/range", [lost(1, { waitedUs: ok ? 100 : 900 })], GAVE_UP, 1_000),
    "waited too long",
  ],
  [
    "a call lasts until its deadline",
    (s, ok) => called(s, "kv/range", [lost(1)], GAVE_UP, ok ? 1_000 : 900),
    "before its deadline",
  ],
  [
    "a call ends at its deadline",
    (s, ok) => called(s, "kv/range", [lost(1)], GAVE_UP, ok ? 1_100 : 2_000),
    "beyond its deadline",
  ],
  [
    "a write uses a session",
    (s, ok) => called(s, "kv/put", [lost(1, { hasSession: ok })], UNKNOWN, 1_000),
    "did not open a session",
    { hasSessions: true },
  ],
  [
    "a valid request can be decoded",
    (s, ok) =>
      s
        .tell("etcd.garbling", {}, ok ? "c1" : "c2")
        .tell("etcd.connection", { connection: 0, client: "c1", change: "malformed" }),
    "cannot decode",
  ],
];

test.each(RULES.map((rule) => [rule[0], rule] as const))("%s", (_, rule) => {
  expect(verdictsOf("etcd.clients", rule)).toEqual(["", expect.stringContaining(rule[2])]);
});
