/** Stores see all the data of a real server, and restore it exactly. */
import { expect, test } from "vitest";
import { changeOf } from "../checkers/states/change.ts";
import { play as playMongodb } from "./mongodb/real/commands.fixture.ts";
import { MongodbStore } from "./mongodb/store.ts";
import { play as playMysql } from "./mysql/real/sessions.fixture.ts";
import { MysqlStore } from "./mysql/store.ts";
import { play as playPostgres } from "./postgres/real/sessions.fixture.ts";
import { PostgresStore } from "./postgres/store.ts";
import { has } from "../tests/setup/programs.ts";

const contextOf = (host) => ({ host, hasOpenTransaction: () => true, onGap: expect.unreachable, onLeftOut: () => {} });
const postgresStore = (host) =>
  new PostgresStore(contextOf(host), { address: { host: "db", port: 5432 }, definition: { engine: "installed" } });
const changedIn = (before, after) =>
  changeOf(before.state, after.state).changed.map(({ collection }) => collection.name);

/** Makes the change twice, with a restore after each. */
async function expectRestored(store, change, names, needsBoot = false) {
  const before = await store.read();
  const replies = [];
  for (let i = 0; i < 2; i++) {
    replies.push(await change());
    const after = await store.read();
    expect([changedIn(before, after), store.needsBoot?.(before, after) ?? false]).toEqual([names, needsBoot]);
    await store.restore(before, after);
    expect(changedIn(before, await store.read())).toEqual([]);
  }
  expect(replies[1]).toEqual(replies[0]);
}

const TABLE = "CREATE TABLE t (n int); INSERT INTO t VALUES (1);";

test.each([
  ["inherited rows", "CREATE TABLE u () INHERITS (t); INSERT INTO u VALUES (2)", "UPDATE t SET n = 5", ["t", "u"]],
  [
    "materialized views, stale or empty",
    "CREATE MATERIALIZED VIEW m AS TABLE t; CREATE MATERIALIZED VIEW e AS TABLE t WITH NO DATA; UPDATE t SET n = 2",
    "REFRESH MATERIALIZED VIEW m; REFRESH MATERIALIZED VIEW e",
    ["e", "m"],
  ],
  [
    "a table whose trigger always fires",
    `CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n = NEW.n + 1; RETURN NEW; END';
      CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f(); ALTER TABLE t ENABLE ALWAYS TRIGGER g`,
    "INSERT INTO t VALUES (5) RETURNING n",
    ["t"],
  ],
  [
    "a schema, a type and a table that appear later",
    "",
    "CREATE SCHEMA s; CREATE TYPE k AS ENUM ('a'); CREATE TABLE s.u (id serial, k k); INSERT INTO s.u VALUES (1, 'a')",
    ["s.u"],
  ],
])("Postgres: %s", (_, setup, change, names) =>
  playPostgres(async ({ host, connect }) => {
    const client = await connect();
    await client.query(TABLE + setup);
    await expectRestored(postgresStore(host), () => client.query(change), names, setup === "");
  }),
);

test("Postgres: other databases, also those that appear later", () =>
  playPostgres(async ({ host, connect, sleep }) => {
    const queryIn = async (database, sql) => {
      const client = await connect({ database });
      const reply = await client.query(sql);
      client.connection.close();
      await sleep(50);
      return reply;
    };
    const store = postgresStore(host);
    for (const database of ["app", "stats"]) await queryIn(database, TABLE);
    await expectRestored(store, () => queryIn("stats", "UPDATE t SET n = 2"), ["t in stats"]);
    await expectRestored(store, () => queryIn("lazy", TABLE), ["t in lazy"], true);
    const addTenant = async () => [await queryIn("app", "CREATE DATABASE tenant"), await queryIn("tenant", TABLE)];
    await expectRestored(store, addTenant, ["t in tenant"], true);
    await (await connect()).query("BEGIN; TRUNCATE t");
    expect(await store.read()).toBeNull();
  }));

test.runIf(has("any-mysql")).each([
  ["a system-versioned table", "UPDATE t SET n = 2", "t"],
  ["a table that appears later", "CREATE TABLE u (n int); INSERT INTO u VALUES (1)", "u"],
  ["a database that appears later", "CREATE DATABASE d; CREATE TABLE d.u (n int); INSERT INTO d.u VALUES (1)", "d.u"],
])("MySQL: %s", (_, change, name) =>
  playMysql(async ({ host, connect }) => {
    const client = await connect();
    await client.ask("CREATE TABLE t (n int) /*M! WITH SYSTEM VERSIONING */; INSERT INTO t VALUES (1)");
    const store = new MysqlStore(contextOf(host), { address: { host: "db", port: 3306 } });
    await expectRestored(store, () => client.ask(change), [name], name !== "t");
  }),
);

test.runIf(has("mongodb"))("MongoDB: only a document with a date in a TTL index can expire", () =>
  playMongodb(async ({ host, send }) => {
    const time = "2099-01-01T00:00:00Z";
    await send({ createIndexes: "t", indexes: [{ name: "ttl", key: { "a.at": 1 }, expireAfterSeconds: 60 }] });
    await send({ insert: "t", documents: [{ a: { at: { $date: time } } }, { a: { at: time } }, {}] });
    const [{ rows, isExpiring, lasting }] = (
      await new MongodbStore(contextOf(host), { address: { host: "db", port: 27_017 } }).read()
    ).state;
    expect(rows.map((row) => isExpiring && !lasting?.has(row))).toEqual([true, false, false]);
  }),
);
