import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import { application } from "./application.ts";

function bank(request, env = {}, more = {}) {
  const api = { entry: "./fixtures/bank.cjs", port: 80, sqlite: "bank.db", env };
  const hosts = { outside: { server: "http", guesses: true }, api };
  return application({ name: "bank", hosts, setup: ["./fixtures/bank.sql"], requests: { [request]: {} }, ...more });
}

const failures = ({ properties }) => properties.filter(({ verdict }) => verdict !== "valid");

async function episodesOf(request, env, more = {}) {
  const result = await run(bank(request, env, { episodes: true, ...more }).service.episodes.scenarioOf(1), {
    seed: "episodes/1",
  });
  expect(failures(result).filter(({ verdict }) => verdict === "unknown")).toEqual([]);
  return result.episodes;
}

test.each([
  ["POST /transfers", "wal", ["all-or-nothing: POST /transfers"]],
  ["POST /batches", "delete", ["releases-resources: an open transaction after POST /batches"]],
  ["POST /users/ann", "wal", ["as-if-serial: duplicate rows in users"]],
  [
    "POST /payments/one",
    "delete",
    [
      "as-if-serial: a second call of POST pay.example/charges",
      "safe-to-retry: a lost reply to POST pay.example/charges in POST /payments/one",
      "all-or-nothing: POST /payments/one",
    ],
  ],
])("episodes find the bug of %s, and none in its twin", async (request, MODE, found) => {
  const { findings } = await episodesOf(request, { MODE });
  expect(findings.map(({ accept }) => accept)).toEqual(found);
  if (request.includes("users")) expect([findings[0].steps[0].who, findings[0].steps[1].who]).toEqual(["A", "B"]);
  expect(await episodesOf(request, { MODE, FIXED: "1" })).toMatchObject({ findings: [], gaps: [] });
});

test("an overdraft is named as a stale check, and its cause accepts it too", async () => {
  const [{ title, cause }] = (await episodesOf("POST /withdrawals", {})).findings;
  expect(title).toBe("POST /withdrawals twice at once: a stale check in accounts");
  expect(cause).toBe("a lost update of POST /withdrawals in accounts");
  expect((await episodesOf("POST /withdrawals", {}, { accept: [`as-if-serial: ${cause}`] })).findings).toEqual([]);
});

const settings = { chaosUs: 6_000_000, clients: 2 };
const sum = { name: "the sum stays", sql: "SELECT sum(balance) AS sum FROM accounts HAVING sum <> 200" };
const lossAt = (count) => ({
  format: 1,
  faults: [
    { kind: "power-loss", hosts: ["api"], when: { on: "disk", name: "sync", target: "api", count }, forUs: 9_000 },
  ],
});

test("a power loss at any sync keeps a transaction whole, and can part two statements", async () => {
  const verdicts = async (env) => {
    const scenario = bank("POST /transfers", env, { invariants: [sum], operations: 2 });
    const all = [];
    for (let count = 1; count <= 8; count++)
      all.push(...failures(await run(scenario, { seed: `${count}`, settings, plan: lossAt(count) })));
    return new Set(all.map(({ reason }) => reason));
  };
  expect(await verdicts({ FIXED: "1" })).toEqual(new Set());
  expect(await verdicts({})).toContain('the query returned {"sum":199}');
});

test("an invariant must only read, and replicas cannot share a database", async () => {
  const invariants = [{ name: "writes", sql: "DELETE FROM accounts" }];
  const scenario = bank("POST /transfers", {}, { invariants, operations: 1 });
  expect(failures(await run(scenario, { seed: "1", settings, plan: { format: 1, faults: [] } }))).toMatchObject([
    {
      name: "scenario-error",
      reason: expect.stringContaining("SQLite rejected the query: expected one query that only reads"),
    },
  ]);
  const hosts = { api: { entry: "./fixtures/bank.cjs", sqlite: "bank.db", replicas: 2 } };
  expect(() => application({ name: "bank", hosts })).toThrow("cannot share a SQLite database");
});
