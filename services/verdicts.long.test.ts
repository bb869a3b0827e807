import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { application } from "./application.ts";

function impatient({ env = {}, entry = "./fixtures/impatient.cjs", ...more } = {}) {
  const hosts = {
    cache: { server: "redis", at: ["localhost:6379"] },
    api: { entry, port: 80, env },
  };
  return application({ name: "impatient", hosts, requests: { "GET /": {} }, operations: 4, ...more });
}

const settings = { chaosUs: 10_000_000, clients: 2 };
const failures = ({ properties }) => properties.filter(({ verdict }) => verdict !== "valid").map(({ name }) => name);
const restartDuring = (fault) => ({
  format: 1,
  faults: [
    { kind: "kill", hosts: ["api"], atUs: 1_000_000, forUs: 100_000 },
    { ...fault, hosts: ["cache"], atUs: 1_000_000, forUs: 3_000_000 },
  ],
});

test.each([{ kind: "pause" }, { kind: "kill" }, { kind: "partition", shape: "isolate" }])(
  "an exit during start-up is restarted and counted while its server has the fault $kind",
  async (fault) => {
    const result = await run(impatient(), { seed: "1", settings, plan: restartDuring(fault) });
    expect(failures(result)).toEqual([]);
    expect(result.restarts.api).toBeGreaterThan(0);
  },
);

test("a program that gives up on its server during start-up is restarted too", async () => {
  const plan = restartDuring({ kind: "kill" });
  const result = await run(impatient({ entry: "./fixtures/resigned.cjs" }), { seed: "1", settings, plan });
  expect([failures(result), result.restarts]).toEqual([[], { api: 1 }]);
});

test("a program that cannot start after the fault either fails the run", async () => {
  const plan = restartDuring({ kind: "pause" });
  expect(failures(await run(impatient({ env: { ONCE: "1" } }), { seed: "1", settings, plan }))).toEqual(["guest-runs"]);
});

test("with mustWrite, a run without a successful write tested little, and names the skipped routes", async () => {
  const more = { requests: { "GET /": {}, "POST /a": {} }, mustWrite: true, skipped: { "PUT /b": "401 Log in" } };
  const { untested } = await run(impatient(more), { seed: "1", settings: { ...settings, hasFaults: false } });
  expect(untested).toEqual({ reasons: ["no write succeeded (skipped PUT /b: 401 Log in)"], isStrict: true });
  expect(() => impatient({ skipped: {} })).toThrow("has no effect without mustWrite");
});

test("longOutages adds a crash or stop of a server that outlasts a timeout, and moves no other fault", () => {
  const plans = (more) =>
    Array.from({ length: 30 }, (_, seed) => resolveInput(impatient(more), { seed: `${seed}` }).plan.faults);
  const [short, long] = [plans({ longOutages: false }), plans({})];
  const isLong = ({ kind, forUs }) => ["kill", "stop", "power-loss"].includes(kind) && forUs > 30_000_000;
  expect(short.flat().filter(isLong)).toEqual([]);
  expect(long.flat().filter(isLong).length).toBeGreaterThan(3);
  for (const [i, faults] of long.entries()) {
    expect(faults).toEqual(expect.arrayContaining(short[i]));
    for (const { hosts } of faults.filter(isLong)) expect(hosts).toEqual(["cache"]);
  }
});

test.each([
  ["save", []],
  ["idle", ["it changed no data"]],
  ["fail", ['it gets 200 {"errors"']],
])("a write counts only if it succeeds and changes data: %s", async (field, reasons) => {
  const { service } = application({
    name: "operations",
    hosts: { api: { entry: "./fixtures/operations.cjs", port: 80 } },
    requests: { "POST /": { body: { query: `mutation ($id: ID) { ${field}(id: $id) }` } } },
    episodes: true,
  });
  const route = `POST / mutation ${field}`;
  expect((await run(service.episodes.scenarioOf(1), { seed: "episodes/1" })).episodes).toMatchObject({
    effective: reasons.length === 0 ? [route] : [],
    ineffective: reasons.map((reason) => ({ route, reason: expect.stringContaining(reason) })),
  });
});

test("the exits that the errors of episodes cause are no crash loop", async () => {
  const hosts = { api: { entry: "./fixtures/crash-only.cjs", port: 80, sqlite: "shop.db" } };
  const requests = { "POST /orders": {} };
  const result = await run(application({ name: "crash-only", hosts, requests, episodes: true }), {
    seed: "episodes/1",
  });
  expect(result.restarts.api).toBeGreaterThanOrEqual(3);
  expect([failures(result), result.untested]).toEqual([[], undefined]);
});
