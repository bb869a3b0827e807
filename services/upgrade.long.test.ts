import * as path from "node:path";
import { expect, test } from "vitest";
import { projects } from "../runtime/guests/project.fixture.ts";
import { execute } from "../run/execute.ts";
import { application } from "./application.ts";

const project = projects();
const folderOf = (files) => path.dirname(project(files));

const server = (column) => `
const db = new (require("node:sqlite").DatabaseSync)("data.db");
require("node:http").createServer((_, response) => {
  db.exec("INSERT INTO notes (${column}) VALUES ('a')");
  response.end();
}).listen(80);`;
const old = folderOf({
  "server.js": server("text"),
  "worker.js": 'console.log("old"); setInterval(() => {}, 1e6);',
  "1.sql": "CREATE TABLE notes (text);",
});
const current = folderOf({
  "server.js": server("body"),
  "worker.js": 'console.log("new"); setInterval(() => {}, 1e6);',
  "1.sql": "only the old copy runs",
  "2.sql": "ALTER TABLE notes RENAME text TO body;",
  "migrate.js": 'console.log("migrating"); setTimeout(() => console.log("migrated"), 500);',
});

const API = {
  name: "notes",
  hosts: { api: { entry: `${current}/server.js`, port: 80, sqlite: "data.db" } },
  setup: [`${current}/1.sql`, `${current}/2.sql`],
  upgrade: { from: { api: { directory: old } }, migrations: [`${current}/2.sql`] },
  requests: { "POST /": {} },
  operations: 4,
  invariants: [
    {
      name: "kept",
      sql: "SELECT body FROM notes",
      holds: ({ rows, acknowledged }) => rows.length >= acknowledged.length,
    },
  ],
};
const upgrade = (hosts) => ({ kind: "upgrade", hosts, atUs: 5_000_000, forUs: 100_000 });
const runWith = (definition, ...faults) =>
  execute(application(definition), { seed: "1", settings: { chaosUs: 8_000_000 }, plan: { format: 1, faults } });

test("the old setup runs first, and the migrations before the new version", async () => {
  const { result } = await runWith(API, upgrade(["api"]));
  expect(result.properties.filter(({ verdict }) => verdict !== "valid")).toEqual([]);
  expect(result.untested).toBeUndefined();
});

test("without its migration the new version fails", async () => {
  const definition = { ...API, setup: [API.setup[0]], upgrade: { from: API.upgrade.from } };
  expect((await runWith(definition, upgrade(["api"]))).result.verdict).toBe("failed");
});

test("one replica migrates while the others wait, and begins again after a crash", async () => {
  const definition = {
    name: "workers",
    hosts: { n: { entry: `${current}/worker.js`, replicas: 2 } },
    upgrade: { from: { n: { directory: old } }, migrations: [`${current}/migrate.js`] },
  };
  const kill = { kind: "kill", hosts: ["all"], atUs: 5_300_000, forUs: 100_000 };
  const { prints } = await runWith(definition, upgrade(["all"]), kill);
  expect(prints.map(({ text }) => text).join(" ")).toBe("old old migrating migrating migrated new new");
});

test.each([
  [{ upgrade: { from: API.upgrade.from } }, "List a new step in upgrade.migrations too."],
  [{ upgrade: { from: { apy: { directory: old } } } }, 'upgrade.from: no program "apy".'],
  [{ upgrade: { from: {} } }, "upgrade.from: names no program."],
  [{ upgrade: { from: { api: "v1" } } }, "upgrade.from.api: expected { revision"],
  [{ upgrade: { ...API.upgrade, migration: [] } }, 'Did you mean "migrations"?'],
  [{ upgrade: undefined, faults: ["upgrade"] }, "upgrade needs an old version"],
])("an upgrade that cannot run is refused: %#", (fields, message) => {
  expect(() => application({ ...API, ...fields })).toThrow(message);
});
