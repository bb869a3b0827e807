import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const project = projects();
const OPEN = 'import { DatabaseSync } from "node:sqlite"; const db = new DatabaseSync("a.db");';
/** Each boot prints the rows that it finds, and adds three. */
const counter = project({
  "main.mjs": `${OPEN} db.exec(process.argv[2]); db.exec("CREATE TABLE IF NOT EXISTS t (x)");
    console.log(db.prepare("SELECT count(*) n FROM t").get().n, db.prepare("PRAGMA integrity_check").get().integrity_check);
    for (let i = 0; i < 3; i++) db.exec("INSERT INTO t VALUES (randomblob(3000))");
    setInterval(() => {}, 1000);`,
});

async function foundAfter(crash, mode, level) {
  const program = guest(counter, { argv: [`PRAGMA journal_mode = ${mode}; PRAGMA synchronous = ${level}`] });
  const script = async (control) => {
    await control.run(1_000_000);
    control[crash]("n1");
    control.boot("n1");
    await control.run(2_000_000);
  };
  const found = new Set();
  for (const seed of "abcdef") found.add((await simulate({ n1: program }, script, { seed })).lines[1]);
  return [...found].sort();
}

test("a crash loses what docs/servers/sqlite.md says, and leaves the database intact", async () => {
  expect(await foundAfter("kill", "WAL", "NORMAL")).toEqual(["3 ok"]);
  expect(await foundAfter("powerLoss", "DELETE", "FULL")).toEqual(["2 ok", "3 ok"]);
  expect(await foundAfter("powerLoss", "DELETE", "EXTRA")).toEqual(["3 ok"]);
  expect(await foundAfter("powerLoss", "WAL", "NORMAL")).toContain("0 ok");
  expect(await foundAfter("powerLoss", "WAL", "FULL")).toEqual(["3 ok"]);
});

test("time and randomness come from the simulation, and a missing feature is named", async () => {
  const entry = project({
    "main.mjs": `${OPEN} const { now, number } = db.prepare("SELECT unixepoch() now, hex(randomblob(8)) number").get();
      console.log(now === Math.floor(Date.now() / 1000), number);
      db.exec("CREATE VIRTUAL TABLE a USING fts5(x)");
      try { db.exec("CREATE VIRTUAL TABLE b USING fts4(x)"); } catch (error) { console.log(error.message); }`,
  });
  const { lines } = await runScript(entry);
  expect(lines).toEqual([expect.stringMatching(/^true \w{16}$/), expect.stringContaining("SQLite's fts4 cannot run")]);
  expect((await runScript(entry)).lines).toEqual(lines);
});

test("node:sqlite rejects an option of the wrong type, and a skipped busy timeout is listed as untested", async () => {
  const entry = project({
    "main.mjs": `${OPEN}
      for (const options of [{ timeout: "5000" }, { readOnly: 1 }, null])
        try { new DatabaseSync("a.db", options); } catch (error) { console.log(error.code, error.message); }
      db.exec("BEGIN EXCLUSIVE");
      try { new DatabaseSync("a.db", { timeout: 5000 }).exec("BEGIN EXCLUSIVE"); } catch (error) { console.log(error.message); }
      setInterval(() => {}, 1000);`,
  });
  const { lines } = await simulate({ n1: guest(entry) }, async (control) => {
    await control.run(1_000_000);
    expect([...control.world.properties.leftOut]).toEqual([expect.stringContaining("the busy timeout")]);
  });
  expect(lines).toEqual([
    'ERR_INVALID_ARG_TYPE The "options.timeout" argument must be an integer.',
    'ERR_INVALID_ARG_TYPE The "options.readOnly" argument must be a boolean.',
    'ERR_INVALID_ARG_TYPE The "options" argument must be an object.',
    "database is locked",
  ]);
});
