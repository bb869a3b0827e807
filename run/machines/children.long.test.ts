/** Whole runs of a pool whose child process is killed and paused by the plan. */
import { expect, test } from "vitest";
import { application } from "../../services/index.ts";
import { explained } from "../../tests/explanations/small.fixture.ts";
import { queue, workload } from "../../workloads/index.ts";
import { execute, run } from "../execute.ts";

const pool = (MODE, more) =>
  workload({
    participant: { file: new URL("fixtures/pool.cjs", import.meta.url), env: { MODE } },
    participants: 1,
    writes: { double: (random) => [random.below(100)] },
    model: { initial: () => ({}), double: (_, n) => 2 * n },
    faults: { participants: ["kill-child", "pause-child"] },
    calls: 12,
    timeoutUs: 10_000_000,
    ...more,
  });

async function runsOf(tested) {
  const results = [];
  for (let seed = 1; seed <= 6; seed++) results.push(await run(tested, { seed: `${seed}` }));
  return results;
}
const verdictsOf = async (tested) => new Set((await runsOf(tested)).map(({ verdict }) => verdict));

test("a pool that forgets a killed child's task fails, and only with the kills of its plan", async () => {
  const racy = pool("racy");
  const { input, digest } = (await runsOf(racy)).find(({ verdict }) => verdict === "failed");
  const { result, trace } = await execute(racy, input, { isTracing: true });
  expect(result.digest).toBe(digest);
  expect(trace.filter(({ action }) => action === "host.kill").map(({ host }) => host)).toContain("n1.1002");
  const faults = input.plan.faults.filter(({ kind }) => kind !== "kill-child");
  expect((await run(racy, { ...input, plan: { ...input.plan, faults } })).verdict).toBe("held");
});

test("an explanation names the child that is started, written to and killed", async () => {
  const calls = [{ process: 0, afterUs: 100_000, f: "double", value: [1] }];
  const kill = { kind: "kill-child", hosts: ["n1"], atUs: 370_000, forUs: 1 };
  const { text } = await explained(pool("racy"), calls, [kill]);
  expect(text).toMatch(/n1: writes to n1\.1002.*kill-child of n1\.1002 <- fault.*n1: starts n1\.1003/s);
});

test("a pool that retries the task holds", async () => {
  expect(await verdictsOf(pool("correct"))).toEqual(new Set(["held"]));
});

test("children are hit only if the test allows it, by the kind or by a rate", async () => {
  const faults = { participants: [] };
  expect(await verdictsOf(pool("racy", { faults }))).toEqual(new Set(["held"]));
  const oneMachine = { childKillsPerMillion: 200_000 };
  expect(await verdictsOf(pool("racy", { faults, oneMachine }))).toContain("failed");
});

const sandboxed = (MODE) =>
  queue({
    participant: { file: new URL("fixtures/sandbox.cjs", import.meta.url), env: { MODE } },
    participants: 1,
    limits: { loopStepsMax: 200_000 },
  });

test.each([
  ["correct", "held", ""],
  ["forgets", "failed", "no worker started it"],
  ["computes", "unknown", "n1.1002 loops in"],
])("a queue follows its jobs into a child process (%s)", async (mode, verdict, text) => {
  const result = await run(sandboxed(mode), { seed: "1", settings: { hasFaults: false } });
  expect([result.verdict, JSON.stringify(result.properties)]).toEqual([verdict, expect.stringContaining(text)]);
});

const helper = (participants, more) =>
  workload({
    participant: new URL("fixtures/helper.cjs", import.meta.url),
    participants: 1,
    writes: { store: (random) => [random.below(100)] },
    model: { initial: () => ({}), store: (_, n) => `${n}` },
    faults: { participants },
    calls: 30,
    ...more,
  });

function traceUnder(tested, fault) {
  const calls = [{ process: 0, afterUs: 1_000_000, f: "store", value: [1] }];
  const input = { seed: "1", settings: { chaosUs: 3_000_000 }, workload: calls, plan: { format: 1, faults: [fault] } };
  return execute(tested, input, { isTracing: true });
}

test("generated plans have disk faults although only a child writes", async () => {
  expect(await verdictsOf(helper(["disk-full"]))).toContain("failed");
});

test("a child's write fires a trigger of its parent's host", async () => {
  const when = { on: "disk", name: "write", count: 1, target: "n1" };
  const { trace } = await traceUnder(helper(["kill"]), { kind: "kill", hosts: ["trigger"], when, forUs: 1_000 });
  expect(trace.find(({ action }) => action === "host.kill")?.host).toBe("n1");
});

test("a reset of a host's connections hits those of its child", async () => {
  const server = (host) => void host.net.listen(80, () => ({ onData() {}, onClose() {} }));
  const reset = { kind: "reset", hosts: ["c1"], atUs: 800_000, forUs: 1_000 };
  const { prints } = await traceUnder(helper(["reset"], { server }), reset);
  expect(prints.map(({ text }) => text)).toContain("ECONNRESET");
});

test.each([0, 800_000])("a reader stall of a host from %i us on delays the reads of its child", async (atUs) => {
  const server = (host) =>
    void host.net.listen(80, (connection) => {
      host.timers.after(900_000, () => void connection.write(Uint8Array.of(1)));
      return { onData() {}, onClose() {} };
    });
  const stall = { kind: "reader-stall", hosts: ["c1"], atUs, forUs: 2_500_000 - atUs };
  const { prints } = await traceUnder(helper(["reader-stall"], { server }), stall);
  expect(prints.find(({ text }) => text === "received").timeUs).toBeGreaterThanOrEqual(2_500_000);
});

test("the disk costs of a child count as those of its host, and a shared disk counts once", async () => {
  const calls = [{ process: 0, afterUs: 1_000_000, f: "store", value: [7] }];
  const { costs } = await run(helper([], { writes: { store: () => [7] } }), { seed: "1", workload: calls });
  expect(costs.stored).toBe(1);
  expect(costs.written).toBeGreaterThan(0);
  expect(Object.keys(costs).filter((name) => name.includes("n1"))).toEqual([]);
});

test.each([
  ["a conflict", "409 Conflict", {}],
  ["a timeout", null, { mayWait: ["store"] }],
])("%s of a child's request counts as one of its participant", async (_what, refusal, more) => {
  // The server refuses or ignores a request that overlaps another.
  const server = (host) => {
    let isBusy = false;
    host.net.listen(80, (connection) => ({
      async onData() {
        const reply = (status) => void connection.write(Buffer.from(`HTTP/1.1 ${status}\r\nContent-Length: 0\r\n\r\n`));
        if (isBusy) return void (refusal && reply(refusal));
        isBusy = true;
        await host.timers.sleep(200_000);
        isBusy = false;
        reply("200 OK");
      },
      onEnd: () => connection.close(),
    }));
  };
  const tested = helper([], {
    server,
    participant: new URL("fixtures/asks.cjs", import.meta.url),
    participants: 2,
    ...more,
  });
  // Each participant's first call succeeds, so that no later error is excused as one of its start.
  const calls = [1, 2, 2, 1].map((seconds, i) => ({ process: i % 2, afterUs: seconds * 1e6, f: "store", value: [7] }));
  const result = await run(tested, { seed: "1", workload: calls });
  expect(result.verdict).toBe("held");
});

test.each([
  ["leaky", "invalid"],
  ["correct", "valid"],
])("the timers of a %s cluster worker are %s", async (mode, verdict) => {
  const hosts = { api: { entry: "./fixtures/leaks.cjs", argv: [mode], port: 80 } };
  const tested = application({ name: "leaks", hosts, requests: { "GET /": {} }, comesToRest: true });
  const { properties } = await run(tested, { seed: "1", settings: { hasFaults: false } });
  expect(properties.find(({ name }) => name === "no-leaked-timers")).toMatchObject({ verdict });
});
