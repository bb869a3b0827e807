import { describe, expect, test } from "vitest";
import { record } from "../explain/reruns/recording.ts";
import { execute, run } from "../run/execute.ts";
import { go } from "../runtime/guests/go/go.ts";
import { has } from "../tests/setup/programs.ts";
import * as all from "./index.ts";

const workloads = { ...all };
const ALWAYS = { kind: "boolean", truePerMillion: 1_000_000, about: "always on" };
const SUM = { initial: () => [0], add: (sum, amount) => void (sum[0] += amount), read: ([sum]) => sum };

const participant = (...argv) => go(new URL("./fixtures/participant", import.meta.url), { argv });

async function resultOf(name, fields, ...argv) {
  const definition = { participants: 1, withinUs: 5_000_000, faults: { participants: ["pause"] }, ...fields };
  return run(workloads[name]({ ...definition, participant: participant(...argv) }), { seed: "go" });
}

describe.runIf(has("go"))("a participant in Go", () => {
  test.each([
    ["keyValue", { hasCas: true }, "linearizable"],
    ["lock", { participants: 2, overlapUs: 100_000 }, "one-holder"],
    ["election", { participants: 2, overlapUs: 1_000_000 }, "one-leader"],
    ["membership", { participants: 2 }, "live-members-seen"],
    ["uniqueIds", { guarantee: "increasing" }, "linearizable"],
    ["queue", {}, "at-least-once"],
    ["pubSub", {}, "best-effort"],
    ["rateLimit", { limit: 1, windowUs: 1_000_000 }, "within-limit"],
    ["transactions", {}, "list-append"],
    ["set", {}, "set-full"],
    ["replicas", {}, "replicas-converge"],
    ["counter", {}, "counter-bounds"],
    ["workload", { writes: { add: () => [2] }, reads: { read: () => [] }, model: SUM }, "linearizable"],
  ])("holds %s, and fails it with a bug", async (name, fields, property) => {
    const violated = ({ properties }) => properties.filter(({ verdict }) => verdict !== "valid");
    const held = await resultOf(name, fields, name);
    expect([held.verdict, violated(held)]).toEqual(["held", []]);
    expect((await resultOf(name, fields, name)).digest).toBe(held.digest);
    const failed = await resultOf(name, fields, name, "bug");
    expect(violated(failed)).toContainEqual(expect.objectContaining({ name: property, verdict: "invalid" }));
  });

  test.each(["queue", "pubSub"])("gets the name of its %s", async (name) => {
    const fields = { names: ["a", "b"], settings: { hasTwoNames: ALWAYS } };
    expect((await resultOf(name, fields, name)).verdict).toBe("held");
  });

  test("updates items", async () => {
    const fields = { hasItemUpdates: true, settings: { updatesItems: ALWAYS } };
    expect((await resultOf("replicas", fields, "records")).verdict).toBe("held");
    const { properties } = await resultOf("replicas", fields, "records", "bug");
    expect(properties.map(({ reason }) => reason).join()).toContain('without the field "kind"');
  });

  test.each([
    ["counter", "it calls workload.ServeCounter, and not workload.ServeLock."],
    ["badToken", "Token must be a func(int) int64, and is a func(int) uint64."],
    ["badReceiver", "Holds has a pointer receiver, so pass a *main.badReceiver."],
  ])("is refused as a lock: %s", async (name, message) => {
    await expect(resultOf("lock", { participants: 2, overlapUs: 0 }, name)).rejects.toThrow(message);
  });

  test("says what is wrong at rest, and a recording has its stacks and the same digest", async () => {
    const scenario = all.counter({ participants: 1, withinUs: 2_000_000, participant: participant("leaky") });
    const input = { seed: "go" };
    const traced = (variant) => execute(variant, input, { isTracing: true });
    const { outcome, waiting } = await record(traced, scenario, new Set(), 0);
    expect(outcome.result.digest).toBe((await run(scenario, input)).digest);
    expect(outcome.result.properties.map(({ reason }) => reason).join()).toContain("n1 says: a goroutine is left");
    expect(waiting.get("n1")).toEqual([
      {
        count: expect.any(Number),
        state: "chan send",
        calls: [expect.stringMatching(/^main\.leaky\.AtRest.*main\.go:\d+\)$/)],
      },
    ]);
  });

  test("must use the package seedbed/workload", () => {
    const plain = go(new URL("../runtime/guests/go/fixtures/linux", import.meta.url));
    expect(() => workloads.queue({ participant: plain })).toThrow("Its main must call workload.ServeQueue");
  });
});
