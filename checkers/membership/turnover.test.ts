/** One violation of each rule of the turnover's monitors, next to the records that they must accept. */
import { expect, test } from "vitest";
import { compare } from "../differences.ts";
import { PublishedMonitor } from "./published.ts";
import { TurnoverMonitor } from "./turnover.ts";

const DAY_US = 1_000;
const LEFT = Number.MAX_SAFE_INTEGER;
const WEB = "b web b:80*1";

const member = (name, status = "alive", tags = {}) => ({ name, status, tags });
const record = (host, about, clock = LEFT, more = {}) => [
  host,
  "membership.record",
  { host, about, epoch: 1, clock, ...more },
];
const calls = (name, argument = undefined, host = "b") => [host, "turnover.called", { name, argument }];
const confirmed = (name) => ["b", "turnover.returned", { call: { name }, result: true }];
const registers = (...backends) => ["b", "turnover.registered", backends];
const sends = (count) => [
  "a",
  "membership.boundary",
  { event: { name: "sent", data: { message: { records: Array(count) } } } },
];
/** A step that changes what node a lists or stores, and then polls it. */
const aHas = (state) => ["a", "turnover.polled", state];
const aListsTags = (tags) => aHas({ members: [member("a"), member("b", "alive", tags)] });

/** Feeds the steps to both monitors, which watch the nodes a and b. */
function watch(steps) {
  const cluster = new TurnoverMonitor({ dayUs: DAY_US, lateUs: 10, calmUs: 10, contact: "a", recordsPerMessageMax: 2 });
  const published = new PublishedMonitor();
  const states = {};
  const publish = (host, kind, data, timeUs = 0) => {
    if (kind === "turnover.polled") Object.assign(states[host], data);
    for (const { listens } of [cluster, published]) listens[kind]?.(data, { host, timeUs, incarnation: 1 });
  };
  for (const name of ["a", "b"]) {
    states[name] = { members: [member("a"), member("b")], stored: [] };
    const instance = { name, members: () => states[name].members, stored: () => states[name].stored };
    publish(name, "turnover.started", { instance, tags: {} });
  }
  for (const step of [record("b", "b", 1), record("a", "b", 1), ...steps]) publish(...step);
  return { cluster, published };
}

const leaves = [calls("leave"), record("b", "b"), record("a", "b")];
const tagsTwice = [calls("setTags", { v: "1" }), calls("setTags", { v: "2" })];
const spreads = [registers(WEB), aHas({ stored: [WEB] })];

test.each([
  [undefined, [...leaves, confirmed("leave")]],
  [undefined, [calls("forget", "b", "a"), record("a", "b"), record("a", "b", 1, { epoch: 2 })]],
  [undefined, [...leaves, [...record("a", "b", LEFT, { removed: true }), DAY_US]]],
  [undefined, [...tagsTwice, aListsTags({}), aListsTags({ v: "1" }), aListsTags({ v: "2" }), sends(2)]],
  [undefined, [...spreads, calls("withdraw"), aHas({ stored: [] }), confirmed("withdraw")]],
  [undefined, [...spreads, calls("leave"), aHas({ stored: [] })]],
  ["left-has-cause", [record("a", "b")]],
  ["left-stays", [...leaves, record("a", "b", 2)]],
  ["names-stay", [record("a", "b", 1, { removed: true })]],
  ["left-is-not-probed", [...leaves, ["a", "membership.recommended", "b"]]],
  ["leave-is-known", [calls("leave"), record("b", "b"), confirmed("leave")]],
  ["leave-is-known", [calls("leave", 0, "a"), record("a", "a"), ...leaves, confirmed("leave")]],
  ["message-limit", [sends(3)]],
  ["tags-advance", [...tagsTwice, aListsTags({ v: "2" }), aListsTags({ v: "1" })]],
  ["tags-advance", [...tagsTwice, aListsTags({ v: "2" }), aListsTags({})]],
  ["tags-advance", [aListsTags({ v: "of another boot" })]],
  ["backends-are-registered", [aHas({ stored: [WEB] })]],
  ["backends-are-registered", [...spreads, aHas({ stored: [] })]],
  ["withdrawal-is-known", [...spreads, calls("withdraw"), confirmed("withdraw")]],
])("case %# violates %s", (property, steps) => {
  const { cluster, published } = watch(steps);
  expect([...cluster.violations, ...published.violations][0]?.property).toBe(property);
});

test("a record that is older than a day must be gone once the nodes have agreed for a while", () => {
  const { cluster } = watch([record("b", "x", 1), [...record("a", "x", 1), DAY_US]]);
  cluster.pending(["a", "b"], 2 * DAY_US);
  expect(cluster.violations).toEqual([]);
  cluster.pending(["a", "b"], 2 * DAY_US + 10);
  expect(cluster.violations).toMatchObject([{ property: "dead-names-expire" }]);
});

const aAlsoLists = (other) => aHas({ members: [member("a"), member("b"), other] });

test.each([
  [null, []],
  ["a call of b has not returned", [calls("withdraw")]],
  ['the member list of a: b.tags.v is "old", expected absent', [aListsTags({ v: "old" })]],
  ['the member list of b: x is absent, expected {status: "failed", tags: {}}', [aAlsoLists(member("x", "failed"))]],
  [`the map of a is [], expected ["${WEB}"]`, [registers(WEB)]],
  ["the directories keep writing to the map", [["a", "membership.kv-taken", {}]]],
])("after healing, they report %s", (text, steps) => {
  const { cluster, published } = watch(steps);
  const fault = cluster.pending(["a", "b"], 0) ?? published.pending(0);
  expect(fault && (compare(fault).differences[0]?.text ?? fault.message)).toBe(text);
});
