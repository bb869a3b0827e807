/** One violation of each rule of the monitor, next to the records that it must accept. */
import { expect, test } from "vitest";
import { TurnoverMonitor } from "./turnover.ts";

const DAY_US = 1_000;
const LEFT = Number.MAX_SAFE_INTEGER;

const member = (name, status = "alive", more = {}) => ({ name, status, epoch: 1, tags: "{}", place: 0, ...more });
const record = (host, about, clock = LEFT) => [host, "membership.record", { host, about, epoch: 1, clock }];
const lists = (...members) => ["a", "turnover.notified", members];
const calls = (call) => ["b", "turnover.called", call];
const returns = (call, isConfirmed, isPremature = false) => [
  "b",
  "turnover.returned",
  { call, isConfirmed, isPremature },
];

/** The nodes a and b, which list each other and whose maps have these backends. */
function watch(steps, { stored = ["a 1", "b 1"], departed = [] } = {}) {
  const monitor = new TurnoverMonitor({ dayUs: DAY_US, lateUs: 10, calmUs: 10 });
  const publish = (host, kind, data, timeUs = 0) => monitor.listens[kind](data, { host, timeUs });
  for (const name of ["a", "b"]) {
    const members = () => [member("a"), member("b"), ...(name === "a" ? departed : [])];
    publish(name, "turnover.started", {
      name,
      members,
      backends: () => ({ own: `${name} 1`, offered: stored, stored }),
    });
    publish(name, "turnover.notified", members());
  }
  for (const step of steps) publish(...step);
  return monitor;
}

test.each([
  [undefined, [calls("leave"), record("b", "b"), record("a", "b"), returns("leave", true), lists(member("b", "left"))]],
  [undefined, [calls("leave"), lists(member("b", "left")), lists(member("b", "alive", { epoch: 2 }))]],
  [undefined, [calls("leave"), lists(member("b", "left")), [...lists(), DAY_US]]],
  [undefined, [calls("withdraw"), returns("withdraw", false)]],
  ["left-has-cause", [lists(member("b", "left"))]],
  ["left-stays", [calls("leave"), lists(member("b", "left")), lists(member("b", "failed"))]],
  ["left-stays", [calls("leave"), lists(member("b", "left")), lists()]],
  ["tags-advance", [2, 1].map((place) => lists(member("b", "alive", { place })))],
  ["calls-persist", [calls("leave"), returns("leave", false, true)]],
  ["leave-is-known", [calls("leave"), record("b", "b"), returns("leave", true)]],
  ["leave-is-known", [calls("leave"), record("b", "b"), record("a", "a"), record("a", "b"), returns("leave", true)]],
  ["withdrawal-is-known", [calls("withdraw"), returns("withdraw", true)]],
])("case %# violates %s", (property, steps) => {
  expect(watch(steps).violations[0]?.property).toBe(property);
});

test("a record that is older than a day must be gone once the nodes have agreed for a while", () => {
  const monitor = watch([record("b", "x", 1), [...record("a", "x", 1), DAY_US]]);
  monitor.fault(["a", "b"], 2 * DAY_US);
  expect(monitor.violations).toEqual([]);
  monitor.fault(["a", "b"], 2 * DAY_US + 10);
  expect(monitor.violations).toMatchObject([{ property: "dead-names-expire", host: "a" }]);
});

test.each([
  [null, [], {}],
  ["a call of b has not returned", [calls("withdraw")], {}],
  ["the live members of a lack b new", [["b", "turnover.tagged", "new"]], {}],
  ["the notifications of a lack b alive {}", [lists(member("a"))], {}],
  ["the backends of a lack b 1", [], { stored: ["a 1"] }],
  ["the members of b lack x failed", [], { departed: [member("x", "failed")] }],
  ["the map of a has the backend x 1, whose node has left", [], { stored: ["x 1"], departed: [member("x", "left")] }],
])("after healing, it reports %s", (fault, steps, options) => {
  expect(watch(steps, options).fault(["a", "b"], 0)).toBe(fault);
});
