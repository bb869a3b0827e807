import { expect, test } from "vitest";
import { unsettled } from "./accounting.ts";
import { conflict, paramsOf } from "./model.ts";
import { PROPERTIES } from "./properties.ts";
import { FUNCTION, ORDERS, Script } from "./script.fixture.ts";

const SYNC = { ...ORDERS, type: "sync", path: "/users/:id" };
const OK = { total: 1, delivered: 1 };

function spoiled(s: Script): Script {
  return s.ask("PUT", "/v1/spaces/a/subscriptions/s1", ORDERS, "g2").commit("in/a/subscriptions/s1", ORDERS, 2);
}

function guarded(s: Script): Script {
  return s.write("PUT", "in/a/eventtypes/order", { name: "order", authorizerId: "f" });
}

test("a correct history breaks no property, and each property judges some of it", () => {
  const s = new Script(true);
  guarded(s).emit("e1").call("e1", null, 200).respond(202, 1).call("e1", "s1", 200).status(OK).cache();
  s.emit("e2").call("e2", null, 403).respond(403).signal().exit(OK);
  expect(s.violated()).toEqual([]);
  expect(s.monitors.filter(({ judged }) => judged!() === 0).map(({ name }) => name)).toEqual([]);
});

test("a removed subscription may be called within the bound, and a killed instance owes nothing", () => {
  const s = new Script(false).emit("e1").respond(202, 1).emit("e2").respond(202, 1);
  s.write("DELETE", "in/a/subscriptions/s1", null, "g2").wait(900).call("e1", "s1", 200).kill();
  expect(s.violated()).toEqual([]);
});

test("an idle connection that a function has ended explains one failed call that was never written", () => {
  const called = (): Script =>
    ["e1", "e2", "e3"].reduce((s, id) => s.emit(id).respond(202, 1), new Script(false)).call("e1", "s1", 200);
  const counts = { total: 3, delivered: 1, failed: 1, dropped: 1 };
  expect(called().hangUp().status(counts).violated()).toEqual([]);
  expect(called().abandon().hangUp().status(counts).violated()).toEqual(["accounted"]);
  const twice = { ...counts, failed: 2, dropped: 0 };
  expect(called().hangUp().hangUp().status(twice).violated()).toEqual(["accounted"]);
});

const REJECTED: readonly [property: string, what: string, play: (s: Script) => unknown][] = [
  ["no-dangling-reference", "a subscribed function is deleted", (s) => s.write("DELETE", "in/a/functions/f", null)],
  ["no-dangling-reference", "a space with records is deleted", (s) => s.write("DELETE", "spaces/a", null)],
  [
    "one-sync-subscriber",
    "two paths overlap",
    (s) =>
      s.write("POST", "in/a/subscriptions/x", SYNC).write("POST", "in/a/subscriptions/y", { ...SYNC, path: "/*all" }),
  ],
  ["configuration", "an update creates a record", (s) => s.write("PUT", "in/a/functions/g", { functionId: "g" })],
  ["configuration", "a change that nobody asked for", (s) => s.commit("spaces/b", { name: "b" })],
  ["configuration", "a lost change", (s) => s.ask("POST", "/v1/spaces", { name: "b" }).answer(200, { revision: 9 })],
  ["configuration", "a refusal without a cause", (s) => s.ask("POST", "/v1/spaces", { name: "b" }).answer(409, {})],
  [
    "configuration",
    "a refused change takes effect later",
    (s) => s.ask("POST", "/v1/spaces", { name: "b" }).answer(503, {}).commit("spaces/b", { name: "b" }),
  ],
  ["configuration", "a stale read", (s) => s.ask("GET", "/v1/spaces").answer(200, { spaces: [] })],
  [
    "configuration",
    "a malformed subscription may need a deleted function",
    (s) => spoiled(s.write("POST", "in/a/functions/g", { functionId: "g" })).write("DELETE", "in/a/functions/g", null),
  ],
  ["subscribed", "a call for a malformed subscription", (s) => spoiled(s).wait(1_100).emit("e1").call("e1", "s1", 200)],
  ["at-most-once", "a repeated call", (s) => s.emit("e1").respond(202, 1).call("e1", "s1", 500).call("e1", "s1", 200)],
  ["within-space", "a call in another space", (s) => s.emit("e1").call("e1", "s1", 200, { path: "/b/f" })],
  ["authorized", "a call after a refusal", (s) => guarded(s).emit("e1").call("e1", null, 403).call("e1", "s1", 200)],
  ["authorized", "a call without asking", (s) => guarded(s).emit("e1").call("e1", "s1", 200)],
  [
    "subscribed",
    "a call after the bound",
    (s) => s.emit("e1").write("DELETE", "in/a/subscriptions/s1", null, "g2").wait(1_100).call("e1", "s1", 200),
  ],
  [
    "subscribed",
    "a call to a former URL",
    (s) =>
      s
        .write("PUT", "in/a/functions/f", { ...FUNCTION, url: "http://f1/a/new" })
        .emit("e1")
        .call("e1", "s1", 200),
  ],
  ["intact", "another body", (s) => s.emit("e1").call("e1", "s1", 200, { body: "other" })],
  ["intact", "an invented event", (s) => s.call("e1", "s1", 200)],
  ["responses", "a forgotten subscription", (s) => s.emit("e1").respond(202, 0)],
  ["responses", "429 with an empty backlog", (s) => s.emit("e1").respond(429)],
  ["responses", "a call of a refused event", (s) => s.emit("e1").respond(503).call("e1", "s1", 200)],
  ["accounted", "an uncounted delivery", (s) => s.emit("e1").respond(202, 1).status({})],
  ["accounted", "delivered without an answer", (s) => s.emit("e1").respond(202, 1).call("e1", "s1", 500).status(OK)],
  ["accounted", "failed without a call", (s) => s.emit("e1").respond(202, 1).status({ total: 1, failed: 1 })],
  ["accounted", "an exit with work left", (s) => s.emit("e1").respond(202, 1).signal().exit({ total: 1, pending: 1 })],
  ["limits", "too many calls", (s) => s.emit("e1").emit("e2").call("e1", "s1", null).call("e2", "s1", null)],
  ["limits", "a call is given up early", (s) => s.emit("e1").call("e1", "s1", null).wait(100).abandon()],
  ["drains", "an event after SIGTERM", (s) => s.signal().wait(1).emit("e1").respond(202, 1)],
  ["drains", "a drain without end", (s) => s.signal().wait(2_100).kill()],
  ["caches", "a missing record", (s) => s.cache((records) => records.delete("in/a/functions/f"))],
  ["caches", "a cache that goes back", (s) => s.status({}).status({}, 2)],
  ["exactly-once", "a drop without a cause", (s) => s.emit("e1").respond(202, 1).status({ total: 1, dropped: 1 })],
];

test.each(REJECTED)("%s rejects %s", (property, _what, play) => {
  const script = new Script(true);
  play(script);
  expect(script.violated()).toContain(property);
});

test("every property has a history that it rejects", () => {
  expect(new Set(REJECTED.map(([property]) => property))).toEqual(new Set(PROPERTIES));
});

test("an instance is behind until it shows the last revision, and unsettled until it has counted its deliveries", () => {
  const s = new Script(false).status({}).cache().write("POST", "spaces/b", { name: "b" }, "g2");
  expect(s.caches.behind("g1")).toBe("the cache of g1 is at revision 5, and the store at 6");
  expect(s.cache().caches.behind("g1")).toBeNull();
  s.emit("e1").respond(202, 1).wait(1).status({ total: 1, pending: 1 });
  expect(unsettled(s.traffic, "g1")).toBe("g1 has unfinished deliveries");
  expect(unsettled(s.call("e1", "s1", 200).status(OK).traffic, "g1")).toBeNull();
});

test("two patterns conflict exactly if some path matches both", () => {
  const below = (parts: readonly string[], prefixes: readonly string[]): string[] =>
    prefixes.flatMap((prefix) => parts.map((part) => `${prefix}/${part}`));
  const [one, onePath] = [below(["a", "b", ":x"], [""]), below(["a", "b", "c"], [""])];
  const patterns = ["/", ...one, ...below(["a", ":y"], one), ...below(["*rest"], ["", ...one])];
  const paths = ["/", ...onePath, ...below(["a", "b", "c"], onePath)];
  const entry = (id: string, path: string) => ({ space: "a", kind: "subscriptions", id, fields: { ...SYNC, path } });
  for (const a of patterns)
    for (const b of patterns) {
      const isShared = paths.some((path) => paramsOf(a, path) !== null && paramsOf(b, path) !== null);
      expect(conflict(entry("x", a), entry("y", b)), `${a} and ${b}`).toBe(isShared);
    }
});
