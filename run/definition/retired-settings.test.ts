/** Stored inputs of earlier releases. */
import { expect, test } from "vitest";
import { keyValue } from "../../workloads/index.ts";
import { echo, outcomeOf } from "../../workloads/calls/calls.fixture.ts";
import { run } from "../execute.ts";
import { resolveSettings } from "../settings.ts";
import { predates, withEarlierFailovers, withoutRetired } from "./retired-settings.ts";

const working = (more) => echo(() => 1, more);

test("a stored input runs as it would without its retired settings", async () => {
  const { input } = await run(working(), { seed: "1", plan: { format: 1, faults: [] } });
  const stored = { ...input, settings: { ...input.settings, hasFixes07: false, followsLinux: true, isShort: true } };
  expect(await run(working(), stored)).toEqual(await run(working(), input));
});

test("a retired setting of a part is dropped, but a scenario keeps its own of that name", () => {
  const settings = { nodes: 3, "a.findsStuck": true, isStrict: false };
  expect(withoutRetired(settings, {})).toEqual({ nodes: 3 });
  expect(withoutRetired(settings, { isStrict: {} })).toEqual({ nodes: 3, isStrict: false });
});

test("--set refuses a retired setting", () => {
  expect(() => resolveSettings(working(), "1", { hasFixes09: "false" })).toThrow(/has no setting/);
});

test.each([
  ["0.9.0", {}, true],
  ["0.10.0", {}, false],
  ["0.12.0", {}, false],
  ["0.11.0", { hasFixes010: false }, true],
  ["0.11.0", { hasFixes010: true }, false],
])("a repro of %s with %j predates 0.10.0: %s", (version, settings, expected) => {
  expect(predates("0.10.0", version, settings)).toBe(expected);
});

const FAILOVER = { kind: "redis-failover", primary: "dies", lagUs: 300, atUs: 1_000, forUs: 500 };
const EARLIER = { ...FAILOVER, atUs: 700, forUs: 800 };
const WORKLOAD = { hasUnreliableNetwork: {} };

test.each([
  ["of this release", {}, {}, FAILOVER],
  ["of 0.10.0", { hasFixes010: true }, {}, EARLIER],
  ["of 0.11.0", { hasFixes011: true, hasUnreliableNetwork: false }, WORKLOAD, FAILOVER],
  ["of 0.11.0 with older defaults", { hasFixes011: true }, WORKLOAD, EARLIER],
])("the failover of an input %s", (_, settings, spec, expected) => {
  expect(withEarlierFailovers({ format: 1, faults: [FAILOVER] }, settings, spec).faults).toEqual([expected]);
});

test("a triggered failover begins before the time at which it took place, and never before the run", () => {
  const { atUs: _, ...untimed } = FAILOVER;
  const fault = { ...untimed, when: { on: "mark", name: "m" }, struck: { timeUs: 200 } };
  const { faults } = withEarlierFailovers({ format: 1, faults: [fault] }, { hasFixes010: true }, {});
  expect(faults).toEqual([{ ...untimed, atUs: 0, lagUs: 200, forUs: 700 }]);
});

test("a participant that forwards every function, with a state() that returns nothing, gets only a warning", async () => {
  const values = new Map();
  const functions = { read: (key) => values.get(key), write: (key, value) => void values.set(key, value) };
  const participant = () => ({ ...functions, state: (...args) => values.get(args[0]) });
  const { verdict, warnings } = await outcomeOf(keyValue({ participant }));
  expect([verdict, warnings]).toEqual(["held", [expect.stringContaining("may need arguments")]]);
});
