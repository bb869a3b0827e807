/** The default engine of Postgres, and what a run records about it. */
import { beforeAll, expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { install } from "../../tests/guests/install.fixture.ts";
import { workload } from "../../workloads/index.ts";
import { postgres } from "./guest.ts";

beforeAll(() => install("servers/postgres/emulator"));

const project = projects();
const SCHEMA = "CREATE TABLE IF NOT EXISTS t (n int); INSERT INTO t SELECT 0 WHERE NOT EXISTS (SELECT 1 FROM t)";
/** A client of the simple query protocol, whose `next` reads and then writes within one transaction. */
const CLIENT = `const socket = () => require("node:net").connect(5432, "db");
  const sized = (body) => Buffer.concat([Buffer.from([0, 0, 0, body.length + 4]), Buffer.from(body, "latin1")]);
  const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  exports.next = async () => {
    const connection = socket();
    const ask = (bytes) => new Promise((resolve, reject) => {
      let reply = "";
      connection.removeAllListeners("data").once("error", reject).on("data", (more) => {
        reply += more.toString("latin1");
        if (/Z\\0\\0\\0\\x05.$/.test(reply)) resolve(reply);
      }).write(bytes);
    });
    const query = (sql) => ask(Buffer.concat([Buffer.from("Q"), sized(sql + "\\0")]));
    await ask(sized("\\0\\x03\\0\\0user\\0postgres\\0\\0"));
    await query("BEGIN");
    const n = Number(/<(\\d+)>/.exec(await query("SELECT '<' || n || '>' FROM t" + process.env.LOCK))[1]) + 1;
    await sleep(Number(process.env.WORK_MS));
    await query("UPDATE t SET n = " + n);
    await query("COMMIT");
    connection.end();
    return n;
  };`;

function counter({ LOCK = "", WORK_MS = "50", ...options } = {}) {
  return workload({
    servers: { db: postgres({ argv: ["--sql", SCHEMA], ...options }) },
    participant: { file: project({ "main.js": CLIENT }), env: { LOCK, WORK_MS } },
    participants: 2,
    writes: { next: () => [] },
    model: { initial: () => ({ n: 0 }), next: (state) => ++state.n },
    timeoutUs: 20_000_000,
    stress: false,
  });
}

const TOGETHER = [0, 1].map((process) => ({ process, afterUs: 8_000_000, f: "next", value: [] }));
const runOf = (scenario, settings = {}) =>
  run(scenario, {
    seed: "1",
    settings: { chaosUs: 20_000_000, ...settings },
    plan: { format: 1, faults: [] },
    workload: TOGETHER,
  });
const LOCKING = { LOCK: " FOR UPDATE" };

test.each([
  [{}, "installed"],
  [{ postgresEngine: "seedbed" }, "seedbed"],
])("with %j, transactions overlap, and the input names the engine %s", async (settings, engine) => {
  const broken = await runOf(counter(), settings);
  expect([broken.verdict, broken.input.settings.postgresEngine]).toEqual(["failed", engine]);
  expect(broken.remarks).toContainEqual(expect.objectContaining({ kind: "postgres-engine", subject: engine }));
  expect((await run(counter(), broken.input)).digest).toBe(broken.digest);
  expect((await runOf(counter({ ...LOCKING, WORK_MS: "3000" }), settings)).verdict).toBe("held");
});

test("an input of an earlier release runs on PGlite, where a waiting transaction makes it unknown", async () => {
  const { verdict, properties, input } = await runOf(counter(), { hasFixes011: true });
  expect([verdict, input.settings.postgresEngine]).toEqual(["unknown", "pglite"]);
  expect(properties).toContainEqual(expect.objectContaining({ reason: expect.stringContaining("had to wait") }));
});

test("a transaction that PGlite has to end makes the run unknown, and a named engine is not recorded", async () => {
  const { verdict, properties, input } = await runOf(counter({ ...LOCKING, WORK_MS: "3000", engine: "pglite" }));
  expect([verdict, properties[0].reason]).toEqual(["unknown", expect.stringContaining("--idle-ms")]);
  expect(input.settings).not.toHaveProperty("postgresEngine");
});

test("an option that only PGlite has names the upgrade step", () => {
  expect(() => postgres({ argv: ["--idle-ms", "300"] })).toThrow('give it engine: "pglite"');
});
