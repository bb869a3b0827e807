/** `try` on a small program for each migration tool. Most cases stop after the probe, which has run the migrations. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EngineChoice } from "../../cli/try/engine.ts";
import { prepare } from "../../cli/try/prepare.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { seedbed } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { install } from "./install.fixture.ts";

const FOLDER = "tests/guests/migrations";
const CREATE = "CREATE TABLE notes (id int)";
const INSERT = "INSERT INTO notes VALUES (1)";
const ADDRESS = "process.env.DATABASE_URL";
/** It logs nothing, and fails unless the table has exactly one row. */
const SERVER = `const pool = new (require("pg").Pool)({ connectionString: ${ADDRESS} }).on("error", () => {});
require("http").createServer(async (_, response) => {
  const { rowCount } = await pool.query("SELECT * FROM notes").catch(() => ({}));
  response.writeHead(rowCount === 1 ? 200 : 500).end();
}).listen(80);`;
const KNEX = {
  "knexfile.js": `module.exports = { client: "pg", connection: ${ADDRESS} };`,
  "migrations/1.js": `exports.up = (knex) => knex.raw("${CREATE}"); exports.down = () => {};`,
  "seeds/1.js": `exports.seed = (knex) => knex.raw("${INSERT}");`,
};
const PROJECTS = {
  Prisma: { "prisma/migrations/1_a/migration.sql": CREATE, "prisma/migrations/2_b/migration.sql": INSERT },
  Drizzle: {
    "drizzle/meta/_journal.json": { entries: [{ tag: "b" }, { tag: "a" }] },
    "drizzle/b.sql": `${CREATE};\n--> statement-breakpoint\nCREATE INDEX ON notes (id);`,
    "drizzle/a.sql": INSERT,
  },
  Sequelize: {
    "package.json": { devDependencies: { "sequelize-cli": "*" } },
    "config/config.json": { development: { use_env_variable: "DATABASE_URL", dialect: "postgres" } },
    "migrations/1.js": `exports.up = (query, { INTEGER }) => query.createTable("notes", { id: INTEGER })
      .then(() => query.sequelize.query('CREATE EXTENSION "uuid-ossp"; SELECT uuid_generate_v4()'));`,
    "seeders/1.js": `exports.up = (query) => query.bulkInsert("notes", [{ id: 1 }]);`,
  },
  TypeORM: {
    "package.json": { scripts: { "migration:run": "typeorm-ts-node-commonjs migration:run -d src/db.ts" } },
    "src/db.ts": `import { DataSource } from "typeorm";
      export default new DataSource({ type: "postgres", url: ${ADDRESS}, migrations: [__dirname + "/migrations/*.ts"] });`,
    "src/migrations/1.ts": `export class Notes1700000000000 { up = (runner: any) => runner.query("${CREATE}; ${INSERT}"); }`,
  },
  "node-pg-migrate": {
    "package.json": { scripts: { migrate: "node-pg-migrate -m changes" } },
    "changes/1700000000000_notes.js": `exports.up = (pgm) => { pgm.createTable("notes", { id: "int" }); pgm.sql("${INSERT}"); };`,
  },
};

function projectWith(files) {
  const env = "DATABASE_URL=postgres://app:secret@localhost/app";
  const folder = folderWith({ "package.json": {}, ".env.example": env, "server.js": SERVER, ...files });
  fs.symlinkSync(path.join(repository, FOLDER, "node_modules"), path.join(folder, "node_modules"));
  return folder;
}

function probed(files) {
  process.chdir(projectWith(files));
  let output = "";
  const terminal = { out: (text) => (output += text), err: () => {}, command: String };
  prepare(
    { programs: [], replicas: [], env: [], setup: [], files: [], durable: false },
    terminal,
    new EngineChoice(undefined),
    false,
  );
  return output;
}

beforeAll(() => install(FOLDER));
afterAll(() => process.chdir(repository));

test.each(Object.keys(PROJECTS))("try applies the migrations of %s", (tool) => {
  expect(probed(PROJECTS[tool])).toMatch(/the table notes is missing: running .*GET \/ +200/s);
});

test("the migrations and seeds of knex run in a campaign, although no request reached Postgres", async () => {
  const server = `${SERVER.replace("async (_, response) => {", "$& if (!_.headers.authorization) return response.end();")}`;
  const cwd = projectWith({ ...KNEX, "server.js": server });
  const { stdout, code } = await seedbed(["try", "--seeds", "1", "--base", "a", "--workers", "1"], { cwd });
  expect(stdout).toMatch(/has migrations: running knex migrate:latest, knex seed:run first.*1 run: none failed/s);
  // No framework lists its routes.
  expect(code).toBe(EXIT.unknown);
});

test("a program that migrates at its start is not migrated before", () => {
  const server = `const knex = require("knex")(require("./knexfile"));
    knex.migrate.latest().then(() => knex.seed.run()).then(() => { ${SERVER} });`;
  const output = probed({ ...KNEX, "server.js": server });
  expect([output.includes("running"), output]).toEqual([false, expect.stringMatching(/GET \/ +200/)]);
});
