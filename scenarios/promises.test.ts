import { afterEach, expect, test, vi } from "vitest";
import { policyOf } from "../run/definition/fault-policy.ts";
import { run } from "../run/execute.ts";
import { CrdtDocument } from "../systems/crdt/index.ts";
import { OriginList } from "../systems/crdt/lists/origin-list.ts";
import { Subscriptions } from "../systems/membership/kv/subscriptions.ts";
import { loadListed } from "./index.ts";

afterEach(() => vi.restoreAllMocks());

const BRIEF = { nodes: 3, chaosUs: 800_000, hasFaults: false };

async function violations(name, settings = {}, reseeds = []) {
  const { properties } = await run(await loadListed(name), { seed: "1", settings: { ...BRIEF, ...settings }, reseeds });
  return properties.flatMap(({ name, verdict, reason }) => (verdict === "invalid" ? `${name}: ${reason}` : []));
}

function wrap(prototype, method, wrapper) {
  const original = prototype[method];
  vi.spyOn(prototype, method).mockImplementation(function (...args) {
    return wrapper(original.bind(this), ...args);
  });
}

test("a list whose merged deltas forget early inserts fails, although its replicas never get one early", async () => {
  const settings = { type: "fugue-list", mode: "operations", continuesDecoded: false };
  expect(await violations("crdt-lists", settings)).toEqual([]);
  vi.spyOn(OriginList.prototype, "pending").mockReturnValue([]);
  expect(await violations("crdt-lists", settings)).toEqual([expect.stringContaining("crdt-any-order: a new replica")]);
});

test("a document that does not report waiting changes fails", async () => {
  wrap(CrdtDocument.prototype, "receive", (receive, bytes) => receive(bytes) || true);
  expect(await violations("crdt-document", { hasAwkwardListeners: false })).toEqual([
    expect.stringMatching(/^crdt-any-order: a new document that lacks \S+: accepted/),
  ]);
});

test("a listener that gets no event after it has thrown fails, also in reruns with other timing", async () => {
  const settings = { hasAwkwardListeners: true };
  expect(await violations("crdt-document", settings)).toEqual([]);
  wrap(CrdtDocument.prototype, "subscribe", (subscribe, listener) => {
    const cancel = subscribe((event) => {
      try {
        listener(event);
      } catch (error) {
        cancel();
        throw error;
      }
    });
    return cancel;
  });
  for (const seed of ["a", "b", "c"])
    expect(await violations("crdt-document", settings, [{ atEvent: 0, seed }])).toEqual([
      expect.stringContaining("a listener's copy differs after a call"),
    ]);
});

test("a subscriber of membership's map that misses some keys fails, also without the protocol monitor", async () => {
  wrap(Subscriptions.prototype, "changed", (changed, key) => key.startsWith("listener/") && changed(key));
  const settings = { nodes: 7, isObserved: false, isSmall: false, isServed: false };
  expect(await violations("membership", settings)).toEqual([
    expect.stringContaining("a listener of kv.subscribe lacks"),
  ]);
});

test.each([
  ["crdt-maps", { type: "map-of-sets", mode: "deltas" }],
  ["crdt-maps", { type: "map-of-sets", mode: "operations" }],
  ["crdt-maps", { type: "keyed-sets" }],
  ["kv", { transport: "datagrams" }],
  ["kv", { transport: "connections" }],
])("the triggers of %s %o wait for calls that it makes", async (name, own) => {
  const scenario = await loadListed(name);
  const settings = { ...BRIEF, hasFaults: true, ...own };
  const { disk = ["append"], message } = policyOf(scenario.faults, { mode: "deltas", ...settings }).points;
  const triggers = [...disk.map((name) => ({ on: "disk", name })), { on: "message", name: message[0] }];
  const faults = triggers.map((when) => ({ kind: "pause", hosts: ["n1"], when: { ...when, count: 1 }, forUs: 1 }));
  const { unstruck } = await run(
    scenario,
    { seed: "1", settings, plan: { format: 1, faults } },
    { hasMonitors: false },
  );
  expect(unstruck).toEqual([]);
});
