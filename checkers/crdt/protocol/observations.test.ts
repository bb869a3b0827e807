import { expect, it } from "vitest";
import { ProtocolMonitor } from "./monitor.ts";
import { counts } from "./script.fixture.ts";

const zeros = { trimmedAt: 0, unacknowledgedCount: 0, heldBackCount: 0, refusedCount: 0, blockedCount: 0 };
const status = { objects: new Map([["", counts("b1")]]), durable: counts(""), ...zeros };
const named = { actor: "a#1", mode: "deltas", key: "", trimmed: "", stateHash: "0123456789abcdef" };

/** The replica starts empty, and then contains an update of b. */
function found(...causes: string[]): string | undefined {
  const limits = { roundUs: 1, roundBytesMax: 1, logCountMax: 1, holdBackCountMax: 1, trimming: null };
  const monitor = new ProtocolMonitor({
    nodes: ["a", "b"],
    mode: "deltas",
    ...limits,
    hasPreconditions: false,
    bucketOf: () => 0,
  });
  const { observations } = monitor.follow("a", 1, { status: () => status }, [
    { ...named, cause: "start", seen: {}, durable: {} },
  ]);
  for (const cause of causes) observations!.observed({ ...named, cause, seen: { "b#1": 1 }, durable: {} });
  observations!.compare(status);
  return monitor.violations[0]?.message;
}

it("demands that every change is observed, with its cause", () => {
  expect(found("merge")).toBeUndefined();
  expect(found()).toBe("a has not observed its present state, {b#1/1}.");
  expect(found("update")).toMatch(/^a observed the merge of a#1/);
});
