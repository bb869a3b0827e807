import { describe, expect, test } from "vitest";
import { extended, play, replayed } from "./real/sessions.fixture.ts";
import { runScript } from "./script.ts";
import { SYNC } from "./wire.ts";

/** The expected rows are those that psql 15 leaves. */
const SCRIPT = String.raw`CREATE DATABASE app;
\connect app;
\set who 'it''s' \set table t
\echo it is :who
SET no_such_setting = 0;
DROP TABLE t;
CREATE TABLE :"table" (id serial, v text); -- ; \q
ALTER TABLE t OWNER TO migrator;
INSERT INTO :table (v) VALUES (:'who'::text), ($a$:who; \x$a$) /* ; /* ; */ */;
copy t (v) from STDIN with (format csv);
a;'b
\echo
\.
CREATE TYPE state AS ENUM ('open'); ALTER TYPE state ADD VALUE 'draft'; CREATE INDEX CONCURRENTLY ON t (v);
CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; SELECT CASE WHEN true THEN 2 END; END;
INSERT INTO t (v) VALUES ('draft'::state::text), (f()::text);
SELECT 'INSERT INTO t (v) VALUES (''generated'')' \gexec
SELECT count(*) AS n FROM t \gset all_
INSERT INTO t (v) VALUES (:all_n);
\ir part.sql
INSERT INTO t (v) VALUES ('last');
\q
DELETE FROM t;
`;
const argv = ["--role=ordinary"];
const SERVER = { address: { host: "db", port: 5432 }, definition: { engine: "installed" } };
const FILES = { "/p/db/part.sql": "INSERT INTO t (v) VALUES ('included')", "/p/loop.sql": "\\i loop.sql" };
const env = { URL: "postgres://app@db/app" };
const load = (host, sql) =>
  runScript(host, SERVER, {
    sql,
    env,
    scripts: () => [sql],
    file: "/p/db/a.sql",
    folder: "/p",
    read: (file) => FILES[file],
  });

describe("an installed Postgres", () => {
  test.each(["\n", "\r\n"])("loads a script with %j as psql does", async (end) => {
    const script = async ({ host, connect }) => [
      await load(host, SCRIPT.replaceAll("\n", end)),
      await (await connect()).query("SELECT v FROM t ORDER BY id"),
    ];
    const rows = "it's | :who; \\x | a;'b | \\echo | draft | 2 | generated | 7 | included | last";
    expect((await play(script, { argv })).result).toEqual([{}, rows]);
  });

  test("stops a script at the line that would leave something out", async () => {
    await play(async ({ host, connect }) => {
      for (const [sql, error] of [
        ["SELECT 1;\n\\! echo", "line 2: a shell command is not supported"],
        ["\\set a `echo`", "line 1: a shell command"],
        ["SELECT 1 \\g |cat", "meta-command \\g is not supported"],
        ["\n\n\\copy t FROM 'a.csv'", "line 3: this use of the meta-command \\copy"],
        ["\\c app app localhost", "only the name of a database"],
        ["\\i loop.sql", "more than 16 levels"],
        ["SELECT 1;\n-- a\nCREATE TABLE a (b absent);", 'line 3: type "absent" does not exist'],
        ["\\set ON_ERROR_STOP on\nDROP TABLE absent;", "line 2: table"],
        ["BEGIN; DROP TABLE absent; COMMIT;", "line 1: table"],
      ])
        expect((await load(host, sql)).error).toContain(error);
      for (const sql of [
        "\\set ON_ERROR_STOP off\nnonsense;",
        "CREATE TABLE n (id serial); LOCK n;",
        "INSERT INTO n DEFAULT VALUES; GRANT ALL ON n TO absent;",
      ])
        expect(await load(host, sql)).toEqual({});
      expect(await (await connect()).query("TABLE n")).toBe("1");
    });
  });

  test("applies row security to an ordinary role, which can still migrate", async () => {
    const script = async ({ host, connect }) => {
      await load(
        host,
        `CREATE TABLE p (who text); ALTER TABLE p ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE POLICY own ON p USING (who = current_user); INSERT INTO p VALUES ('app'), ('other')`,
      );
      const [app, other, admin] = [await connect(), await connect(), await connect({ user: "postgres" })];
      const count = (client) => client.query("SELECT count(*), now(), gen_random_uuid(), '; drop' FROM p");
      await app.query("BEGIN");
      const counts = [await count(app)];
      app.send(...extended("CREATE TABLE q ()"), SYNC);
      expect(await app.until("Z")).toBe("CREATE TABLE");
      counts.push(await count(other), await count(app));
      expect(await app.query("/* untrusted */ CREATE EXTENSION moddatetime")).toBe("CREATE EXTENSION");
      expect(await app.query("DO $$BEGIN ALTER ROLE app PASSWORD NULL; END$$")).toBe("DO");
      await app.query("COMMIT");
      return [...counts, await count(app), await count(admin), await app.query("SHOW is_superuser")].join();
    };
    expect(await replayed(script, { argv })).toBe("1,1,1,1,2,off");
    expect((await play(script)).result).toBe("2,2,2,2,2,on");
  });
});
