import * as path from "node:path";
import { expect, test } from "vitest";
import { Environment } from "./environment.ts";
import { migrationsOf } from "./migrations.ts";
import { folderWith } from "./project.fixture.ts";
import { projectOf } from "./project.ts";
import { migrated } from "./setup.ts";

const TOOLS = ["knex", "sequelize-cli", "typeorm", "node-pg-migrate"];

/** `files`: names of empty files, or pairs of a name and its contents. */
function project(manifest, files, tools = TOOLS) {
  const installed = tools.map((name) => [`node_modules/${name}/package.json`, { bin: "cli.js" }]);
  const own = files.map((file) => (Array.isArray(file) ? file : [file, ""]));
  return projectOf(
    [],
    folderWith({ "package.json": manifest, "server.js": "", ...Object.fromEntries([...installed, ...own]) }),
  );
}

const JOURNAL = ["db/meta/_journal.json", { entries: [{ tag: "z" }, { tag: "a" }] }];
const TYPEORM = {
  orm: "env-cmd -- ts-node ./node_modules/typeorm/cli.js",
  up: "npm run orm -- -d dist/db.js migration:run",
};

test.each([
  [{ scripts: { "db:seed": "tsx s.ts", "db:migrate": "tsx m.ts" } }, ["m.ts", "s.ts"], "m.ts, s.ts"],
  [{ scripts: { start: "node migrate.js && node server.js" } }, ["migrate.js"], "migrate.js"],
  [{ scripts: { migrate: "psql -f db/schema.sql" } }, ["db/schema.sql"], "db/schema.sql"],
  [{}, ["config/init.sql"], "config/init.sql"],
  [{ scripts: { back: "knex migrate:rollback", m: "knex migrate:latest --env a" } }, [], "knex migrate:latest --env a"],
  [
    {},
    ["db/knexfile.js", "db/seeds/a.js"],
    "knex migrate:latest --knexfile db/knexfile.js, knex seed:run --knexfile db/knexfile.js",
  ],
  [{}, [".sequelizerc", "seeders/a.js"], "sequelize-cli db:migrate, sequelize-cli db:seed:all"],
  [{ scripts: TYPEORM }, ["src/db.ts"], "typeorm -d src/db.ts migration:run"],
  [
    { dependencies: { typeorm: "*" } },
    ["data-source.ts", "migrations/a.ts"],
    "typeorm migration:run -d data-source.ts",
  ],
  [{ scripts: { migrate: "node-pg-migrate -m sql" } }, [], "node-pg-migrate up -m sql"],
  [{}, [JOURNAL, "db/a.sql", "db/z.sql"], "db/z.sql, db/a.sql"],
  [
    { prisma: { seed: "tsx s.ts" } },
    ["prisma/migrations/2/migration.sql", "prisma/migrations/1/migration.sql", "s.ts"],
    "prisma/migrations/1/migration.sql, prisma/migrations/2/migration.sql, s.ts",
  ],
  [
    {},
    ["10_b.up", "9_a.up", "9_a.down"].map((name) => `migrations/${name}.sql`),
    "migrations/9_a.up.sql, migrations/10_b.up.sql",
  ],
  [{ workspaces: ["db"] }, [["db/package.json", {}], "db/migrations/1/migration.sql"], "db/migrations/1/migration.sql"],
])("%j with %j runs %s", (manifest, files, expected) => {
  const found = project(manifest, files);
  const { tables, seeds } = migrationsOf(found);
  const lines = [...tables, ...seeds].map((step) =>
    [path.relative(found.root, step.entry ?? step), ...(step.argv ?? [])].join(" "),
  );
  expect(lines.join(", ").replace(/node_modules\/|\/cli\.js/g, "")).toBe(expected);
});

test("a tool that is not installed, and a file that a journal lacks, are errors", () => {
  expect(() => migrationsOf(project({}, ["knexfile.js"], []))).toThrow("npm install --save-dev knex");
  expect(() => migrationsOf(project({}, [JOURNAL]))).toThrow("lists z.sql, which does not exist");
});

/** The number of steps in the scenario, if the first probe finds these tables and the step `failing` fails. */
function stepCount(tables, failing = 2, files = ["schema.sql", "seed.js"]) {
  const found = project({ scripts: { seed: "node seed.js" } }, files, []);
  const first = {
    hosts: { db: { server: "postgres" } },
    tables: { ...tables, error: null },
    trouble: null,
    printed: [],
  };
  const look = ({ setup }) => ({
    ...first,
    stepsDone: Math.min(failing, setup.length),
    trouble: failing < setup.length ? "failed" : null,
  });
  return migrated(first, {
    project: found,
    environment: new Environment(found.root, {}),
    look,
    say: () => {},
    choices: () => [],
  }).setup.length;
}

test.each([
  ["creates no table", [], [], 2],
  ["misses a table", ["session"], ["users"], 2],
  ["only lists its migrations", ["knex_migrations"], [], 2],
  ["creates its tables", ["users"], [], 0],
  ["runs its migrations", ["knex_migrations", "users"], ["other"], 0],
])("a program that %s", (_, created, missing, count) => {
  expect(stepCount({ created, missing })).toBe(count);
});

test("seeds that fail are left out, and so are failing migrations if no table was missed", () => {
  expect([1, 0].map((failing) => stepCount({ created: [], missing: [] }, failing))).toEqual([1, 0]);
});

test("a tool that is not installed stops only a program that misses a table", () => {
  expect(stepCount({ created: ["users"], missing: [] }, 2, [".sequelizerc"])).toBe(0);
  expect(() => stepCount({ created: [], missing: ["users"] }, 2, [".sequelizerc"])).toThrow("need sequelize-cli");
});
