import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";

test("a parameter that does not fit its column fails before a row is read or a sequence advances", () =>
  withSql(async ({ sql }) => {
    await sql("create table t (id serial, code varchar(2))");
    expect((await sql.error("update t set code = $1", ["long"])).code).toBe("22001");
    expect((await sql.error("insert into t (code) values ($1)", ["long"])).code).toBe("22001");
    expect(await sql("insert into t (code) values ($1) returning id", ["ok"])).toEqual([["1"]]);
  }));
