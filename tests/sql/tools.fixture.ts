/** Schema changes through ORMs and migration tools. Each function returns what the tool did and saw. */
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import { promisify } from "node:util";
import { temporaryFolder } from "../serve/servers.fixture.ts";

export const PACKAGES = "tests/guests/migrations";
const folder = path.join(import.meta.dirname, "../..", PACKAGES);
const load = createRequire(path.join(folder, "package.json"));

async function sequelize(url: string) {
  const { Sequelize, DataTypes } = load("sequelize");
  const db = new Sequelize(url, { logging: false });
  const define = (more) => {
    const email = { type: DataTypes.STRING(80), allowNull: false, unique: true };
    const User = db.define("User", { email, ...more }, { indexes: [{ fields: ["createdAt", "email"] }] });
    const Post = db.define("Post", {
      body: { type: DataTypes.JSONB, comment: "text" },
      tags: DataTypes.ARRAY(DataTypes.TEXT),
    });
    Post.belongsTo(User, { onDelete: "CASCADE" });
    return User;
  };
  const User = define({ age: DataTypes.INTEGER, old: DataTypes.BOOLEAN });
  await db.sync();
  await User.create({ email: "a@b.c", age: 3 });
  await db.sync();
  const Changed = define({ age: DataTypes.BIGINT, price: { type: DataTypes.DECIMAL(8, 2), defaultValue: 1.5 } });
  await db.sync({ alter: true });
  const tables = db.getQueryInterface();
  const seen = [
    await Changed.findAll({ attributes: ["id", "age", "price"], raw: true }),
    await tables.describeTable("Users"),
    await tables.showIndex("Users"),
    await tables.getForeignKeyReferencesForTable("Posts"),
  ];
  await db.sync({ force: true });
  // Sequelize would create the type in a DO block.
  await db.query(`create type "enum_Flags_state" as enum ('on')`);
  await db.define("Flag", { state: DataTypes.ENUM("on", "off") }).sync();
  await db.close();
  return seen;
}

async function typeorm(url: string) {
  const { DataSource, EntitySchema } = load("typeorm");
  const synchronize = async (moods, more) => {
    const id = { type: "int", primary: true, generated: true };
    const author = new EntitySchema({
      name: "author",
      columns: {
        id,
        name: { type: "varchar", length: 40, unique: true, default: "none", comment: "shown" },
        mood: { type: "enum", enum: moods, default: "ok" },
        data: { type: "jsonb", default: { a: 1 } },
        made: { type: "timestamptz", createDate: true },
        ...more,
      },
      indices: [{ columns: ["made", "name"], where: "id > 0" }],
      checks: [{ expression: "name <> ''" }],
    });
    const book = new EntitySchema({
      name: "book",
      columns: {
        id: { type: "uuid", primary: true, generated: "uuid" },
        tags: { type: "text", array: true, default: [] },
      },
      relations: {
        author: { type: "many-to-one", target: "author", onDelete: "CASCADE" },
        readers: { type: "many-to-many", target: "author", joinTable: true },
      },
    });
    const options = { type: "postgres", url, uuidExtension: "pgcrypto", installExtensions: false };
    const source = await new DataSource({ ...options, entities: [author, book] }).initialize();
    const pending = async () => (await source.driver.createSchemaBuilder().log()).upQueries.map(({ query }) => query);
    const planned = await pending();
    await source.synchronize();
    await source.getRepository("author").save({ name: moods.join() });
    const left = await pending();
    await source.destroy();
    if (left.length > 0) throw new Error(`A second run would change something: ${left}`);
    return planned;
  };
  return [
    await synchronize(["ok", "sad"], { price: { type: "numeric", precision: 6, scale: 2, default: -1 } }),
    await synchronize(["ok", "sad", "glad"], { price: { type: "numeric", precision: 8, scale: 2, nullable: true } }),
  ];
}

async function knex(url: string) {
  const db = load("knex")({ client: "pg", connection: url });
  const steps = {
    create: ({ schema }) =>
      schema.createTable("items", (table) => {
        table.increments();
        table.string("label", 20).notNullable().defaultTo("x").index();
        table.enu("size", ["s", "m"]);
        table.enu("colour", ["red"], { useNative: true, enumName: "colour" });
        table.integer("parent").references("items.id");
        table.timestamps(true, true);
      }),
    change: ({ schema }) =>
      schema
        .alterTable("items", (table) => {
          table.text("label").nullable().alter();
          table.renameColumn("size", "fit");
          table.dropForeign("parent");
          table.comment("things");
        })
        .renameTable("items", "things"),
  };
  const migrationSource = {
    getMigrations: async () => Object.keys(steps),
    getMigrationName: String,
    getMigration: async (name) => ({ up: steps[name], down: async () => {} }),
  };
  const migrate = () => db.migrate.latest({ migrationSource });
  const seen = [
    await migrate(),
    await migrate(),
    await db.schema.hasColumn("things", "fit"),
    await db("things").columnInfo(),
  ];
  await db.destroy();
  return seen;
}

async function nodePgMigrate(url: string) {
  const cwd = temporaryFolder();
  fs.mkdirSync(path.join(cwd, "migrations"));
  const outputs: string[] = [];
  for (const [at, body] of [
    'pgm.createTable("notes", { id: "id", text: { type: "varchar(9)", notNull: true, comment: "words" } })',
    'pgm.renameColumn("notes", "text", "body"); pgm.createIndex("notes", "body")',
  ].entries()) {
    fs.writeFileSync(path.join(cwd, "migrations", `170000000000${at}_step.cjs`), `exports.up = (pgm) => { ${body} };`);
    const program = path.join(folder, "node_modules/.bin/node-pg-migrate");
    outputs.push(
      (await promisify(execFile)(process.execPath, [program, "up"], { cwd, env: { DATABASE_URL: url } })).stdout,
    );
  }
  return outputs;
}

export const TOOLS = { sequelize, typeorm, knex, "node-pg-migrate": nodePgMigrate };
