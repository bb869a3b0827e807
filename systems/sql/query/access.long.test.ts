import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { type Stage, withSql } from "../sql.fixture.ts";
import { outcomeOf } from "./query.fixture.ts";

/** Connects a session, and returns a function that says how many entries of the store a statement reads. */
function counting({ db, connect }: Stage): (statement: string, parameters?: string[]) => Promise<number> {
  let count = 0;
  const session = db.session.bind(db);
  db.session = (options) => {
    const locker = session(options);
    const begin = locker.begin.bind(locker);
    locker.begin = (settings) => {
      const transaction = begin(settings);
      const statement = transaction.statement.bind(transaction);
      transaction.statement = () => {
        const reader = statement();
        return {
          get: (key) => reader.get(key).finally(() => count++),
          getMany: (keys) => reader.getMany(keys).finally(() => (count += keys.length)),
          async *pages(range) {
            for await (const page of reader.pages(range)) {
              count += page.length;
              yield page;
            }
          },
        };
      };
      return transaction;
    };
    return locker;
  };
  const sql = connect();
  return async (statement, parameters) => {
    count = 0;
    await sql(statement, parameters);
    return count;
  };
}

test("a statement reads only what an index lets it read", () =>
  withSql(async (stage) => {
    await stage.sql(`
      create table t (id int primary key, a bigint, b varchar(9), state text, other int);
      create index on t (a, b);
      create index on t (other) where state = 'new';
      insert into t select n, n / 2, n % 2, case when n > 97 then 'new' end, n from generate_series(1, 100) n`);
    const reads = counting(stage);
    // A row costs one read by its primary key, and two through another index.
    const cases: [string, number, string[]?][] = [
      ["select * from t where id = $1", 1, ["7"]],
      ["select * from t where 7::bigint = id", 1],
      ["select * from t where id in (1, 2, 2)", 2],
      ["select * from t where id = any($1)", 2, ["{4,null,5}"]],
      ["select * from t where id = null::int", 0],
      ["select * from t where id > 10 and id <= 13", 3],
      ["select * from t where 10 <= id and 13 > id", 3],
      ["select * from t where 10 < id and 13 >= id", 3],
      ["select * from t where a = 3::smallint", 4],
      ["select * from t where a = 3 and b = $1", 2, ["1"]],
      ["select * from t where a between 3 and 4", 8],
      ["select * from t where (a, b) > (49, '0')", 6],
      ["select * from t order by id desc limit 3", 3],
      ["select * from t where a > 5 order by a, b limit 2", 4],
      ["select * from t x where x.state = 'new'", 6],
      ["select * from t x join t y on y.id = x.other where x.id = 5", 2],
      ["select * from t x left join t y on y.a = x.id where x.id = 5", 5],
      ["select * from t join (values (1), (2)) v (n) on id = n", 2],
      ["select (select count(*) from t y where y.id = x.a) from t x where id = 9", 2],
      ["select * from t where id in (select other from t order by id limit 2 for update skip locked)", 4],
      ["with next as (select id from t order by id limit 1) update t set b = b from next where t.id = next.id", 2],
      ["select max(id) from t", 1],
      ["select min(b) from t where a = 7", 2],
      ["select * from t where other = 99", 100],
      ["select count(*) from t x join t y on x.other = y.other", 200],
    ];
    const found = [];
    for (const [statement, , parameters] of cases) found.push([statement, await reads(statement, parameters)]);
    expect(found).toEqual(cases.map((one) => one.slice(0, 2)));
  }));

test.each([
  { memoryBytesMax: 1 << 20, level: "read committed", isHashed: true },
  { memoryBytesMax: 1 << 20, level: "serializable", isHashed: false },
  { memoryBytesMax: 2_000, level: "read committed", isHashed: false },
])("a long join changes from lookups to a hash table if it may: %j", ({ memoryBytesMax, level, isHashed }) =>
  withSql(
    async (stage) => {
      await stage.sql("create table t (id int primary key); insert into t select generate_series(1, 40)");
      const join = "select count(*), sum(id) from generate_series(1, 600) n left join t on id = n % 50 and id <> 7";
      expect(await stage.sql(join)).toEqual([["600", `${12 * (820 - 7)}`]]);
      expect((await counting(stage)(`begin isolation level ${level}; ${join}`)) < 400).toBe(isHashed);
    },
    { limits: { memoryBytesMax } },
  ),
);

const QUERIES = Number(process.env["SEEDBED_SQL_QUERIES"] ?? 40);

test("indexes do not change results", () =>
  withSql(async ({ sql }) => {
    const random = new Random("indexes", "test");
    const pick = (...choices: string[]) => choices[random.below(choices.length)]!;
    const number = () => pick("null", "-1", "0", "1", "2", "3");
    const text = () => pick("null", "''", "'a'", "'a '", "'ab'", "'é'");
    const rows = Array.from({ length: 24 }, (_, id) => `(${id - 4}, ${number()}, ${number()}, ${text()})`);
    await sql(`
      create table plain (id int, a smallint, b bigint, s varchar(4));
      create table indexed (id int primary key, a smallint, b bigint, s varchar(4));
      create index on indexed (a, b);
      create unique index on indexed (s, id);
      create index on indexed (b) where a is not null;
      create index on indexed (s) where a = 1;
      insert into plain values ${rows};
      insert into indexed values ${rows}`);
    const condition = (row: string) => {
      const name = pick("id", "a", "b", "s");
      const column = `${row}.${name}`;
      const value = () =>
        name === "s" ? text() + pick("", "", "::char(2)") : pick(number(), `(${number()})::int8`, "1.5", "3000000000");
      const operator = pick("=", "=", "<", "<=", ">", ">=", "<>");
      return pick(
        `${column} ${operator} ${value()}`,
        `${value()} ${operator} ${column}`,
        `${column} in (${value()}, ${value()}, ${value()})`,
        `${column} between ${value()} and ${value()}`,
        `${row}.a = 1`,
      );
    };
    let withRows = 0;
    for (let count = 0; count < QUERIES; count++) {
      const where = Array.from({ length: random.between(1, 2) }, () => condition("x")).join(" and ");
      const direction = pick("", "", " desc", " desc", " nulls first", " desc nulls last");
      const keys = pick("id", "a", "b", "a b", "s id", "s").split(" ");
      const order = keys.map((key) => key + direction);
      const on = `y.${pick("id", "a", "b")} ${pick("=", "=", ">")} x.${pick("id", "a", "b")} and ${condition("y")}`;
      const query = pick(
        `select ${keys} from TABLE x where ${where} order by ${order} limit ${pick("3", "all")}`,
        `select ${pick("min", "max")}(${keys[0]}) from TABLE x where ${where}`,
        `select * from TABLE x where ${where} order by id`,
        `select x.id, y.id from TABLE x ${pick("", "left")} join TABLE y on ${on} where ${where} order by 1, 2`,
      );
      const expected = await outcomeOf(sql, query.replaceAll("TABLE", "plain"));
      expect(expected, query).not.toMatch(/^error/);
      expect(await outcomeOf(sql, query.replaceAll("TABLE", "indexed")), query).toBe(expected);
      if (expected !== "") withRows++;
    }
    expect(withRows).toBeGreaterThan(QUERIES / 3);
  }));
