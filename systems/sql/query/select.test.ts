import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";
import { expectCases } from "./query.fixture.ts";

const TABLES = `
  create table a (id int primary key, n int, s varchar(5));
  create table b (id bigint primary key, a_id smallint);
  insert into a values (1, 1, 'x'), (2, 1, 'y'), (3, null, null);
  insert into b values (1, 1), (2, 1), (3, null)`;

test("expressions", () =>
  withSql(async ({ sql }) => {
    await sql(TABLES);
    await expectCases(sql, [
      ["select null and false, null or true, not null, null is unknown, (1, null) is not null", "f,t,null,t,f"],
      ["select n in (1, null), n not in (2, null), n is distinct from 1 from a where id > 1", "t,null,f; null,null,t"],
      ["select id = any('{2,4,5,6,7,8,9,10,null}') from a", "null; t; null"],
      ["select (1, null::int) < (2, 1), (1, null::int) < (1, 1), (1, 2) in ((1, 3), (1, 2))", "t,null,t"],
      [
        "select case n + 1 when 2 then s else 'none' end, nullif(id, 2), least(n, 0) from a",
        "x,1,0; y,null,0; none,3,0",
      ],
      ["select case when id > 0 then 1 else 1 / (id - id) end, coalesce(id, (select id from b)) from a limit 1", "1,1"],
      ["select case when false then 1 / 0 end, coalesce(1, 1 / 0)", "null,1"],
      ["select 1 / 0 from a where false", "error 22012"],
      ["select (array[5, 6])[id] from a", "5; 6; null"],
      ["select id from a, b", "error 42702"],
      ["select a.id from a x", "error 42P01"],
      ["select 1 where 1", "error 42804"],
      ["select xmax from a", "error 0A000"],
    ]);
  }));

test("the names of columns and the types of parameters are Postgres's", () =>
  withSql(async ({ sql }) => {
    await sql(TABLES);
    const { columns } = await sql.result(
      "select 1, id::text, 1::int8, case when true then 1 end, (select max(id) from b), exists(select), a.* from a",
    );
    expect(columns!.map(({ name }) => name).join()).toBe("?column?,id,int8,case,max,exists,id,n,s");
    const typed = await sql.result("select $1, $2, $3, $4 from a where s = $5 limit $6", ["a", 1, 1, 1, "x", 1]);
    expect(typed.rows).toEqual([["a", "1", "1", "1"]]);
    const inferred = await sql.result("select $1 + id, $1, coalesce($2, a_id) from b", [1, 2]);
    expect(inferred.columns!.map(({ type }) => type.name)).toEqual(["int8", "int8", "int2"]);
    expect((await sql.error("select $1 is null", [1])).code).toBe("42P18");
    expect((await sql.error("select 1 from a where $1 is null or n = $1", [1])).code).toBe("42P08");
  }));

test("joins and subqueries", () =>
  withSql(async ({ sql }) => {
    await sql(TABLES);
    await expectCases(sql, [
      ["select a.id, b.id from a left join b on a_id = a.id and b.id > 1 order by 1", "1,2; 2,null; 3,null"],
      ["select a.id from b right join a on a_id = a.id where b.id is null order by 1", "2; 3"],
      [
        "select a.id, c.s from a left join (b join a c on c.id = b.id + 1) on a_id = a.id order by 1, 2",
        "1,y; 1,null; 2,null; 3,null",
      ],
      ["select * from a join b using (id) where id = 2", "2,1,y,1"],
      ["select a.id, q.id from a, lateral (select id from b where a_id = n order by id desc limit 1) q", "1,2; 2,2"],
      ["select id, (select count(*) from b where a_id = a.id) from a", "1,2; 2,0; 3,0"],
      ["select id in (select a_id from b) from a", "t; null; null"],
      ["select (with w as (select a.id * 2 k) select (select k from w)) from a", "2; 4; 6"],
      ["select count(distinct (select random())) from a", "1"],
      ["select (select id from b)", "error 21000"],
      ["select * from unnest(array[7, 8], array['a']) with ordinality", "7,a,1; 8,null,2"],
      ["select id, generate_series(2, id) from a", "2,2; 3,2; 3,3"],
      ["select * from a full join b on true", "error 0A000"],
    ]);
  }));

test("groups, order, set operations and WITH", () =>
  withSql(async ({ sql }) => {
    await sql(TABLES);
    await expectCases(sql, [
      ["select n, count(s), array_agg(id order by id desc) from a group by 1 order by n desc", "null,0,{3}; 1,2,{2,1}"],
      ["select count(distinct n), sum(id) filter (where id > 1) from a having count(*) > 2", "1,5"],
      ["select count(*), max(id) from a where false", "0,null"],
      ["select s from a group by id order by id limit 1 offset 1", "y"],
      ["select s from a group by n", "error 42803"],
      ["select 1 from a where count(*) > 1", "error 42803"],
      ["select distinct n from a order by n nulls first", "null; 1"],
      ["select distinct on (n) id from a order by n, id desc", "2; 3"],
      ["select distinct n from a order by id", "error 42P10"],
      ["select g from generate_series(1, 4400) g order by g % 2200 desc, g limit 2", "2199; 4399"],
      ["select id from a limit -1", "error 2201W"],
      ["select n from a union select id from b order by 1", "1; 2; 3; null"],
      [
        "with u as (update b set a_id = 9 where id = 1 returning *) select u.a_id, b.a_id from u join b using (id)",
        "9,1",
      ],
      ["with d as (delete from b returning id) select count(*) from b", "3"],
      ["select count(*) from b", "0"],
    ]);
  }));

test("window functions and whole rows", () =>
  withSql(async ({ sql }) => {
    await sql(TABLES);
    await expectCases(sql, [
      ["select row_number() over (order by id desc), count(*) over () from a order by id limit 2", "3,3; 2,3"],
      [
        "select rank() over (order by n), dense_rank() over (order by n), sum(id) over (order by n) from a",
        "1,1,3; 1,1,3; 3,2,6",
      ],
      ["select sum(count(*)) over (partition by n) from a group by id order by id", "2; 2; 1"],
      ["select 1 from a where rank() over () = 1", "error 42P20"],
      ["select sum(id) over (rows 1 preceding) from a", "error 0A000"],
      ["select json_agg(q) from (select id, s from a where id > 1) q", '[{"id":2,"s":"y"}, \n {"id":3,"s":null}]'],
      ["select to_jsonb(b.*) from a left join b on b.id = a.id + 2 where a.id < 3", '{"id": 3, "a_id": null}; null'],
      ["select e ->> 'k' from jsonb_array_elements('[{\"k\": 1}, 2]') e", "1; null"],
      ["select a from a", "error 0A000"],
    ]);
  }));

test("nesting, size and memory have limits, and streaming needs no memory", () =>
  withSql(
    ({ sql }) =>
      expectCases(sql, [
        [`select 1${" + 1".repeat(250)}`, "251"],
        [`select 1${" + 1".repeat(350)}`, "error 54001"],
        [
          `select ${"(".repeat(30)}(random() > 0)${" in (null, 1 = g, 2 = g))".repeat(30)} from generate_series(1, 1) g`,
          "error 54001",
        ],
        [`select from ${Array.from({ length: 101 }, (_, at) => `unnest('{1}'::int[]) t${at}`)}`, "error 54001"],
        ["select g from generate_series(1, 2000) g order by -g", "error 54000"],
        ["select count(*) from generate_series(1, 2000) g group by g", "error 54000"],
        ["select count(*) from generate_series(1, 2000)", "2000"],
        [
          "select sum((select min(h) from generate_series(g, g + 50) h group by h order by h limit 1)) from generate_series(1, 20) g",
          "210",
        ],
        ["select generate_series(1, 9000000000000) limit 1", "1"],
        ["set statement_timeout = 1; select count(*) from generate_series(1, 9000000000000)", "error 57014"],
      ]),
    { limits: { memoryBytesMax: 100_000 } },
  ));
