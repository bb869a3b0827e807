/** Applications on the installed Postgres, from the command line. SEEDBED_POSTGRES_BIN chooses the version. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { folderWith } from "../../services/project/project.fixture.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { repository } from "../docs/pages.ts";
import { plainEnv } from "../package/pack.ts";
import { install } from "./install.fixture.ts";

const FOLDER = "tests/guests/drivers";
const SERVER = `const pool = new (require("pg").Pool)({ connectionString: "postgres://app@localhost/bank" }).on("error", () => {});
pool.on("connect", (client) => client.on("error", () => {}));
require("http").createServer(async (request, response) => {
  const client = await pool.connect();
  await client.query("BEGIN");
  for (const id of Math.random() < 0.5 ? [1, 2] : [2, 1]) await client.query("UPDATE accounts SET n = n + 1 WHERE id = $1", [id]);
  await client.query("COMMIT");
  client.release();
  response.end();
}).listen(80);`;
const SCHEMA = "DO $$ BEGIN CREATE TABLE accounts AS SELECT generate_series(1, 2) id, 0 n; END $$";
const scenarioWith = (fields: string) => `import { application } from "seedbed/services";
export default application({ name: "bank", faults: ["delay"], operations: 8, ${fields},
  hosts: { db: { server: "postgres", engine: "installed", at: ["localhost:5432"] }, api: { entry: "./server.js", port: 80 } } });`;

/** The servers' directories go here, where those of other tests do not. */
let temporary = "";

beforeAll(() => {
  install(FOLDER);
  temporary = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-"));
  fs.chmodSync(temporary, 0o1777);
});
afterAll(() => fs.rmSync(temporary, { recursive: true }));

function projectWith(files: object): string {
  const folder = folderWith({ "package.json": {}, "server.js": SERVER, "schema.sql": SCHEMA, ...files });
  fs.symlinkSync(path.join(repository, FOLDER, "node_modules"), path.join(folder, "node_modules"));
  return folder;
}

function start(cwd: string, words: string, env = {}) {
  const child = spawn(process.execPath, [inject("compiledMain"), ...words.split(" ")], {
    cwd,
    env: { ...plainEnv(), SEEDBED_POSTGRES_BIN: process.env["SEEDBED_POSTGRES_BIN"] ?? "", TMPDIR: temporary, ...env },
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  return { child, ended: once(child, "close").then(([code]) => ({ code, output })) };
}

const seedbed = (...all: Parameters<typeof start>) => start(...all).ended;
const directories = () => fs.readdirSync(temporary).filter((name) => name.startsWith("seedbed-postgres-"));

/** The keepers, servers and backends, by their working directory. */
function processes(): { state: string; parent: number; isKeeper: boolean }[] {
  return fs.readdirSync("/proc").flatMap((pid) => {
    try {
      if (!fs.readlinkSync(`/proc/${pid}/cwd`).startsWith(`${temporary}/seedbed-postgres-`)) return [];
      const [, name, state, parent] = /\((.*)\) (\S) (\d+)/.exec(fs.readFileSync(`/proc/${pid}/stat`, "utf8"))!;
      return [{ state, parent: Number(parent), isKeeper: name === "sh" }];
    } catch {
      return [];
    }
  });
}

const expectNothingLeft = () => expect.poll(() => [...directories(), ...processes()], { timeout: 60_000 }).toEqual([]);

test("seven libraries migrate and hold under faults, with the same digests when repeated", async () => {
  const scenario = path.join(repository, FOLDER, "drivers.scenario.mjs");
  const { code, output } = await seedbed(
    projectWith({}),
    `campaign ${scenario} --seeds 1 --base a -j 1 --episodes skip --verify-determinism`,
  );
  expect([code, output]).toEqual([EXIT.held, expect.stringContaining("graphile-worker")]);
  await expectNothingLeft();
});

test("episodes hold for a transaction whose direction is random", async () => {
  const scenario = path.join(repository, FOLDER, "drivers.scenario.mjs#knex");
  const { code, output } = await seedbed(projectWith({}), `campaign ${scenario} --episodes only -j 1`);
  expect([code, output]).toEqual([EXIT.held, expect.stringContaining("as-if-serial")]);
});

test("try uses the installed Postgres, and explains a deadlock by its lock waits", async () => {
  // With a write route, episodes would find it before a random run does.
  const reads = '$& if (request.method !== "GET") return response.writeHead(405).end();';
  const cwd = projectWith({ "server.js": SERVER.replace("(request, response) => {", reads) });
  const { code, output } = await seedbed(cwd, "try --base a --seeds 2 -j 1");
  expect(output).toMatch(/Postgres is a private server of the installed version \d+.*It has no disk faults/s);
  const flat = output.replace(/\s+/g, " ");
  expect(flat).toMatch(/to db: UPDATE accounts .*? at \S*server\.js:6 <- T\d waits[\d. ms]* for the lock of T\d/);
  expect(flat).toMatch(/ERROR 40P01: deadlock detected at \S+ <- T\d fails/);
  expect(code).toBe(EXIT.failed);

  const file = path.join(cwd, /replay: .* replay (\S+)/.exec(output)![1]!);
  const repro = JSON.parse(fs.readFileSync(file, "utf8"));
  fs.writeFileSync(file, JSON.stringify({ ...repro, programs: { ...repro.programs, Postgres: "14.1" } }));
  expect((await seedbed(cwd, `replay ${file}`)).output).toMatch(/recorded with Postgres 14\.1, and this is \d+/);
  await expectNothingLeft();
});

test("a template is made once, gives the same digest as when it was made, and follows its files", async () => {
  const migrate = `const fs = require("fs"), client = new (require("pg").Client)("postgres://app@localhost/bank");
    const sql = fs.readdirSync("changes").map((name) => fs.readFileSync("changes/" + name)).join(";");
    console.log("migrating");
    client.connect().then(() => client.query(sql)).then(() => client.end());`;
  const cwd = projectWith({
    "migrate.js": migrate,
    "changes/1.sql": "UPDATE accounts SET n = 1",
    "note.js": 'require("fs").writeFileSync("note", "x"); console.log("noted");',
    "bank.scenario.mjs": scenarioWith(`setup: ["./schema.sql", "./migrate.js", "./note.js"],
      invariants: [{ name: "migrated", sql: "SELECT n FROM accounts WHERE n <> 1" }]`),
  });
  const run = () => seedbed(cwd, "run bank.scenario.mjs --seed 1 --verbose");
  const digestOf = ({ output }) => /\b[0-9a-f]{16}\b/.exec(output)![0];
  const templates = path.join(cwd, "node_modules/.cache/seedbed/templates");
  const manifests = () =>
    fs.readdirSync(templates).flatMap((name) => {
      const file = path.join(templates, name, "data/template.json");
      return fs.existsSync(file) && fs.readFileSync(file, "utf8").includes(path.basename(cwd))
        ? [fs.statSync(file).mtimeMs]
        : [];
    });
  const [first, made, second] = [await run(), manifests(), await run()];
  expect([first.code, digestOf(first), made.length, made]).toEqual([EXIT.held, digestOf(second), 1, manifests()]);
  // A step that writes a file runs in every run.
  expect([second.output.includes("migrating"), second.output.includes("noted")]).toEqual([false, true]);
  fs.writeFileSync(path.join(cwd, "changes/2.sql"), "UPDATE accounts SET n = 2");
  expect(await run()).toEqual({ code: EXIT.failed, output: expect.stringContaining('{"n":2}') });
});

test("a dump loads as the application's user, and without Postgres the scenario says how to install it", async () => {
  const cwd = projectWith({
    "schema.sql": `\\restrict key\nSET statement_timeout = 0;\nCREATE TABLE accounts (id int, n text);
ALTER TABLE accounts OWNER TO app;\nCOPY accounts (id, n) FROM stdin;\n1\té;\n\\.
CREATE INDEX CONCURRENTLY ON accounts (id);\nGRANT ALL ON DATABASE bank TO app;\n\\unrestrict key\n`,
    "bank.scenario.mjs": scenarioWith(`setup: ["./schema.sql"],
      invariants: [{ name: "loaded", sql: "SELECT n FROM accounts", holds: ({ rows }) => rows[0].n === "é;" }]`).replace(
      "port: 80",
      'port: 80, env: { URL: "postgres://app:x@localhost/bank" }',
    ),
  });
  expect(await seedbed(cwd, "run bank.scenario.mjs --seed 1")).toMatchObject({ code: EXIT.held });
  const { code, output } = await seedbed(cwd, "run bank.scenario.mjs", { SEEDBED_POSTGRES_BIN: "none" });
  expect([code, output]).toEqual([EXIT.usage, expect.stringContaining("brew install postgresql")]);
});

test("a reply that differs between executions is reported with its statement", async () => {
  const cwd = projectWith({
    "server.js": SERVER.replace('"BEGIN"', '"SELECT md5(max(pid)::text) FROM pg_stat_activity"'),
    "bank.scenario.mjs": scenarioWith('setup: ["./schema.sql"], requests: { "POST /": {} }'),
  });
  const { code, output } = await seedbed(
    cwd,
    "campaign bank.scenario.mjs --seeds 1..1 -j 1 --episodes skip --verify-determinism",
  );
  expect([code, output]).toEqual([EXIT.nondeterminism, expect.stringContaining("FROM pg_stat_activity")]);
});

test("a disk fault is refused by name", async () => {
  const cwd = projectWith({
    "bank.scenario.mjs": scenarioWith("setup: []").replace(
      /default (.*);$/s,
      'default { ...$1, faults: { kinds: ["wipe"], lastingHarmMax: () => 1 } };',
    ),
    "disks.scenario.mjs": scenarioWith('faults: ["kill", "disk-full"]'),
    "plan.json": { format: 1, faults: [{ kind: "wipe", hosts: ["db"], atUs: 4_000_000, forUs: 1000 }] },
  });
  expect((await seedbed(cwd, "run disks.scenario.mjs")).output).toContain(
    "disk-full cannot apply to an installed Postgres",
  );
  const { code, output } = await seedbed(cwd, "run bank.scenario.mjs --plan plan.json");
  expect([code, output]).toEqual([EXIT.unknown, expect.stringContaining("the fault wipe cannot apply to db")]);
});

test.each(["SIGINT", "SIGKILL", "a killed worker"])("nothing is left after %s, with a backend stopped", async (how) => {
  // The second statement waits for the first one's lock, and the program then never yields.
  const server = `const pool = new (require("pg").Pool)({ connectionString: "postgres://app@localhost/bank" });
    for (const _ of [1, 2]) pool.query("SELECT pg_advisory_lock(1)");
    setTimeout(() => { for (;;); }, 1000);`;
  const cwd = projectWith({ "server.js": server, "bank.scenario.mjs": scenarioWith("setup: []") });
  const { child, ended } = start(cwd, "campaign bank.scenario.mjs --seeds 1 --base a -j 1 --no-shrink");
  await expect.poll(() => processes().some(({ state }) => state === "T"), { timeout: 120_000 }).toBe(true);
  const worker = processes().find(({ isKeeper }) => isKeeper)!.parent;
  if (how !== "a killed worker") child.kill(how);
  if (how !== "SIGINT") process.kill(worker, "SIGKILL");
  await ended;
  await expectNothingLeft();
});
