/** What takes several sessions. tests/sql/protocol.long.test.ts compares a single one with Postgres. */
import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";

test("a wait ends with a timeout, a cancel or a deadlock, and the failure frees the locks since the savepoint", () =>
  withSql(async ({ sql, connect, sleep }) => {
    const other = connect();
    const lock = (key: number): string => `select pg_advisory_xact_lock(${key})`;
    await other(`begin; ${lock(1)}`);
    await sql(`set deadlock_timeout = 10; begin; ${lock(2)}; savepoint s`);
    expect((await sql.error(`set local lock_timeout = 5; ${lock(1)}`)).code).toBe("55P03");
    expect((await sql.error(`rollback to s; set local statement_timeout = 5; ${lock(1)}`)).code).toBe("57014");

    const cancelled = sql.error(`rollback to s; ${lock(1)}`);
    await sleep(1_000);
    sql.session.cancel();
    expect((await cancelled).code).toBe("57014");

    await other("set deadlock_timeout = 10");
    await sql(`rollback to s; ${lock(3)}`);
    const waiting = other(lock(3));
    await sleep(100_000);
    expect((await sql.error(lock(1))).code).toBe("40P01");
    await waiting;
    expect(await other("select pg_try_advisory_xact_lock(2)")).toEqual([["f"]]);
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
      "-- a\ncopy t from stdin": "COPY",
      "set work_mem = 1": "the setting work_mem",
      "set timezone = 'CET'": "TimeZone = CET",
    };
    for (const text of Object.keys(features)) expect((await sql.error(text)).code).toBe("0A000");
    expect(refused).toEqual(Object.entries(features).map(([sql, feature]) => ({ kind: "unsupported", feature, sql })));
  }));
