/** An application whose program runs under node:cluster. */
import assert from "node:assert";
import { expect, test } from "vitest";
import { execute, run } from "../run/execute.ts";
import { application } from "./application.ts";

const counted = {
  name: "every request is counted",
  redis: ["GET", "count"],
  holds: ({ reply, acknowledged }) => assert(Number(reply) >= acknowledged.length, "a request was lost"),
};

const clustered = (env, more) =>
  application({
    name: "counter",
    hosts: {
      cache: { server: "redis", at: ["localhost:6379"] },
      api: { entry: "./fixtures/clustered.cjs", port: 80, env: { REDIS_HOST: "localhost", ...env } },
    },
    requests: { "POST /": {} },
    operations: 16,
    invariants: [counted],
    ...more,
  });

const ATOMIC = { ATOMIC: "1" };
const SHORT = { chaosUs: 5_000_000, clients: 4 };
const CALM = { seed: "1", settings: { ...SHORT, hasFaults: false } };
const failures = ({ properties }) => properties.filter(({ verdict }) => verdict !== "valid");

test("episodes see the commands of the workers, and find their race", async () => {
  const findingsOf = async (env) => {
    const episodes = clustered(env, { episodes: true }).service.episodes.scenarioOf(1);
    return (await run(episodes, { seed: "episodes/1" })).episodes.findings.map(({ title }) => title);
  };
  expect((await findingsOf({})).join()).toContain("a lost update");
  expect(await findingsOf(ATOMIC)).toEqual([]);
});

test("a killed worker is replaced, and the workers of a killed program end with it", async () => {
  const faults = [
    { kind: "kill-child", hosts: ["api"], child: 0, atUs: 1_000_000, forUs: 1 },
    { kind: "kill", hosts: ["api"], atUs: 2_000_000, forUs: 500_000 },
  ];
  const input = { seed: "1", settings: SHORT, plan: { format: 1, faults } };
  const { result, trace } = await execute(clustered(ATOMIC, { faults: ["kill", "kill-child"] }), input, {
    isTracing: true,
  });
  expect(failures(result)).toEqual([]);
  const kills = trace.filter(({ action, host }) => action === "host.kill" && host.startsWith("api"));
  expect(kills.map(({ host }) => host)).toEqual(["api.1002", "api", "api.1003", "api.1004"]);
});

test("an uncaught error of a worker fails the run", async () => {
  const result = await run(clustered(ATOMIC, { requests: { "POST /bug": {} } }), CALM);
  expect(JSON.stringify(failures(result))).toContain("a bug of its own");
});

test("by default, only an application that starts children gets kill-child, and its runs replay", async () => {
  const input = { seed: "1", settings: SHORT };
  const kindsOf = ({ input }) => input.plan.faults.map(({ kind }) => kind);
  const result = await run(clustered(ATOMIC), input);
  expect(kindsOf(result)).toContain("kill-child");
  expect((await run(clustered(ATOMIC), result.input)).digest).toBe(result.digest);
  const api = { entry: "./fixtures/counter.cjs", port: 80, env: { REDIS_HOST: "localhost", ...ATOMIC } };
  const single = clustered(ATOMIC, { hosts: { cache: { server: "redis", at: ["localhost:6379"] }, api } });
  expect(kindsOf(await run(single, input))).not.toContain("kill-child");
});
