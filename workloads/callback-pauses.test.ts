import { expect, test } from "vitest";
import { execute, run } from "../run/execute.ts";
import { rateLimit, uniqueIds } from "./index.ts";

const file = new URL("./fixtures/clock-reader.cjs", import.meta.url);

const ids = (env, kind = "pause") =>
  uniqueIds({ participant: { file, env }, participants: 1, faults: { participants: [kind] }, stress: true });
const isInside = ({ when }) => when?.on === "code";

test("generated pauses separate two readings of one callback, and the plan repeats that", async () => {
  const scenario = ids({ READS_TWICE: "1" });
  let result = null;
  for (let seed = 1; seed <= 20 && result?.verdict !== "failed"; seed++)
    result = await run(scenario, { seed: `${seed}`, settings: { hasBursts: true } });
  const { input, digest } = result;
  expect(await run(scenario, input)).toMatchObject({ verdict: "failed", digest });
  const faults = input.plan.faults.filter((fault) => !isInside(fault));
  expect((await run(scenario, { ...input, plan: { format: 1, faults } })).verdict).toBe("held");
  expect((await run(ids({}), input)).verdict).toBe("held");
  expect((await run(ids({}, "kill"), { seed: input.seed })).input.plan.faults.filter(isInside)).toEqual([]);
});

test.each([
  ["results and observations", {}],
  ["packets", { server: file }],
])("the %s of a paused callback wait for the end of the pause", async (_, fields) => {
  const limits = { limit: 1, windowUs: 1_000_000, guarantee: "sliding-window" };
  const scenario = rateLimit({ participant: file, participants: 1, ...limits, ...fields });
  const when = { on: "code", name: "clock", count: 1, afterUs: 1_400_000 };
  const plan = { format: 1, faults: [{ kind: "pause", hosts: ["n1"], when, forUs: 1_500_000 }] };
  const workload = [1_000_000, 200_000].map((afterUs) => ({ process: 0, afterUs, f: "admit", value: null }));
  const { history, result } = await execute(scenario, { seed: "1", plan, workload });
  expect(history[3]).toMatchObject({ type: "ok", value: true });
  expect(history[3].timeUs - history[2].timeUs).toBeGreaterThanOrEqual(1_500_000);
  expect(result.verdict).toBe("held");
});
