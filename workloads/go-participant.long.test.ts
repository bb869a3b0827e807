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

  test.each(["participant", "server"])("offers actions, a state and assertions as a %s", async (role) => {
    const plan = { format: 1, faults: [{ kind: "action", name: "check", hosts: ["all"], atUs: 500_000, forUs: 1 }] };
    const input = { seed: "go", plan, settings: { chaosUs: 1_000_000 } };
    const generator = ({ random }) => ({ generate: () => random.uint32() });
    const scenarioOf = (...bug) => {
      const servers = role === "server" && {
        server: participant("server", ...bug),
        servers: 2,
        participant: generator,
      };
      return all.uniqueIds({ participants: 2, withinUs: 2e6, participant: participant("offers", ...bug), ...servers });
    };
    const [scenario, steps] = [scenarioOf(), []];
    const watch = (control, ...rest) => {
      control.world.onObservation("step", (_host, _boot, step) => steps.push(step));
      return scenario.watch(control, ...rest);
    };
    const held = await run({ ...scenario, watch }, input);
    const named = ({ properties }, wanted) =>
      properties.flatMap(({ name, verdict }) => (verdict === wanted ? name : []));
    expect(named(held, "valid")).toEqual(expect.arrayContaining(["agree", "states-converge"]));
    expect(JSON.stringify(held)).toContain('"acted"');
    expect(steps).toEqual([{ term: 7 }, { term: 7 }]);
    for (const bug of ["agree", "even", "states-converge", "no-uncaught-error"])
      expect(named(await run(scenarioOf(bug), input), "invalid")).toContain(bug);
  });

  test("keeps the text of a wrapped refusal", async () => {
    const { properties } = await resultOf("counter", {}, "refusing");
    expect(properties.map(({ reason }) => reason).join()).toContain("refused by the participant: no leader");
  });

  test("has one goroutine paused, while the others go on", async () => {
    const scenario = all.uniqueIds({ participants: 1, timeoutUs: 100_000, participant: participant("offers") });
    const when = { on: "code", name: "main.next", count: 1 };
    const plan = { format: 1, faults: [{ kind: "pause", hosts: ["n1"], when, forUs: 900_000 }] };
    const workload = Array(400).fill({ process: 0, afterUs: 10_000, f: "generate", value: null });
    const { trace } = await execute(scenario, { seed: "go", plan, workload }, { isTracing: true });
    const { timeUs } = trace.find(({ data }) => data?.message?.includes("stalls for 900 ms at a lock in main.next"));
    expect(trace.find((it) => it.action === "client.ok" && it.timeUs > timeUs).timeUs).toBeLessThan(timeUs + 900_000);
  });

  test("must use the package seedbed/workload", () => {
    const plain = go(new URL("../runtime/guests/go/fixtures/linux", import.meta.url));
    expect(() => workloads.queue({ participant: plain })).toThrow("Its main must call workload.ServeQueue");
  });
});
