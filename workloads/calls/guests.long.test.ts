/** The calls of guests: over connections that break, on files, and in long chains of immediates. */
import { expect, test } from "vitest";
import { replicas, set, workload } from "../index.ts";
import { run } from "../../run/execute.ts";
import { outcomeOf, QUICK, SECOND } from "./calls.fixture.ts";

const fixture = (name, FIXED = "") => ({ file: new URL(`fixtures/${name}.cjs`, import.meta.url), env: { FIXED } });

/** Its one call of the chaos phase is waiting for the server when the fault begins. */
function interrupted(fault, fixed) {
  const scenario = workload({
    ...QUICK,
    server: fixture("slow-echo"),
    participant: fixture("forgetful-client", fixed),
    participants: 1,
    writes: { ask: () => [] },
    faults: { also: { servers: ["kill", "power-loss", "blackhole"] } },
  });
  const faults = [{ hosts: ["n1"], atUs: 0.9 * SECOND, forUs: SECOND, ...fault }];
  const settings = { chaosUs: faults[0].forUs + SECOND / 2 };
  const calls = [{ process: 0, afterUs: SECOND / 2, f: "ask", value: [] }];
  return run(
    scenario,
    { seed: "1", settings, plan: { format: 1, faults }, workload: calls },
    { soleProperty: "calls-return" },
  );
}

test.each(["reset", "kill"])("a client must not forget the calls that a %s has interrupted", async (kind) => {
  const failed = (await interrupted({ kind })).properties.find(({ verdict }) => verdict === "invalid");
  expect(failed.reason).toMatch(/ask\(\) of c1 at 750 ms has not returned.*mayWait/);
  expect((await interrupted({ kind }, "1")).verdict).toBe("held");
});

test.each([
  { kind: "power-loss" },
  { kind: "blackhole" },
  // The next retransmission comes later than withinUs after healing.
  { kind: "loss", perMillion: 1_000_000, forUs: 60 * SECOND },
])("a correct client without a timeout survives a $kind", async (fault) => {
  expect(await interrupted(fault, "1")).toMatchObject({ verdict: "held", faults: { [fault.kind]: { effective: 1 } } });
});

test("file calls overtake each other, unless the test turns that off", async () => {
  const settings = { hasBursts: true, isOpenLoop: true, hasVolleys: true, hasBulk: false, runSize: 100, loadFactor: 3 };
  const outcomeWith = (fixed, more) =>
    outcomeOf(set({ participant: { ...fixture("unordered-saves", fixed), ...more }, participants: 1 }), [], settings);
  expect((await outcomeWith()).verdict).toBe("failed");
  expect((await outcomeWith("1")).verdict).toBe("held");
  expect((await outcomeWith("", { reordersFileCalls: false })).verdict).toBe("held");
});

test("a kill in a blocking call is no error of the program, and the workload's channels get no remark", async () => {
  const log = replicas({ participant: fixture("blocking-log"), participants: 1, guarantee: "durable" });
  const kill = { kind: "kill", hosts: ["n1"], when: { on: "disk", name: "write", count: 2 }, forUs: 1_000 };
  const { verdict, faults, tested, happened } = await outcomeOf(log, [kill]);
  expect([verdict, faults.kill.injected, tested.errorsWithFaults, happened.channels]).toEqual([
    "held",
    1,
    undefined,
    undefined,
  ]);
});

test("chunked work does not time out because the clock races", async () => {
  const scenario = workload({
    participant: fixture("chunked-import"),
    participants: 1,
    writes: { ping: () => [], importRows: () => [] },
    timeoutUs: 70 * SECOND,
    assert: (calls) => calls.every(({ isPending }) => !isPending),
  });
  const calls = ["importRows", ...Array(12).fill("ping")].map((f) => ({ process: 0, afterUs: 1_000, f, value: [] }));
  expect((await run(scenario, { seed: "1", settings: { hasFaults: false }, workload: calls })).verdict).toBe("held");
});
