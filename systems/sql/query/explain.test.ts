import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";

test("EXPLAIN prints the plan, and runs nothing", () =>
  withSql(async ({ sql }) => {
    await sql(
      "create table a (id int primary key, n int); create table b (n int, s text); insert into a values (1, 1)",
    );
    const plan = async (text: string) => `\n${(await sql(`explain ${text}`)).join("\n")}`;
    expect(
      await plan("select s, count(*) from b join a using (n) where s <> 'x' group by s order by 2 limit 1"),
    ).toMatchInlineSnapshot(`
      "
      Limit
        ->  Sort
              Sort Key: count()
              ->  HashAggregate
                    Group Key: b.s
                    ->  Hash Join
                          Hash Key: a.n
                          Join Filter: (b.n = a.n)
                          ->  Seq Scan on b
                                Filter: (b.s <> 'x')
                          ->  Seq Scan on a"
    `);
    expect(
      await plan("(costs off) select * from b left join a on id = b.n where exists (select from a order by id desc)"),
    ).toMatchInlineSnapshot(`
      "
      Result
        One-Time Filter: (SubPlan)
        ->  Left Join
              ->  Seq Scan on b
              ->  Lookup or Hash Join
                    Join Filter: (a.id = b.n)
                    ->  Index Scan using a_pkey on a
                          Index Key: a.id
        SubPlan
          ->  Index Scan Backward using a_pkey on a"
    `);
    expect(await plan("delete from a where id = 1")).toMatchInlineSnapshot(`
      "
      Delete on a
        ->  Index Scan using a_pkey on a
              Index Key: a.id
              Filter: (a.id = 1)"
    `);
    expect(await plan("select * from b order by n desc, s desc nulls last, n + 1 nulls first")).toContain(
      "Sort Key: b.n DESC, b.s DESC NULLS LAST, (b.n + 1) NULLS FIRST",
    );
    expect((await sql.error("explain analyze delete from a")).code).toBe("0A000");
    expect(await sql("select count(*) from a")).toEqual([["1"]]);
  }));
