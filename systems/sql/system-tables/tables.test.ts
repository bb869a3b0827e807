import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";
import { LAYOUTS } from "./layouts.ts";

test("every column of every system relation can be read", () =>
  withSql(async ({ sql }) => {
    await sql("create table t (id serial primary key, up int references t, n text unique check (n <> '') default 'a')");
    for (const { schema, name, oid, columns } of LAYOUTS) {
      const list = columns.map((column) => `"${column.name}"`).join();
      for (const [tableoid] of await sql(`select tableoid, ${list} from ${schema}.${name}`))
        expect(tableoid).toBe(`${oid}`);
    }
    expect(await sql("select conname from pg_constraint where conrelid = $1::regclass order by 1", ["t"])).toEqual(
      ["t_n_check", "t_n_key", "t_pkey", "t_up_fkey"].map((name) => [name]),
    );
  }));

test("a transaction as pg_dump's sees the schema and the rows of one moment, and keeps its tables", () =>
  withSql(async ({ sql, connect }) => {
    const other = connect();
    await other("create table t (n int); insert into t values (1)");
    await sql("begin isolation level repeatable read, read only; select from pg_class; lock t in access share mode");
    await other("insert into t values (2); create table u (); set lock_timeout = 10");
    expect((await other.error("drop table t")).code).toBe("55P03");
    expect(await sql("select relname, to_regclass('u'), n from pg_class, t")).toEqual([["t", null, "1"]]);
  }));

test("what the catalogue lacks is refused, so that try can choose another engine", () =>
  withSql(async ({ sql, refused }) => {
    const texts = [
      "select * from pg_type",
      "select prosrc from pg_proc",
      "select to_regclass('pg_stat_activity')",
      "select 'inet'::regtype",
      "create table t (a regclass)",
      "lock table t",
      "select 'a' collate \"de_DE\"",
      "set search_path = other",
      "set search_path = ''; drop table t",
      "set search_path = ''; create type e as enum ()",
      "set search_path = ''; select nextval('s')",
      "begin; declare c cursor with hold for select 1",
    ];
    for (const text of texts) expect((await sql.error(text)).code, text).toBe("0A000");
    expect(refused).toHaveLength(texts.length);
  }));
