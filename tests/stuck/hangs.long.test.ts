/** Events that never end, in this process, which must go on working after each. */
import { expect, test, vi } from "vitest";

vi.stubEnv("SEEDBED_TEST_HANG_MS", "300");
const { execute } = await import("../../run/execute.ts");
const { scenario } = await import("../../run/scenario.ts");
const { validVerdict } = await import("../../run/checks.ts");
const { knownLoopOf } = await import("../../run/stuck/hangs.ts");
const { CALM, immediatesScenario, reasonOf } = await import("./stuck.fixture.ts");
const { guest } = await import("../../runtime/guests/guest.ts");
const { projects } = await import("../../runtime/guests/project.fixture.ts");
const { cpuUsage } = process;

function compute(ms: number): void {
  const usedMs = ({ user, system } = cpuUsage()) => (user + system) / 1000;
  for (const endMs = usedMs() + ms; usedMs() < endMs; );
}

function doing(act, more = {}) {
  return scenario({
    name: "doing",
    title: "one callback",
    nodeNames: ["n1"],
    faults: { kinds: [] },
    node: () => (host) => void host.timers.after(1_000, () => act(host)),
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1_000, f: "noop", value: null }],
    checks: [{ name: "any", check: () => validVerdict("any", 1) }],
    ...more,
  });
}

const LOOPS = {
  computes() {
    for (;;);
  },
  async awaits() {
    for (;;) await null;
  },
  chains() {
    for (let i = 0; i < 10_000; i++);
    void Promise.resolve().then(LOOPS.chains);
  },
  ticks(host) {
    for (let i = 0; i < 10_000; i++);
    for (let i = host ? 2 : 1; i > 0; i--) process.nextTick(LOOPS.ticks);
  },
  catches(host) {
    for (;;)
      try {
        host.log("again");
        throw new Error("again");
      } catch {}
  },
};

test.each(Object.keys(LOOPS))(
  "a loop that %s fails with its frame, and leaves later runs as they were",
  async (name) => {
    const calm = async () => (await execute(doing(Boolean), { seed: "1" })).result;
    const before = await calm();
    const { result, trace } = await execute(doing(LOOPS[name]), { seed: "1" }, { isTracing: true });
    expect(result).toMatchObject({ verdict: "failed", digest: null, properties: [{ name: "endless-loop" }] });
    expect(knownLoopOf(result).knownLoop).toContain(name);
    expect(trace.length).toBeLessThan(100);
    expect(await calm()).toEqual(before);
  },
);

test("a guest's loop that only computes fails with its frame", async () => {
  const { result } = await execute(immediatesScenario("computes"), CALM);
  expect(reasonOf(result, "endless-loop")).toMatch(/^an event never ends\n.*\n +in .*computes .*immediates\.cjs:\d+/);
});

test("a slow monitor, a slow check and several long callbacks are no loop", async () => {
  const act = (host) => {
    host.observe("step", () => null);
    for (const us of [1, 2, 3]) host.timers.after(us, () => compute(200), { sync: true });
  };
  const watch = ({ world }) => {
    world.onObservation("step", () => compute(700));
    return {};
  };
  const checks = [{ name: "slow", check: () => compute(700) ?? validVerdict("slow", 1) }];
  expect((await execute(doing(act, { watch, checks }), { seed: "1" })).result.verdict).toBe("held");
});

const project = projects();

test("a child that computes at its top level until its parent ends it makes the run unknown", async () => {
  const main = project({
    "main.cjs": `if (process.send) for (;;);
      const child = require("child_process").fork(__filename);
      setInterval(() => child.kill(), 200);`,
  });
  const { result } = await execute(doing(null, { node: () => guest(main) }), { seed: "1" });
  expect(result.properties).toMatchObject([
    { name: "blocking-wait", verdict: "unknown", reason: expect.stringContaining("n1.1002 loops in") },
  ]);
});
