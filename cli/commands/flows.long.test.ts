import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { application } from "../../services/application.ts";
import { seedbed, temporaryFolder } from "../../tests/cli/seedbed.ts";
import { has } from "../../tests/setup/programs.ts";

const fixture = (name) => path.join(import.meta.dirname, "../../services/fixtures", name);
const fileOf = (...steps) => JSON.stringify({ format: 1, flows: [{ name: "mine", steps }] });

test("a flow is written, corrected and then tested, and its file stays as it is", async () => {
  const cwd = temporaryFolder();
  for (const name of ["bank.cjs", "bank.sql"]) fs.copyFileSync(fixture(name), path.join(cwd, name));
  const file = path.join(cwd, "bank.flows.json");
  const write = (column) =>
    fs.writeFileSync(
      file,
      fileOf(
        { name: "rich", sql: "SELECT id FROM accounts" },
        { sql: "UPDATE accounts SET balance = ? WHERE id = ?", params: [150, `{{rich.body.0.${column}}}`] },
        { request: "POST /withdrawals" },
      ),
    );
  const cli = (words) => seedbed(words.split(" "), { cwd });
  expect(await cli("flows bank.cjs --setup bank.sql --env MODE=wal")).toMatchObject({ code: 4 });
  write("key");
  expect(await cli("flows")).toMatchObject({ code: 1, stdout: expect.stringContaining("rich.body.0 has id") });
  write("id");
  const { exitCode, flows, account } = JSON.parse((await cli("flows bank.scenario.mjs --json")).stdout);
  expect([exitCode, flows[0].steps[2].changes[0].added]).toEqual([0, [{ id: 1, balance: 50 }]]);
  expect(account.routes).toContainEqual({ route: "POST /withdrawals", isWrite: true, status: "tested" });
  const before = fs.readFileSync(file, "utf8");
  expect((await cli("try bank.cjs --setup bank.sql --workers 1")).stdout).toContain("(setup by SQL: UPDATE accounts");
  expect(fs.readFileSync(file, "utf8")).toBe(before);
});

test.each([
  [{ server: "postgres", engine: "seedbed" }, "$1, $2, $3"],
  ...(has("any-mysql") ? [[{ server: "mysql", argv: ["--database=app"] }, "?, ?, ?"]] : []),
])("SQL steps pass their values as data to %j, in random runs too", async (db, marks) => {
  const [flows, text] = [path.join(temporaryFolder(), "flows.json"), "é'); \\' ? $1 -- 🙂"];
  const steps = [
    { sql: "CREATE TABLE IF NOT EXISTS t (n int, s text, z text)" },
    { sql: `INSERT INTO t VALUES (${marks})`, params: ["$n", text, null] },
    { name: "row", sql: `SELECT * FROM t WHERE s IN (${marks})`, params: [text, "", { a: 1 }] },
    { request: "POST /file", body: "{{row.body.0.n}}" },
  ];
  fs.writeFileSync(flows, fileOf(...steps, { sql: "SELECT * FROM absent" }));
  const scenario = application({
    name: "sql",
    hosts: { db, api: { entry: fixture("data.cjs"), port: 80 } },
    flows,
    operations: 8,
  });
  const { history } = await execute(scenario.service.flows.scenarioOf(["mine"]), { seed: "1" });
  const reports = JSON.parse(history[1].result);
  expect(reports.map(({ error }) => error)).toEqual([null, null, null, null, expect.stringContaining("absent")]);
  expect(JSON.parse(reports[2].response.text)).toEqual([{ n: 1, s: text, z: null }]);
  const { result } = await execute(scenario, { seed: "1", settings: { hasFaults: false } });
  expect(result).toMatchObject({ verdict: "held", operations: { fail: 0 } });
});
