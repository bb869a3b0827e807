/** Real clients against `seedbed serve sql` as a real process. */
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { install } from "../guests/install.fixture.ts";
import { Node, runServe, temporaryFolder } from "../serve/servers.fixture.ts";
import { postgresProgram } from "./postgres.fixture.ts";
import { type SqlProcess, type SqlProcessOptions, startSql } from "./server.fixture.ts";
import { stablePort } from "../ports.ts";

const run = promisify(execFile);
/** SASLprep changes it, and not every client applies that. */
const PASSWORD = "p\u00aass\u00a0word";

let guarded: SqlProcess;
beforeAll(async () => {
  install("tests/sql");
  guarded = await startSql({ main: inject("compiledMain"), env: { SEEDBED_SQL_PASSWORD: PASSWORD } });
});
afterAll(() => guarded.stop());

async function start(options: SqlProcessOptions = {}): Promise<SqlProcess> {
  const server = await startSql({ main: inject("compiledMain"), ...options });
  onTestFinished(async () => void (await server.stop()));
  return server;
}

async function psql({ url }: SqlProcess, commands: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
  const words = ["-XAtqw", "-v", "ON_ERROR_STOP=1", url, ...commands.flatMap((command) => ["-c", command])];
  return (await run(postgresProgram("psql"), words, { env: { PGPASSWORD: PASSWORD, ...env } })).stdout;
}

test.each(["pg", "postgres", "kysely", "knex", "drizzle"])("%s runs a program with transactions", async (name) => {
  const program = path.join(import.meta.dirname, "clients", `${name}.mjs`);
  const options = { cwd: temporaryFolder(), env: { PGPASSWORD: PASSWORD } };
  expect((await run(process.execPath, [program, guarded.url], options)).stdout).toBe("done\n");
  expect(guarded.log()).not.toContain("internal error");
});

test("psql runs a program with transactions, and lists tables", async () => {
  const commands = [
    "create table stock (item text primary key, amount int check (amount >= 0))",
    "insert into stock values ('apple', 3), ('pear', 1)",
    ...["begin", "update stock set amount = amount - 1", "delete from stock where amount = 0", "commit"],
    ...["begin", "delete from stock", "rollback", "select * from stock", "\\dt", "\\echo :SERVER_VERSION_NUM"],
    "select version()",
  ];
  expect(await psql(guarded, commands)).toMatch(
    /^apple\|2\n.*^public\|stock\|table\|postgres\n.*^150000\nPostgreSQL 15/ms,
  );
});

test.each([
  [{ PGPASSWORD: "password" }, "password authentication failed"],
  [{ PGPASSWORD: "" }, "no password supplied"],
  [{ PGSSLMODE: "require" }, "server does not support SSL"],
])("psql with %j is refused", (env, message) => expect(psql(guarded, ["select 1"], env)).rejects.toThrow(message));

test("with its own store, the server listens on nothing but its SQL port", async () => {
  const { stdout } = await run("ss", ["--listening", "--tcp", "--udp", "--numeric", "--processes"]);
  const own = stdout.split("\n").filter((line) => line.includes(`pid=${guarded.pid},`));
  expect(own).toEqual([expect.stringMatching(`^tcp .* 127.0.0.1:${guarded.port} `)]);
});

test("committed rows survive SIGKILL, and SIGTERM ends a running statement", async () => {
  const directory = temporaryFolder();
  const first = await start({ directory });
  await psql(first, ["create table t (id serial primary key)", "insert into t default values"]);
  const { exited, stderr } = runServe(["sql", `--listen=${await stablePort()}`, `--data-dir=${directory}`]);
  expect([await exited, stderr()]).toEqual([69, expect.stringContaining("in use")]);
  await first.kill();
  expect(JSON.parse(fs.readFileSync(path.join(directory, "seedbed.json"), "utf8"))).toMatchObject({ format: "sql" });

  const second = await start({ directory });
  const count = (): Promise<string> => psql(second, ["select count(*) from t"]);
  expect(await count()).toBe("1\n");
  const sleeping = psql(second, ["insert into t default values", "select pg_sleep(600)"]).catch(String);
  await expect.poll(count, { timeout: 60_000, interval: 200 }).toBe("2\n");
  expect(await second.stop()).toBe(0);
  expect(await sleeping).toContain("terminating connection due to administrator command");
});

test("front ends on a node of serve ranges share its data", async () => {
  const [node] = await Node.plan("ranges", 1);
  const flags = ["--join", node!.name];
  const [one, two] = await Promise.all([start({ flags }), start({ flags }), node!.start()]);
  await psql(one, ["create table t (n int primary key)", "begin", "insert into t values (1)", "commit"]);
  await one.kill();
  expect(await psql(two, ["update t set n = n + 1 returning n"])).toBe("2\n");
  await expect(start({ flags: [...flags, "--max-offset=1ms"] })).rejects.toThrow(/exited with 1:.*clock offset/s);
});
