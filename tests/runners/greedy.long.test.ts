import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Pool, type PoolResult } from "../../campaign/workers/pool.ts";
import { RunClock } from "../../campaign/workers/run-clock.ts";
import { runCampaign } from "../../campaign/run-campaign.ts";
import { startRunner } from "../../campaign/workers/runner-process.ts";
import { WATCHDOG_DESCRIPTOR } from "../../runtime/processes/watchdog.ts";
import { selectScenarios } from "../../campaign/catalog.ts";
import type { RunLine } from "../../campaign/store/store.ts";

const FILE = fileURLToPath(new URL("./greedy.scenarios.ts", import.meta.url));

beforeEach(() => {
  vi.stubEnv("SEEDBED_TEST_HANG_MS", "3000");
  return vi.unstubAllEnvs;
});

test.each([
  ["sync-loop", "killed: time"],
  ["promise-loop", "killed: time"],
  ["large-array", "killed: memory"],
  ["off-heap", "killed: memory"],
])("a run that %ss is killed, fails when it is repeated, and no other is lost", async (name, reason) => {
  const selected = (await selectScenarios({ arguments: [FILE] })).filter(({ scenario }) => scenario.name === name);
  const entry = selected[0]!;
  const lines: RunLine[] = [];
  const notices: string[] = [];
  if (reason === "killed: memory") vi.unstubAllEnvs();
  const { report, exitCode } = await runCampaign({
    scenarios: selected,
    runs: ["1", "2", "bad", "4", "5"].map((seed) => ({
      entry,
      input: { seed, ...(seed === "bad" ? { settings: { isArmed: true } } : {}) },
      isCorpus: false,
    })),
    base: null,
    seedsText: "1,2,bad,4,5",
    // The first run of a worker has a longer time limit, within which a loop is found without a kill.
    workers: reason === "killed: time" ? 1 : 2,
    runMsMax: reason === "killed: time" ? 3_000 : 60_000,
    residentMbMax: 600,
    store: null,
    onEvent: (event) => {
      if (event.type === "run") lines.push(event.line);
      if (event.type === "notice") notices.push(event.message);
    },
  });
  expect(lines.find(({ seed }) => seed === "bad")).toMatchObject({ verdict: "failed", digest: null });
  expect(notices).toContainEqual(expect.stringMatching(`${name}, seed "bad": ${reason}.*; it is repeated alone`));
  const { properties } = lines.find(({ seed }) => seed === "bad")!;
  const why = reason === "killed: time" ? "used 3 s of processor time" : "filled the heap";
  expect(properties).toMatchObject([{ name: "endless-loop", reason: expect.stringContaining(why) }]);
  expect(properties[0]?.reason).toMatch(/n1 began.*\n +in .*greedy.scenarios.ts:\d+/);
  expect(
    lines
      .filter(({ verdict }) => verdict === "held")
      .map(({ seed }) => seed)
      .sort(),
  ).toEqual(["1", "2", "4", "5"]);
  expect(report.totals).toMatchObject({ runs: 5, failed: 1, unknown: 0 });
  expect(exitCode).toBe(1);
});

test("a run that is killed after the time limit is not tried again", async () => {
  const scenarios = await selectScenarios({ arguments: [`${FILE}#sync-loop`] });
  const runs = [{ entry: scenarios[0]!, input: { seed: "bad", settings: { isArmed: true } }, isCorpus: false }];
  const limits = { workers: 1, runMsMax: 400, timeLimitMs: 500 };
  // The campaign's time passes only when the run is being killed, however long its worker took to start.
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const killing = vi.spyOn(RunClock.prototype, "advice").mockImplementation(() => {
    vi.advanceTimersByTime(limits.timeLimitMs);
    return [];
  });
  onTestFinished(() => {
    killing.mockRestore();
    vi.useRealTimers();
  });
  const lines: RunLine[] = [];
  const onEvent = (event) => event.type === "run" && lines.push(event.line);
  const given = { scenarios, runs, base: null, seedsText: "bad", store: null, onEvent };
  const { report } = await runCampaign({ ...given, ...limits });
  expect(lines[0]?.settings).toMatchObject({ isArmed: true, chaosUs: expect.any(Number) });
  expect(report.scenarios[0]?.unknowns[0]?.reason).toMatch(/^killed: time, with no time to try again/);
});

test("a runner in an endless loop ends when its parent is gone", async () => {
  vi.unstubAllEnvs();
  const runner = startRunner({});
  try {
    const input = { seed: "1", settings: { isArmed: true } };
    runner.send({ type: "job", job: { id: 0, scenario: { name: "sync-loop", file: FILE }, input } });
    await new Promise<void>((resolve) => runner.on("message", ({ type }: never) => type === "settings" && resolve()));
    // The death of the parent closes its end.
    runner.stdio[WATCHDOG_DESCRIPTOR]?.destroy();
    expect(await once(runner, "exit")).toEqual([null, "SIGKILL"]);
  } finally {
    runner.kill("SIGKILL");
  }
});

test("a slow run ends at its scenario's limit unless the campaign has one, is not called a loop, and names its calls", async () => {
  const killedAt = async (runMsMax?: number): Promise<PoolResult> => {
    const results: PoolResult[] = [];
    const pool = new Pool({ workers: 1, runMsMax, residentMbMax: 900, onResult: (_, result) => results.push(result) });
    const options = { hasMonitors: true, isDeepChecking: false, isTracing: false };
    await pool.run([{ id: 0, scenario: { name: "slow", file: FILE }, input: { seed: "1" }, ...options }]);
    pool.close();
    return results[0]!;
  };
  const limits = vi.spyOn(RunClock.prototype, "advice");
  const advice = expect.stringMatching(/^The run is slow/);
  const openCalls = expect.stringMatching(/^client c1 waits for noop since/);
  expect(await killedAt()).toMatchObject({ reason: "killed: time", advice, openCalls });
  expect(await killedAt(1)).toMatchObject({ reason: "killed: time" });
  expect(limits.mock.contexts.map((clock) => (clock as RunClock).limitMs)).toEqual([3_000, 1]);
  limits.mockRestore();
});
