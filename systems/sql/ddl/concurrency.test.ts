/** Schema changes against sessions of another front end, which has its own plans and blocks of sequence values. */
import { expect, test } from "vitest";
import { sqlEngine } from "../index.ts";
import { loadParser } from "../node/parser.ts";
import { type Sql, type Stage, sqlOf, withSql } from "../sql.fixture.ts";
import { RELATIONS } from "../storage/keys.ts";

async function withTwo(body: (stage: Stage, other: Sql) => Promise<void>): Promise<void> {
  const parse = await loadParser();
  await withSql((stage) => body(stage, sqlOf(sqlEngine(stage.host, stage.db, { parse }).connect())));
}

test("a change of an enumeration reaches a table that is being created, and plans that exist", () =>
  withTwo(async ({ sql, sleep }, other) => {
    await sql("CREATE TYPE e AS ENUM ('a')");
    await other("BEGIN; CREATE TABLE t (v e)");
    const [change, insert] = [sql("ALTER TYPE e ADD VALUE 'b' BEFORE 'a'"), "INSERT INTO t VALUES ($1)"];
    await sleep(100_000);
    expect((await other.error("SAVEPOINT s; SELECT 'b'::e")).code).toBe("22P02");
    await other("ROLLBACK TO s");
    await other(insert, ["a"]);
    await other("COMMIT");
    await change;
    await other(insert, ["b"]);
    expect((await other.error(insert, ["c"])).code).toBe("22P02");
    await sql("BEGIN; ALTER TYPE e RENAME VALUE 'a' TO 'z'; ROLLBACK");
    expect(await other("SELECT v, 'b'::e FROM t ORDER BY v")).toEqual([
      ["b", "b"],
      ["a", "b"],
    ]);
  }));

test("setval and RESTART end the use of the values that another front end has reserved", () =>
  withTwo(async ({ sql }, other) => {
    await sql("CREATE TABLE t (id serial); CREATE SEQUENCE s");
    const draw = "INSERT INTO t DEFAULT VALUES RETURNING id, nextval('s')";
    expect(await other(draw)).toEqual([["1", "1"]]);
    await sql("SELECT setval('t_id_seq', 10); ALTER SEQUENCE s RESTART 20");
    expect(await other(draw)).toEqual([["11", "20"]]);
    await sql("BEGIN; SELECT setval('s', 1), nextval('s'); ROLLBACK");
    await sql("ALTER SEQUENCE t_id_seq INCREMENT 100");
    const [[id, next]] = await other(draw);
    expect([Number(id) > 11, next]).toEqual([true, "21"]);
  }));

test("a new type or name waits for a writer, and keeps its row", () =>
  withTwo(async ({ sql, sleep }, other) => {
    await sql("CREATE TABLE t (id int PRIMARY KEY, n int UNIQUE)");
    await other("BEGIN; INSERT INTO t VALUES (1, 2)");
    const change = sql("ALTER TABLE t ALTER n TYPE text; ALTER TABLE t RENAME TO u");
    await sleep(100_000);
    await other("COMMIT");
    await change;
    expect(await other("SELECT id, seedbed_check_indexes() FROM u WHERE n = '2'")).toEqual([["1", ""]]);
    expect((await other.error("INSERT INTO t VALUES (1, 2)")).code).toBe("42P01");
  }));

test("a definition has the second format only if it needs it", () =>
  withSql(async ({ sql, db }) => {
    await sql("CREATE TYPE c AS ENUM (); CREATE TABLE a (n int); CREATE TABLE b (v c); COMMENT ON TABLE a IS 'x'");
    const stored = await db.run((txn) => txn.scan({ prefix: RELATIONS }));
    expect(stored.map(({ value }) => value.charCodeAt(0))).toEqual([1, 2, 2]);
  }));
