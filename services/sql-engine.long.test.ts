import { expect, test } from "vitest";
import { postgres } from "../servers/index.ts";
import { run } from "../run/execute.ts";
import { application } from "./application.ts";

function runWith(invariants, more = {}) {
  const scenario = application({
    name: "accounts",
    hosts: { db: { server: "postgres", engine: "seedbed" }, worker: { entry: "./fixtures/idle.cjs" } },
    setup: ["./fixtures/accounts.sql"],
    invariants,
    ...more,
  });
  return run(scenario, { seed: "1", settings: { chaosUs: 1_000_000, hasFaults: false } });
}

test("an invariant gets its rows as JSON, and has seen data even if an index finds nothing", async () => {
  const seen = [];
  const invariants = [
    { name: "all", sql: 'SELECT * FROM "Accounts";', holds: ({ rows }) => void seen.push(...rows) },
    { name: "none", sql: 'SELECT 1 FROM "Accounts" WHERE id = 2' },
  ];
  const checked = await runWith(invariants);
  expect(seen).toEqual([{ id: 1, balance: 2.5, tags: ["a", "b"], opened: "2020-01-02T03:04:05", note: null }]);
  expect([checked.verdict, checked.untested]).toEqual(["held", undefined]);
  const unchecked = await runWith(invariants, { findsLostUpdates: false });
  const has = ({ properties }) => properties.some(({ name }) => name === "no-lost-update");
  expect([has(checked), has(unchecked), unchecked.digest]).toEqual([true, false, checked.digest]);
});

test("a query that the engine refuses makes the run unknown, with the feature and the remedy", async () => {
  const { verdict, properties } = await runWith([{ name: "words", sql: 'SELECT to_tsvector(note) FROM "Accounts"' }]);
  expect(verdict).toBe("unknown");
  expect(properties).toMatchObject([
    {
      name: "sql-engine",
      reason: expect.stringMatching(/does not support .*to_tsvector.*\nA real Postgres has all SQL/),
    },
  ]);
});

test("options that the engine does not have are refused", () => {
  expect(() => postgres({ engine: "mysql" })).toThrow('engine must be "pglite", "seedbed" or "installed"');
  for (const argv of [
    ["--idle-ms", "5"],
    ["--port", "x"],
    ["--bind", "db"],
    ["-c", "fsync"],
  ])
    expect(() => postgres({ engine: "seedbed", argv })).toThrow("takes --port, --bind, --dir, --sql and -c: ");
  const hosts = { cache: { server: "redis", engine: "seedbed" }, worker: { entry: "./fixtures/idle.cjs" } };
  expect(() => application({ name: "a", hosts })).toThrow("hosts.cache.engine: applies only to postgres.");
  const { worker } = hosts;
  expect(() => application({ name: "a", hosts: { worker }, findsLostUpdates: true })).toThrow(
    "needs a postgres server",
  );
});
