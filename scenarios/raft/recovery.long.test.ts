import { afterEach, expect, test, vi } from "vitest";
import { run } from "../../run/execute.ts";
import { Database } from "../../systems/etcd/stored/database.ts";
import { Engine } from "../../systems/ranges/engine/engine.ts";
import { etcdRecovery } from "../etcd/recovery.ts";
import { rangesRecovery } from "../ranges/recovery.ts";

const INPUT = { seed: "1", settings: { beginsInMemory: false, chaosUs: 2_000_000, hasInputChecks: false } };

afterEach(() => vi.restoreAllMocks());

test.each([etcdRecovery, rangesRecovery])("$name holds while nodes convert their directories", async (scenario) => {
  const result = await run(scenario, { ...INPUT, settings: { ...INPUT.settings, beginsInMemory: true } });
  expect(result.verdict).toBe("held");
  expect(result.marks["raft.snapshot-imported"]).toBeGreaterThan(0);
});

async function expectFailure(scenario, message) {
  const result = await run(scenario, INPUT);
  expect(result.verdict).not.toBe("held");
  expect(JSON.stringify(result).match(message)).not.toBeNull();
}

test.each([
  ["loses a key", (writes, head) => [writes.slice(1), head], /the stored key .{1,99} is missing/],
  ["has a wrong size", (writes, head) => [writes, { ...head, size: 1 }], /records a size of 1 bytes/],
  ["forgets the last event", (writes, head) => [writes, { ...head, lastEvent: "" }], /records as the last/],
])("etcd.stored rejects a commit that %s", async (_, change, message) => {
  const { commit } = Database.prototype;
  vi.spyOn(Database.prototype, "commit").mockImplementation(function (...given) {
    return commit.apply(this, change(...given));
  });
  await expectFailure(etcdRecovery, message);
});

test.each([
  ["syncs", false, () => true, /its durable state is at entry/],
  ["pending marks", true, ({ key }) => key[0] !== "p".charCodeAt(0), /the pending mark .{1,99} is missing/],
  ["range deletes", true, ({ type }) => type !== "delete-range", /its engine keeps|still has \d+ entries/],
])("ranges-stored rejects an engine without %s", async (_, sync, isKept, message) => {
  const { write } = Engine.prototype;
  vi.spyOn(Engine.prototype, "write").mockImplementation(function (writes) {
    return write.call(this, writes.filter(isKept), { sync });
  });
  await expectFailure(rangesRecovery, message);
});
