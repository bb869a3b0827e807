/** What takes several sessions. tests/sql/protocol.long.test.ts compares a single one with Postgres. */
import { expect, onTestFinished, test, vi } from "vitest";
import { TransactionRetryError } from "../../transactions/errors.ts";
import { Statement } from "../../transactions/statement.ts";
import { withSql } from "../sql.fixture.ts";

test("a read behind a commit that waits for the disk ends at its timeout, and its transaction goes on", () =>
  withSql(async ({ sql, connect, sleep, fillDisk }) => {
    await sql("create table t (id int primary key, v text)");
    const free = fillDisk();
    const inserting = connect()("insert into t values (1, repeat('x', 20000))");
    await sleep(1_000_000);
    await sql("begin; savepoint s");
    expect((await sql.error("set local statement_timeout = '2s'; select id from t")).code).toBe("57014");
    free();
    await inserting;
    expect(await sql("rollback to s; select id from t")).toEqual([["1"]]);
  }));

test("a wait ends with a timeout, a cancel or a deadlock, and the failure frees the locks since the savepoint", () =>
  withSql(async ({ sql, connect, sleep }) => {
    const other = connect();
    const lock = (key: number): string => `select pg_advisory_xact_lock(${key})`;
    await other(`begin; ${lock(1)}`);
    await sql(`begin; ${lock(2)}; savepoint s`);
    expect((await sql.error(`set local lock_timeout = 5; ${lock(1)}`)).code).toBe("55P03");
    expect((await sql.error(`rollback to s; set local statement_timeout = 5; ${lock(1)}`)).code).toBe("57014");

    const cancelled = sql.error(`rollback to s; ${lock(1)}`);
    await sleep(1_000);
    sql.session.cancel();
    expect((await cancelled).code).toBe("57014");

    await Promise.all([sql(`rollback to s; ${lock(3)}`), other(`savepoint s; ${lock(4)}`)]);
    const outcomes = await Promise.allSettled([sql(lock(4)), other(lock(3))]);
    expect(outcomes.filter(({ status }) => status === "rejected")).toMatchObject([{ reason: { code: "40P01" } }]);
    expect(await connect()("select pg_try_advisory_lock(1), pg_try_advisory_lock(2)")).toEqual([["f", "f"]]);
  }));

test("sessions share plans only while they see the same table", () =>
  withSql(async ({ sql, connect }) => {
    const other = connect();
    await sql("create table t (a int); insert into t values (1)");
    expect(await other("table t")).toEqual([["1"]]);
    await sql("begin; alter table t add b int default 2");
    expect(await sql("table t")).toEqual([["1", "2"]]);
    const waiting = other("table t");
    await sql("rollback");
    expect(await waiting).toEqual([["1"]]);
  }));

test("other statements and settings are refused by name, and published", () =>
  withSql(async ({ sql, refused }) => {
    const features = {
      "/* a */ create or replace view v as select 1": "CREATE OR REPLACE VIEW",
      "-- a\nlisten t": "LISTEN",
      "set work_mem = 1": "the setting work_mem",
      "set timezone = 'CET'": "TimeZone = CET",
    };
    for (const text of Object.keys(features)) expect((await sql.error(text)).code).toBe("0A000");
    expect(refused).toEqual(Object.entries(features).map(([sql, feature]) => ({ kind: "unsupported", feature, sql })));
  }));

test("a session whose advisory lock is lost ends", () =>
  withSql(async ({ sql, db, connect, sleep }) => {
    await sql("create table t (a int); select pg_advisory_lock(7)");
    // A write without a lock breaks it.
    await db.run((txn) => txn.delete("sql/a7"));
    expect((await sql.error("insert into t values (1)")).code).toBe("40001");
    await sleep(70_000_000);
    expect((await sql.error("select 1")).code).toBe("08006");
    expect(await connect()("select pg_try_advisory_lock(7), count(*) from t")).toEqual([["t", "0"]]);
  }));

test("a statement that loses its snapshot starts again without its writes, but only at read committed", () =>
  withSql(async ({ sql }) => {
    await sql("create table t (a int); create table log (a int); insert into t values (1)");
    const pages = vi.spyOn(Statement.prototype, "pages");
    onTestFinished(() => pages.mockRestore());
    const failOnce = (): unknown =>
      pages.mockImplementationOnce(() => {
        throw new TransactionRetryError("conflict");
      });
    const logging = "with w as (insert into log values (5) returning a) select a, (select sum(a) from t) from w";
    failOnce();
    expect(await sql(logging)).toEqual([["5", "1"]]);
    failOnce();
    expect((await sql.error(`begin isolation level repeatable read; ${logging}`)).code).toBe("40001");
    expect(await sql("rollback; select count(*) from log")).toEqual([["1"]]);
  }));
