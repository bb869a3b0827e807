import { expect, test } from "vitest";
import { withSql } from "../sql.fixture.ts";
import { expectCases, outcomeOf } from "./query.fixture.ts";

const JOBS = `
  create table jobs (id int primary key, rank int, owner int);
  create table owners (id int primary key);
  insert into owners values (1), (2);
  insert into jobs values (1, 30, 1), (2, 20, 1), (3, 10, 1)`;

test("a query locks the rows that it returns, and no others", () =>
  withSql(async ({ sql, connect }) => {
    await sql(JOBS);
    await sql("begin");
    await expectCases(sql, [["select id from jobs order by rank limit 1 for update", "3"]]);
    await expectCases(connect(), [
      ["select id from jobs order by rank limit 1 for update skip locked", "2"],
      ["select id from jobs order by id for share skip locked", "1; 2"],
      ["select id from jobs for key share nowait", "error 55P03"],
      ["select count(*) from jobs for update", "error 0A000"],
      ["select j.id from jobs j join owners o on o.id = owner where j.id = 3 for update of o nowait", "3"],
    ]);
  }));

test("a row that changes while a query waits for it is evaluated again", () =>
  withSql(async ({ sql, connect, sleep }) => {
    await sql(JOBS);
    const other = connect();
    const during = async (change: string, query: string) => {
      await sql(`update jobs set rank = 40 - 10 * id, owner = 1`);
      await sql(`begin; ${change}`);
      const outcome = outcomeOf(other, query);
      await sleep(100_000);
      await sql("commit");
      return outcome;
    };
    const first = "select id, rank from jobs where rank < 35 order by rank limit 1 for update";
    expect(await during("update jobs set rank = 33 where id = 3", first)).toBe("3,33");
    expect(await during("update jobs set rank = 99 where id = 3", first)).toBe("2,20");
    const move = "update jobs set owner = 2 where id = 3";
    const joined = "join owners o on o.id = owner where j.id = 3 for update of j";
    expect(await during(move, `select owner, o.id from jobs j ${joined}`)).toBe("");
    expect(await during(move, `select owner, o.id from jobs j left ${joined}`)).toBe("2,null");
    expect(await during(move, `begin isolation level repeatable read; ${first}`)).toBe("error 40001");
  }));

test("a function with side effects runs for no more rows than LIMIT takes", () =>
  withSql(async ({ sql, connect }) => {
    await sql(JOBS);
    await expectCases(sql, [["select id from jobs where pg_try_advisory_lock(id) and rank < 25 limit 1", "2"]]);
    await expectCases(connect(), [["select pg_try_advisory_lock(id) from jobs order by id", "t; f; t"]]);
  }));
