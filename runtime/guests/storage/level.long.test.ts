import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { lastLinesAfter } from "./crashes.fixture.ts";

const write = projects();
/** The add-on is called as classic-level 3 calls it. */
const project = (text, files = {}) =>
  write({
    "main.mjs": `import fs from "node:fs"; import level from "classic-level/binding.js";
      const open = async () => { const db = level.db_init(); await level.db_open(db, "data", {}); return db; };
      const iterate = (db) => level.iterator_init(db, new Uint8Array(1), { keyEncoding: "utf8", values: false });
      const keys = async (iterator) => (await level.iterator_nextv(iterator, 100)).map(([key]) => key).join("");
      const report = (error) => console.log(error.code ?? error.message);
      ${text}`,
    "node_modules/classic-level/binding.js": 'module.exports = require("node-gyp-build")(__dirname);',
    ...files,
  });

test("a kill loses nothing, and a power loss only whole batches after the last synced one", async () => {
  const entry = project(`const db = await open(); console.log("found", await keys(iterate(db)));
    for (const pair of ["ab", "cd", "ef", "gh"])
      await level.batch_do(db, [...pair].map((key) => ({ type: "put", key, value: key.repeat(300) })), { sync: pair === "cd" });
    setInterval(() => {}, 1000);`);
  expect(await lastLinesAfter("kill", guest(entry))).toEqual(["found abcdefgh"]);
  expect(await lastLinesAfter("powerLoss", guest(entry))).toEqual(["found abcd", "found abcdef", "found abcdefgh"]);
});

test("an iterator is a snapshot, and the lock refuses a second open until the close", async () => {
  const entry = project(`const db = await open(); await level.db_put(db, "a", "", {});
    const early = iterate(db); await level.db_put(db, "b", "", {}); await level.db_del(db, "a", {});
    console.log(await keys(early)); await open().catch(report);
    level.db_put(db, "c", "", {}); await level.db_close(db); console.log(await keys(iterate(await open())));`);
  expect((await runScript(entry)).lines).toEqual(["a", "LEVEL_LOCKED", "bc"]);
});

test("the log stays small when a key is overwritten", async () => {
  const entry = project(`const db = await open();
    for (let i = 0; i < 12; i++) await level.db_put(db, "a", String(i).padEnd(500_000), {});
    console.log(fs.statSync("data/seedbed-v1.log").size < 3_000_000); await level.db_close(db);
    console.log((await level.db_get(await open(), 0, "a")).trim());`);
  expect((await runScript(entry)).lines).toEqual(["true", "11"]);
});

test("a damaged snapshot and the files of a real LevelDB are errors, not empty databases", async () => {
  const damaged = project(`await level.db_close(await open()); fs.writeFileSync("data/seedbed-v1.log", "damaged data");
    await open().catch(report); await level.repair_db("data"); await open(); console.log("repaired");`);
  expect((await runScript(damaged)).lines).toEqual(["LEVEL_CORRUPTION", "repaired"]);
  const real = project("await open().catch(report);", { "data/CURRENT": "" });
  expect((await runScript(real)).lines).toEqual([expect.stringMatching(/real LevelDB.*seesProject: false/)]);
});
