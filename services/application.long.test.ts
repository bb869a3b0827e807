import assert from "node:assert";
import { expect, test } from "vitest";
import { USUAL_KINDS } from "../nemesis/kinds/registry.ts";
import { run } from "../run/execute.ts";
import { linearizable } from "../run/named-checks.ts";
import { resolveInput } from "../run/resolve.ts";
import { application } from "./application.ts";

const counted = {
  name: "every request is counted",
  redis: ["GET", "count"],
  holds: ({ reply, acknowledged }) => assert(Number(reply) >= acknowledged.length, "a request was lost"),
};

function counter({ env = {}, ...more } = {}) {
  return application({
    name: "counter",
    hosts: {
      cache: { server: "redis", at: ["localhost:6379", "192.168.0.7:6379", "redis.internal:6379"] },
      api: { entry: "./fixtures/counter.cjs", port: 80, replicas: 2, env: { REDIS_HOST: "localhost", ...env } },
    },
    requests: { "POST /": {} },
    operations: 16,
    invariants: [counted],
    ...more,
  });
}

const SHORT = { chaosUs: 5_000_000, clients: 4 };
const calm = (scenario) => run(scenario, { seed: "1", settings: { ...SHORT, hasFaults: false } });
const failures = ({ properties }) => properties.filter(({ verdict }) => verdict !== "valid");

test("an invariant finds a lost update, with the message of its assertion", async () => {
  expect(failures(await calm(counter()))).toMatchObject([
    { name: counted.name, reason: expect.stringMatching(/^a request was lost\nGET count returned "\d+"$/) },
  ]);
});

test.each(["192.168.0.7", "redis.internal", "cache"])(
  "the setup runs once, and %s leads to the server",
  async (host) => {
    const seeded = { name: "seeded", redis: ["GET", "seeded"], holds: ({ reply }) => reply === "1" };
    const more = { setup: ["./fixtures/seed.cjs"], invariants: [counted, seeded], operations: 2 };
    const result = await calm(counter({ env: { ATOMIC: "1", REDIS_HOST: host }, ...more }));
    expect([failures(result), result.untested, result.restarts]).toEqual([[], undefined, undefined]);
  },
);

test("a program that loses its server is restarted with a growing delay, and counted", async () => {
  const plan = { format: 1, faults: [{ kind: "kill", hosts: ["cache"], atUs: 1_000_000, forUs: 4_000_000 }] };
  const result = await run(counter({ env: { ATOMIC: "1" } }), { seed: "1", settings: SHORT, plan });
  expect([failures(result), result.untested]).toEqual([[], undefined]);
  expect(result.restarts["api-1"]).toBeGreaterThan(2);
  expect(result.restarts["api-1"]).toBeLessThan(8);
});

test.each([
  ["POST /bug", "no-uncaught-error"],
  ["POST /quit", "guest-runs"],
])("any other end of a program fails the run: %s", async (request, name) => {
  expect(failures(await calm(counter({ requests: { [request]: {} } })))).toMatchObject([{ name }]);
});

test("an invariant that saw no data makes the run one that tested little", async () => {
  const invariants = [{ name: "typo", redis: ["GET", "cuont"], holds: ({ reply }) => Number(reply) >= 0 }];
  const { untested } = await calm(counter({ invariants, operations: 1 }));
  expect(untested).toEqual({ reasons: ['the check "typo" saw no data'], isStrict: true });
});

test("every plan has faults, none before the startup, and a program is often paused past its timeout", () => {
  const scenario = counter({ timeouts: ["40s"] });
  const plans = Array.from({ length: 30 }, (_, seed) => resolveInput(scenario, { seed: `${seed}` }).plan.faults);
  for (const faults of plans) {
    expect(faults.length).toBeGreaterThanOrEqual(2);
    for (const { atUs, when } of faults) expect(atUs ?? when.afterUs).toBeGreaterThanOrEqual(3_000_000);
  }
  const outlasts = ({ kind, hosts, forUs }) => kind === "pause" && hosts[0].startsWith("api") && forUs > 40_000_000;
  expect(plans.filter((faults) => faults.some(outlasts)).length).toBeGreaterThan(5);
});

test("programs with servers are killed in the middle of their work", () => {
  const plans = Array.from({ length: 20 }, (_, seed) => resolveInput(counter(), { seed: `${seed}` }).plan.faults);
  const interrupts = ({ kind, hosts, when }) => kind === "kill" && when?.on === "message" && when.target === hosts?.[0];
  expect(plans.filter((faults) => faults.some(interrupts)).length).toBeGreaterThan(10);
});

test("a read comes alone between the bursts", () => {
  const scenario = counter({ requests: { "GET /": {}, "POST /": {} }, operations: 60 });
  const { workload } = resolveInput(scenario, { seed: "1", settings: { chaosUs: 120_000_000, clients: 2 } });
  const own = workload.filter(({ process }) => process === 0).slice(4);
  expect(new Set(own.filter((_, i) => i % 2 === 0).map(({ f }) => f))).toEqual(new Set(["GET /"]));
});

const api = { entry: "./fixtures/counter.cjs", port: 80 };

test.each([
  [{ invariant: [] }, 'unknown field "invariant".\nDid you mean "invariants"?'],
  [{ timeouts: [30] }, "timeouts[0]: "],
  [{ settle: "soon" }, 'settle: expected a duration such as "500ms", "30s" or "2m", found "soon".'],
  [{ hosts: { API: api } }, '"API" cannot name a host.'],
  [{ hosts: { api: { ...api, after: ["db"] } } }, 'hosts.api.after: no host "db".'],
  [{ hosts: { a: { ...api, after: ["b"] }, b: { ...api, after: ["a"] } } }, "a waits for b waits for a."],
  [{ requests: { "/x": {} } }, "expected a method and a URL-encoded path"],
  [{ requests: { "GET /": { value: 1 } } }, "value has no effect without a client file."],
  [{ invariants: [{ name: "x", sql: "SELECT 1" }] }, "invariants[0]: needs a postgres server."],
  [{ invariants: [{ name: "x", mongodb: { collection: "c" } }] }, "invariants[0]: needs a mongodb server."],
  [{ invariants: [{ name: "x", mongodb: { collection: "c", filters: {} } }] }, 'Did you mean "filter"?'],
  [
    { invariants: [{ name: "x", mongodb: { collection: "c", filter: { a: { $oid: "1" } } } }] },
    "mongodb.filter: $oid needs",
  ],
  [{ invariants: [{ name: "x", redis: ["GET", "x"] }] }, "needs holds"],
])("%j is rejected", (wrong, message) => {
  expect(() => counter(wrong)).toThrow(message);
});

test("a service is at rest even if the last requests end after the bound of that check", async () => {
  const slow = { entry: "./fixtures/slow.cjs", port: 80 };
  const requests = Object.fromEntries([..."abcdefgh"].map((name) => [`GET /${name}`, {}]));
  const scenario = application({ name: "slow", hosts: { slow }, requests, operations: 1, comesToRest: true });
  const { properties } = await calm(scenario);
  expect(properties.find(({ name }) => name === "at-rest")).toMatchObject({ verdict: "valid" });
});

test.each(["/2", "?db=2"])("a start that hangs is repeated, and an invariant asks the database %s", async (end) => {
  const started = (name, value, more) => ({
    name,
    redis: ["GET", "started"],
    holds: ({ reply }) => reply === value,
    ...more,
  });
  const hosts = {
    cache: { server: "redis", at: ["localhost:6379"] },
    api: { entry: "./fixtures/stuck.cjs", port: 80, env: { REDIS_URL: `redis://localhost:6379${end}` } },
  };
  const result = await calm(
    counter({ hosts, invariants: [started("in 2", "yes"), started("not in 0", null, { database: 0 })] }),
  );
  expect([failures(result), result.restarts]).toEqual([[], { api: 1 }]);
});

test.each([
  [3, "setup[0]: expected a file name or { entry }"],
  [{ entry: "a.js", args: [] }, 'setup[0]: unknown field "args"'],
  [{ entry: "a.sql" }, "setup[0].entry: is an .sql file"],
])("the setup step %j is an error", (step, message) => {
  expect(() => counter({ setup: [step] })).toThrow(message);
});

test("with Seedbed's SQL engine, all clients begin with the same write at once", () => {
  const hosts = { db: { server: "postgres", engine: "seedbed" }, api: { entry: "./fixtures/counter.cjs", port: 80 } };
  const scenario = application({ name: "a", hosts, requests: { "GET /": {}, "POST /a": {}, "POST /b": {} } });
  const first = resolveInput(scenario, { seed: "1", settings: SHORT }).workload.slice(0, 16);
  expect([...new Set(first.map(({ f, afterUs }) => `${f} ${afterUs}`))]).toEqual([
    expect.stringMatching(/^POST \/. 200$/),
  ]);
});

test("an application gets every default fault of the ready workloads", () => {
  expect(counter().faults.kinds).toEqual(expect.arrayContaining([...USUAL_KINDS, "reset", "clean-close"]));
});

test.each([
  ["a correct expiry under a default clock step", {}, undefined, "valid"],
  ["the same, if the test names clock steps", {}, ["clock-step"], "invalid"],
  ["an early expiry before the step", { LIFE_MS: "100" }, undefined, "invalid"],
])("a model with a deadline: %s", async (_name, env, faults, expected) => {
  const model = {
    initial: () => ({}),
    touch(state) {
      state.end = this.after(60_000_000);
    },
    isAlive(state) {
      return !this.hasPassed(state.end);
    },
  };
  const scenario = application({
    name: "expiring",
    hosts: { api: { entry: "./fixtures/expiring.cjs", port: 80, env } },
    client: "./fixtures/expiring-client.cjs",
    requests: { touch: {}, isAlive: {} },
    checks: [linearizable(model)],
    ...(faults && { faults }),
  });
  const workload = ["touch", "isAlive", "isAlive"].map((f) => ({ process: 0, afterUs: 1_000_000, f, value: null }));
  const step = { kind: "clock-step", hosts: ["api"], byUs: 600_000_000, atUs: 2_700_000, forUs: 1_000_000 };
  const { properties } = await run(scenario, {
    seed: "1",
    settings: SHORT,
    workload,
    plan: { format: 1, faults: [step] },
  });
  expect(properties.find(({ name }) => name === "linearizable")).toMatchObject({ verdict: expected });
});
