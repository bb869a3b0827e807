/** Node guests that cannot restart, or that never wait. */
import { expect, test } from "vitest";
import type { ScenarioDefinition } from "../../run/scenario.ts";
import { run } from "../../run/execute.ts";
import type { GuestOptions } from "../../runtime/guests/boot.ts";
import { guest } from "../../runtime/guests/guest.ts";
import { CALM, immediatesScenario, INPUT, reasonOf, stuckScenario } from "./stuck.fixture.ts";

const limits = { loopStepsMax: 200_000 };

function scenarioOf(MODE: string, more: Partial<ScenarioDefinition> = {}, options: GuestOptions = {}) {
  const program = guest(new URL("./server.cjs", import.meta.url), { env: { MODE }, ...options });
  return stuckScenario(program, { limits, ...more });
}

test.each([
  ["fatal", "Error: cannot open the store"],
  ["clean", "giving up"],
  ["late", "process.exit(3)"],
])("a server that exits at every start fails, after few boots: %s", async (mode, words) => {
  const result = await run(scenarioOf(mode), INPUT);
  expect(reasonOf(result, "no-crash-loop")).toContain(`app exits at every start since its kill at 1000 ms: ${words}\n`);
  expect(result.restarts?.["app"]).toBeLessThan(30);
});

test("a server that only prints the error of its start fails with that error", async () => {
  const reason = reasonOf(await run(scenarioOf("swallows"), INPUT), "liveness");
  expect(reason).toContain("app listens on no port after its restart, and last printed: Error: cannot open the store");
});

test("the back-off does not make a server late that can start just before the deadline", async () => {
  expect((await run(scenarioOf("locked"), INPUT)).verdict).toBe("held");
});

test("a script, and a system that crashes by design, stay unknown", async () => {
  const input = { ...INPUT, settings: { ...INPUT.settings, chaosUs: 10_000_000 } };
  expect((await run(scenarioOf("late", {}, { isScript: true }), input)).verdict).toBe("unknown");
  expect((await run(scenarioOf("late", { uncaughtIsFailure: false }), input)).verdict).toBe("unknown");
});

test.each(["logs", "reads", "awaits", "retries", "recurses", "chains", "ticks", "clock", "timer"])(
  "a loop that never waits fails, and replays: %s",
  async (mode) => {
    const result = await run(scenarioOf(mode), INPUT);
    const reason = reasonOf(result, "endless-loop");
    expect(reason).toMatch(/^app is in a loop .* after its kill at 1000 ms\.\n {4}in .*server\.cjs:\d+/);
    expect(reason?.includes("It prints again and again: attempt")).toBe(mode === "logs");
    expect((await run(scenarioOf(mode), result.input, { isTracing: true })).digest).toBe(result.digest);
  },
);

test("a busy wait for a time ends", async () => {
  expect((await run(scenarioOf("waits"), INPUT)).verdict).toBe("held");
});

test.each([
  ["leaks", "failed"],
  ["waits", "held"],
  ["chunks", "held"],
])("a chain of immediates that %s ends with the verdict %s", async (mode, verdict) => {
  const result = await run(immediatesScenario(mode), CALM);
  expect(result.verdict).toBe(verdict);
  expect(result.events).toBeLessThan(400_000);
  if (verdict === "failed") expect(reasonOf(result, "calls-return")).toMatch(/use\(\) of n1 .* has not returned/);
});

test("a Host program may poll for a timer with immediates", async () => {
  const use = (host) => {
    let hasFired = false;
    host.timers.after(20_000, () => (hasFired = true));
    const poll = (resolve) => (hasFired ? resolve() : setImmediate(poll, resolve));
    return new Promise(poll);
  };
  const scenario = immediatesScenario("", (host) => ({ use: () => use(host) }));
  expect((await run(scenario, CALM)).verdict).toBe("held");
});
