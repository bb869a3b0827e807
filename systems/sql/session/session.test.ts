/** What takes several sessions. tests/sql/protocol.long.test.ts compares a single one with Postgres. */
import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";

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
      "-- a\ncopy t from stdin": "COPY",
      "set work_mem = 1": "the setting work_mem",
      "set timezone = 'CET'": "TimeZone = CET",
    };
    for (const text of Object.keys(features)) expect((await sql.error(text)).code).toBe("0A000");
    expect(refused).toEqual(Object.entries(features).map(([sql, feature]) => ({ kind: "unsupported", feature, sql })));
  }));
