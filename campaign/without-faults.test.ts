/** The runs without faults that a campaign adds for a workload. */
import { expect, test } from "vitest";
import { echo, never, PAUSE, SECOND, throwing } from "../workloads/calls/calls.fixture.ts";
import { execute } from "../run/execute.ts";
import { resolveSettings } from "../run/settings.ts";
import { counter } from "../workloads/index.ts";
import { Controls } from "./failures/controls.ts";
import { coveringRuns } from "./runs/added-seeds.ts";
import { numberedSeeds } from "./runs/run-plan.ts";
import { followErrors } from "./without-faults.ts";
import { rpc } from "../index.ts";

test("a campaign gets runs without faults, whatever its seeds are called", () => {
  const added = (seeds, fixed = {}) => {
    const scenario = echo(never, { stress: true });
    const covering = { seeds, prefix: "1", isRange: true, fixed, given: "nothing", inputOf: (_, seed) => ({ seed }) };
    return coveringRuns({ scenario }, covering).map(({ input }) => resolveSettings(scenario, input.seed, fixed));
  };
  const range = numberedSeeds("", 1, 20);
  for (const hasBursts of [false, true])
    expect(added(range)).toContainEqual(expect.objectContaining({ hasFaults: false, hasBursts }));
  expect(added(numberedSeeds("", 1, 1))).toMatchObject([{ hasFaults: false }]);
  for (const count of [3, 10, 20]) expect(added(numberedSeeds("a/", 0, count))).toEqual([]);
  expect(added(range, { hasFaults: "true" })).toEqual([]);
});

test("an error after a fault fails the seed if the same calls throw it without the fault", async () => {
  const verdictsOf = async (isBroken) => {
    const participant = (host) => {
      let lastUs = host.clock.monotonicUs();
      const call = (unique) => {
        const gapUs = host.clock.monotonicUs() - lastUs;
        lastUs += gapUs;
        return isBroken(unique, gapUs) && throwing(new Error("broken"))();
      };
      return { call };
    };
    const scenario = echo(never, { participant });
    const plan = { format: 1, faults: [{ ...PAUSE, atUs: 0.6 * SECOND, forUs: SECOND }] };
    const first = await execute(scenario, { seed: "1", plan, settings: { chaosUs: 3 * SECOND, runSize: 100 } });
    let rerun = null;
    const last = await followErrors(scenario, first, async (...args) => (rerun = await execute(scenario, ...args)));
    expect(first.result.operations.info).toBe(1);
    const { verdict, digest } = (await execute(scenario, last.result.input)).result;
    expect(digest).toBe(last.result.digest);
    return [first.result.verdict, verdict, rerun.result.virtualUs < 3 * SECOND ? "rerun ends early" : "whole rerun"];
  };
  expect(await verdictsOf((unique) => unique === 70)).toEqual(["held", "failed", "whole rerun"]);
  expect(await verdictsOf((_, gapUs) => gapUs >= SECOND)).toEqual(["held", "held", "rerun ends early"]);
});

test.each([
  ["a lost update", 1, true],
  ["a wrong sum", 2, false],
])("a run with one call at a time says whether %s needs overlapping calls", async (_, factor, needsOverlap) => {
  const participant = (host) => {
    let total = 0;
    const add = async (amount) => {
      const before = total;
      await host.timers.sleep(5_000);
      total = before + factor * amount;
    };
    return { add, read: () => total };
  };
  const scenario = counter({ participant, participants: 1 });
  const details = await execute(scenario, { seed: "a/12" });
  const run = async ({ isSerial }, [input]) => [
    { type: "done", summary: (await execute(scenario, input, { isSerial })).result },
  ];
  const entry = { ref: { name: "counter", file: "test.mjs" }, scenario };
  const controls = new Controls([entry], () => {}, { batchRunner: () => ({ run, close() {} }) });
  controls.onEvent({ type: "failure", line: details.result, details });
  await controls.settled();
  expect(controls.findings).toMatchObject([{ needsOverlap }]);
});

test("in a run with one call at a time, the last writes do not overlap either", async () => {
  const api = rpc(7000, ["call"]);
  const server = (host) => {
    let open = 0;
    const call = async () => {
      const isAlone = open++ === 0;
      await host.timers.sleep(20_000);
      open--;
      if (!isAlone) throw new Error("in use");
    };
    api.serve(host, { call });
  };
  const participant = (host) => api.client(host, "n1");
  const scenario = echo(never, { server, participant, participants: 3 });
  const input = { seed: "1", settings: { hasFaults: false, runSize: 7 } };
  expect((await execute(scenario, input, { isSerial: true })).result.verdict).toBe("held");
});
