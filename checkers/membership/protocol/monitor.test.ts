/** Scripts of one node, for the obligations that a falsified recording (scenarios/membership) does not reach. */
import { expect, test } from "vitest";
import { ProtocolMonitor } from "./monitor.ts";

const MS = 1_000;
const ROUNDS = { startUs: 0, roundUs: 100 * MS, lateUs: 300 * MS };
const PING = {
  kind: "ping",
  ping: { ...ROUNDS, patience: [{ aboveNodes: 0, maxMs: 1_000, baseMillionths: 1_007_000 }] },
};
const SWIM = { kind: "swim", swim: { ...ROUNDS, directUs: 300 * MS } };
const NEVER_US = 1e12;
const LIMITS = {
  overlay: { saveUs: NEVER_US },
  detector: PING,
  gm: {
    refreshUs: NEVER_US,
    trimAfterUs: NEVER_US,
    trimEveryUs: 0,
    updateUs: 0,
    resyncUs: NEVER_US,
    digestUs: 0,
    floodUs: 50 * MS,
  },
  routes: { advertiseBurst: 2, advertiseUs: NEVER_US },
  multicast: { announceUs: 0, announceTimes: 0, graftUs: 0, keepUs: 5e6, keepCountMax: 9, missingMax: 9, windowMax: 9 },
  kv: { pendingMax: 9, rejectBytes: 9, flushUs: 10 * MS },
};

/** A step is a list of records, or a number of milliseconds that pass. The node is n1, and its neighbour is n2. */
function violationsOf(steps, limits = {}) {
  let timeUs = 0;
  const monitor = new ProtocolMonitor({ ...LIMITS, ...limits }, () => timeUs);
  monitor.up("n1", 1);
  monitor.healed();
  for (const step of [view("n2"), ...steps]) {
    if (typeof step === "number") timeUs += step * MS;
    else for (const [kind, record] of step) monitor.listens[kind](record, { host: "n1", timeUs });
  }
  monitor.finish(timeUs);
  return monitor.violations.map(({ message }) => message);
}

const observe = (kind, record) => [[`membership.${kind}`, record]];
const event = (name, data) => observe("boundary", { event: { name, data } });
const sends = (layer, message) => event("sent", { layer, peer: "n2", message });
const gets = (layer, message) => [...event("received", { layer, peer: "n2", message }), ...event("handled", null)];
const view = (...active) => observe("view", { active });
const record = (about, epoch, clock, ...activeView) => observe("record", { about, epoch, clock, activeView });
const pause = (ms) => [[["host.paused", "n1"]], ms, [["host.resumed", "n1"]]];

const OWN = record("n1", 1, 1, "n2");
const LOST = gets("gm", { type: "records", records: [{ node: "n1", epoch: 5, clock: 1, activeView: [] }] });
const digest = (clock) => gets("gm", { type: "digest", versions: [{ node: "n3", epoch: 1, clock }] });
const RECORDS = sends("gm", { type: "records", records: [{ node: "n3" }] });
const NAME = { origin: "n3", boot: 1, number: 1 };
const PACKET = { type: "packet", packet: NAME };
const HAVE = gets("multicast", { type: "have", names: [NAME] });
const GRAFT = { type: "graft", names: [NAME] };
const reach = (...reachable) => observe("reach", { reachable });
const TRIM = { gm: { ...LIMITS.gm, trimAfterUs: 100 * MS } };
const TRIMMED = observe("record", { about: "n3", removed: true });

/** The duty, what causes it, what meets it, and other limits. */
const DUTIES = [
  ["make a record of its changed view", [OWN, view()], record("n1", 1, 2)],
  ["refresh its record", [OWN], record("n1", 1, 2, "n2"), { gm: { ...LIMITS.gm, refreshUs: 100 * MS } }],
  ["move above an epoch", [OWN, LOST], record("n1", 6, 1, "n2")],
  ["trim the stale record of n3", [record("n3", 1, 1)], TRIMMED, TRIM],
  ["ask for the newer record of n3", [digest(1)], sends("gm", { type: "want", nodes: ["n3"] })],
  ["send n2 the records", [record("n3", 1, 2), digest(1)], RECORDS],
  ["send n2 the records", [record("n3", 1, 2), gets("gm", { type: "want", nodes: ["n3"] })], RECORDS],
  ["advertise a change", [OWN], reach("n1", "n2"), { routes: { advertiseBurst: 2, advertiseUs: 0 } }],
  ["ask for the announced packet", [HAVE], gets("multicast", PACKET)],
  ["ask again for the announced packet", [HAVE, sends("multicast", GRAFT)], sends("multicast", GRAFT)],
  ["send the requested packet", [gets("multicast", PACKET), gets("multicast", GRAFT)], sends("multicast", PACKET)],
];

test.each(DUTIES)("a node must %s within a bound", (action, causes, deed, limits) => {
  expect(violationsOf([...causes, 2_100], limits)).toEqual([expect.stringContaining(`n1 did not ${action}`)]);
  expect(violationsOf([...causes, 900, deed, 1_200], limits)).toEqual([]);
});

test("a bound begins again after a pause", () => {
  expect(violationsOf([OWN, view(), 900, ...pause(5_000), 900])).toEqual([]);
  expect(violationsOf([OWN, view(), 900, ...pause(5_000), 1_100])).toHaveLength(1);
});

test("a node must not trim a fresh record", () => {
  const steps = [record("n3", 1, 1), 10, TRIMMED];
  expect(violationsOf(steps, TRIM)).toEqual([expect.stringContaining("trimmed the record of n3 after 10000 us")]);
});

test("a node must not stay below an epoch that it has lost", () => {
  expect(violationsOf([OWN, LOST, record("n1", 2, 1, "n2")])).toEqual([expect.stringContaining("lost epoch 5")]);
});

test("advertisements may come in a burst, but not in a flood", () => {
  expect(violationsOf(Array(3).fill(reach("n1")))).toEqual([]);
  expect(violationsOf(Array(5).fill(reach("n1")))).toEqual([expect.stringContaining("more than 2 changes at once")]);
});

test("records are flooded in rounds, each of which may have many messages", () => {
  const rounds = (gapMs) => Array(5).fill([RECORDS, RECORDS, gapMs]).flat(1);
  expect(violationsOf(rounds(25))).toEqual([]);
  expect(violationsOf(rounds(1))).toEqual([expect.stringContaining("far more often than once in 50000 us")]);
});

test("a kept packet must expire", () => {
  const offerAfter = (ms) => [gets("multicast", PACKET), ms, sends("multicast", { type: "have", names: [NAME] })];
  expect(violationsOf(offerAfter(10_000))).toEqual([]);
  expect(violationsOf(offerAfter(12_000))).toEqual([expect.stringContaining("still offers n3#1/1")]);
});

test("the changes of a key are reported in batches", () => {
  const change = (count) => [
    ...observe("kv-taken", { key: "k", clock: { a: count } }),
    ...event("notified", { id: 0, kind: "changed", entries: [{ key: "k", clock: { a: count } }] }),
  ];
  const first = [event("subscribed", { id: 0, prefix: "" }), change(1)];
  expect(violationsOf([...first, 10, change(2)])).toEqual([]);
  expect(violationsOf([...first, 1, change(2)])).toEqual([expect.stringContaining("again after 1000 us")]);
});

test("a ping's timeout must not expire during the node's own pause", () => {
  const ping = sends("ping", { kind: "ping", sequence: 1 });
  const down = observe("down", { peer: "n2", reason: "ping", sinceUs: 0 });
  expect(violationsOf([ping, 900, ...pause(100), down])).toEqual([]);
  expect(violationsOf([ping, 900, ...pause(200), down])).toEqual([expect.stringContaining("its own pause")]);
});

const swim = (kind, incarnation, news = []) => ({ kind, sequence: 1, incarnation, news });
const fact = (kind, condition, version) => observe("detector", { kind, peer: "n2", condition, version });
const swimViolationsOf = (steps) => violationsOf(steps, { detector: SWIM });

test("SWIM does not suspect a neighbour at the end of a long pause", () => {
  const [ping, suspicion] = [sends("swim", swim("ping", 1)), fact("heard", "suspect", 1)];
  expect(swimViolationsOf([ping, 600, ...pause(200), suspicion])).toEqual([]);
  expect(swimViolationsOf([ping, 600, ...pause(900), suspicion])).toEqual([expect.stringContaining("its own pause")]);
});

test("SWIM believes a refutation", () => {
  const death = fact("concluded", "dead", 1);
  expect(swimViolationsOf([gets("swim", swim("ping", 1)), death])).toEqual([]);
  expect(swimViolationsOf([gets("swim", swim("ping", 2)), death])).toEqual([expect.stringContaining("refutation")]);
});

test("SWIM refutes an accusation within a bound", () => {
  const accusation = gets("swim", swim("ping", 1, [{ node: "n1", condition: "suspect", incarnation: 1 }]));
  const accused = [fact("own", undefined, 1), accusation];
  expect(swimViolationsOf([...accused, 900, fact("own", undefined, 2), 1_200])).toEqual([]);
  expect(swimViolationsOf([...accused, 2_100])).toEqual([expect.stringContaining("did not refute")]);
});

test("SWIM repeats its accusation to a peer that it keeps answering", () => {
  const acks = (news) => [fact("heard", "dead", 1), ...Array(3).fill(sends("swim", swim("ack", 1, news)))];
  expect(swimViolationsOf(acks([{ node: "n2", condition: "suspect", incarnation: 1 }]))).toEqual([]);
  expect(swimViolationsOf(acks([]))).toEqual([expect.stringContaining("no chance to refute")]);
});
