import { expect, test } from "vitest";

import { type Rule, type Scene, verdictsOf } from "./scene.fixture.ts";

const kvAt = (revision: number) => ({
  key: "a",
  value: "x",
  create_revision: 2,
  mod_revision: revision,
  version: revision - 1,
});
const eventsAt = (...revisions: number[]) => ({
  events: revisions.map((revision) => ({ type: "PUT", kv: kvAt(revision) })),
});
const put = (s: Scene): Scene => s.applies("put", { key: "a", value: "x" });
/** A watch that is owed revisions 2 and 3. */
const behind = (s: Scene, fields = {}, takesMore = true): Scene =>
  put(put(s.requests({ create_request: { key: "a", ...fields } }).sends({ created: true }, takesMore)));
const drained = (s: Scene): Scene => s.tell("etcd.connection", { connection: 0, client: "c1", change: "drained" });

const RULES: readonly Rule[] = [
  [
    "a round of notifications may go on when the connection fills",
    (s, ok) =>
      s
        .requests({ create_request: { key: "a", progress_notify: ok } })
        .sends({ created: true }, false)
        .sends({}),
    "an empty response",
  ],
  ["no revision is skipped", (s, ok) => behind(s).sends(ok ? eventsAt(2, 3) : eventsAt(3)), "but not revision 2"],
  [
    "no revision is repeated",
    (s, ok) =>
      behind(s)
        .sends(eventsAt(2))
        .sends(eventsAt(ok ? 3 : 2)),
    "needs revision 3 next",
  ],
  [
    "filters apply",
    (s, ok) => behind(s, { filters: [ok ? "NODELETE" : "NOPUT"] }).sends(eventsAt(2)),
    "the wrong changes",
  ],
  [
    "previous values are sent if asked for",
    (s, ok) => behind(s, { prev_kv: !ok }).sends(eventsAt(2, 3)),
    "previous value",
  ],
  [
    "fragments need permission",
    (s, ok) => behind(s, { fragment: ok }).sends({ ...eventsAt(2), fragment: true }),
    "did not allow",
  ],
  [
    "a long response is split",
    (s, ok) => behind(s, { fragment: !ok }).sends(eventsAt(2, 3)),
    "more than 3 bytes",
    { responseBytesMax: 3 },
  ],
  [
    "progress follows the events",
    (s, ok) =>
      behind(s)
        .requests({ progress_request: {} })
        .sends(ok ? eventsAt(2, 3) : eventsAt(2))
        .sends({ watch_id: -1 }),
    "before it was sent revision 3",
  ],
  [
    "progress is not before the start",
    (s, ok) =>
      behind(s, { start_revision: ok ? 4 : 5 })
        .requests({ progress_request: {} })
        .sends({ watch_id: -1 }),
    "before its start",
  ],
  [
    "progress is due once the member has reached the start",
    (s, ok) =>
      behind(s, { start_revision: ok ? 5 : 4 })
        .requests({ progress_request: {} })
        .wait(1_000_000),
    "a response is due",
  ],
  [
    "a cancellation needs a request",
    (s, ok) =>
      behind(s)
        .requests({ cancel_request: { watch_id: ok ? 0 : 1 } })
        .sends({ canceled: true }),
    "without a reason",
  ],
  [
    "a compaction ends only a watch that it overtook",
    (s, ok) =>
      behind(s)
        .applies("compaction", { revision: ok ? 3 : 2 }, { compacted: ok ? 3 : 2 })
        .sends({ canceled: true, compact_revision: ok ? 3 : 2 }),
    "has not overtaken",
  ],
  [
    "ids are distinct",
    (s, ok) =>
      behind(s)
        .requests({ create_request: { key: "a" } })
        .sends({ created: true, watch_id: ok ? 1 : 0 }),
    "the wrong id",
  ],
  ["an empty range is refused", (s, ok) => behind(s, { range_end: ok ? "b" : "a" }), "was told"],
  [
    "events are sent in time, unless the connection is full",
    (s, ok) => behind(s, {}, !ok).wait(1_000_000),
    "a response is due",
  ],
  [
    "nothing piles up on a full connection",
    (s, ok) => (ok ? drained : () => s)(behind(s, {}, false)).sends(eventsAt(2)),
    "its connection is full",
  ],
];

test.each(RULES.map((rule) => [rule[0], rule] as const))("%s", (_, rule) => {
  expect(verdictsOf("etcd.watch-streams", rule)).toEqual(["", expect.stringContaining(rule[2])]);
});
