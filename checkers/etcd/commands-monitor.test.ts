import { expect, test } from "vitest";

import { type Rule, type Scene, verdictsOf } from "./scene.fixture.ts";

const put = (s: Scene): Scene => s.applies("put", { key: "a", value: "x" });
const ALARM = { memberID: "9999", alarm: "NOSPACE" };

const RULES: readonly Rule[] = [
  [
    "a refusal needs a cause",
    (s, ok) => s.grants("7", 1).applies("put", { key: "a", lease: ok ? "8" : "7" }, { refused: "lease-not-found" }),
    "should have been executed",
  ],
  [
    "a transaction is refused for its selected branch",
    (s, ok) =>
      s.applies(
        "txn",
        { [ok ? "failure" : "success"]: [{ request_put: { key: "a", lease: "7" } }] },
        { revision: ok ? 1 : 2 },
      ),
    "refused (lease-not-found)",
  ],
  [
    "a compaction takes effect",
    (s, ok) => put(s).applies("compaction", { revision: 2 }, { compacted: ok ? 2 : 1 }),
    "compacted at 1 instead of 2",
  ],
  ["a lease is granted once", (s, ok) => s.grants("7", 1).grants(ok ? "8" : "7", 1), "refused (lease-exists)"],
  ["a lease gets the least time to live", (s, ok) => s.grants("7", ok ? 1 : 0), "instead of"],
  [
    "an expiry ends only the lease that it was decided for",
    (s, ok) => s.grants("7", 1).applies("lease_revoke", { ID: "7" }, { nonce: ok ? "0" : "5" }),
    "refused (lease-not-found)",
  ],
  [
    "the numbers of a session do not go back",
    (s, ok) =>
      s
        .grants("7", 1)
        .applies("delete_range", { key: "a" }, { session: "7/2" })
        .applies("delete_range", { key: "a" }, { session: ok ? "7/2" : "7/1" }),
    "refused (no-session)",
  ],
  [
    "raised alarms are listed",
    (s, ok) =>
      s
        .applies("alarm", { action: "ACTIVATE", ...ALARM }, { answer: { alarms: [ALARM] } })
        .applies("alarm", { action: "GET", alarm: "NONE" }, { answer: { alarms: ok ? [ALARM] : [] } }),
    "instead of",
  ],
  [
    "an id goes to one boot",
    (s, ok) => [1, ok ? 1 : 2].reduce((_, boot) => s.applies("member", { ID: "4", boot }, { answer: { ID: "4" } }), s),
    "refused (member-exists)",
  ],
];

test.each(RULES.map((rule) => [rule[0], rule] as const))("%s", (_, rule) => {
  expect(verdictsOf("etcd.commands", rule)).toEqual(["", expect.stringContaining(rule[2])]);
});
