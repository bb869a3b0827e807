import { expect, test } from "vitest";
import { LimitError, type SqlError } from "./errors.ts";
import { sqlEngine, type Value } from "./index.ts";
import { loadParser } from "./node/parser.ts";
import { type Sql, withSql } from "./sql.fixture.ts";
import { DATA, RELATIONS } from "./storage/keys.ts";
import { RECORDED, replay } from "./transcript.fixture.ts";
import { offsetOfZone } from "./types/zones.ts";

test("DDL, writes and constraints give Postgres's answers, and dropped tables leave nothing", () =>
  withSql(async ({ sql, db }) => {
    const answers = await replay((text) =>
      sql.result(text).then(
        async ({ tag, columns, rows }) => {
          const zoneUs = rows.length === 0 ? 0 : offsetOfZone((await sql("SHOW TimeZone"))[0]![0]!)!;
          const textOf = (value: Value, at: number) =>
            value === null ? null : columns![at]!.type.format(value, zoneUs);
          return { tag, rows: rows.map((row) => row.map(textOf)) };
        },
        (error: SqlError) => ({ code: error.code, message: error.message, ...error.fields }),
      ),
    );
    expect(answers).toBe(RECORDED);
    expect(await sql("SELECT seedbed_check_indexes()")).toEqual([[""]]);
    await sql(`DROP TABLE ${await sql("SELECT tablename FROM pg_tables")}`);
    const left = await db.run((txn) => txn.scan({ prefix: "sql/" }));
    expect(left.map(({ key }) => key)).toEqual(["sql/c\0\0\0\0", "sql/sapp"]);
  }));

test("the check of indexes finds missing and stray entries, and a row of a later format is refused", () =>
  withSql(async ({ sql, db }) => {
    await sql("CREATE TABLE t (id int PRIMARY KEY, code int UNIQUE); INSERT INTO t VALUES (1, 10), (2, 20)");
    const [row, , first, second] = await db.run((txn) => txn.scan({ prefix: DATA }));
    await db.run((txn) => txn.put(first!.key, second!.value));
    expect((await sql("SELECT seedbed_check_indexes()"))[0]![0]!.split("\n")).toEqual([
      'index "t_code_key" of table "t" has missing entries: 1, such as Key (code)=(10)',
      'index "t_code_key" of table "t" has entries that match no row: 1',
    ]);
    await db.run((txn) => txn.put(row!.key, `\x02${row!.value.slice(1)}`));
    expect((await sql.error("SELECT * FROM t")).code).toBe("XX001");
    await db.run((txn) => txn.put(`${RELATIONS}public\0t`, "\x03"));
    expect((await sql.error("INSERT INTO t VALUES (3)")).code).toBe("XX001");
  }));

test("a key or row past the limit is refused, and a lookup of such a key finds nothing", () =>
  withSql(async ({ sql }) => {
    await sql("CREATE TABLE t (id text PRIMARY KEY, body text); CREATE TABLE child (id text REFERENCES t)");
    await sql("INSERT INTO t VALUES (repeat('a', 1000), repeat('b', 200000))");
    expect(await sql.error("INSERT INTO t VALUES (repeat('a', 1024))")).toBeInstanceOf(LimitError);
    expect(await sql.error("UPDATE t SET body = body || body")).toBeInstanceOf(LimitError);
    expect((await sql.error("INSERT INTO child VALUES (repeat('a', 2000))")).code).toBe("23503");
    for (const [operator, count] of Object.entries({ "=": "0", "<": "1", ">": "0" })) {
      expect(await sql(`SELECT count(*) FROM t WHERE id ${operator} repeat('a', 2000)`)).toEqual([[count]]);
    }
  }));

test("front ends draw different values from a sequence", async () => {
  const parse = await loadParser();
  await withSql(async ({ sql, host, db }) => {
    const other = sqlEngine(host, db, { parse }).connect();
    await sql("CREATE TABLE t (id serial)");
    const insert = "INSERT INTO t SELECT FROM generate_series(1, 70)";
    await Promise.all([sql(insert), other.query(insert)]);
    expect(await sql("SELECT count(DISTINCT id) FROM t")).toEqual([["140"]]);
  });
});

test("a snapshot does not use a newer index, and cannot insert a key that it still sees", () =>
  withSql(async ({ sql, connect }) => {
    await sql("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 5), (2, 5)");
    const reader = connect();
    await reader("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t");
    await sql("DELETE FROM t WHERE id = 1");
    await sql("CREATE INDEX ON t (n)");
    await reader("INSERT INTO t VALUES (3, 5)");
    expect(await reader("SELECT count(*) FROM t WHERE n = 5")).toEqual([["3"]]);
    expect((await reader.error("INSERT INTO t VALUES (1, 6)")).code).toBe("40001");
  }));

test("sessions that race for one row neither deadlock nor fail to serialize at READ COMMITTED", () =>
  withSql(async ({ sql, connect, host }) => {
    await sql(`CREATE TABLE t (id serial PRIMARY KEY, name text UNIQUE, n int);
      CREATE TABLE child (parent int REFERENCES t ON UPDATE CASCADE ON DELETE CASCADE)`);
    const statements = [
      "INSERT INTO t (name, n) VALUES ('a', 1) ON CONFLICT (name) DO UPDATE SET n = t.n + 1 RETURNING 1",
      "INSERT INTO t (name, n) VALUES ('a', 1) ON CONFLICT DO NOTHING RETURNING 1",
      "UPDATE t SET n = n + 1 RETURNING 1",
      "UPDATE t SET id = DEFAULT, n = n + 1 WHERE name = 'a' RETURNING 1",
      "INSERT INTO child SELECT id FROM t FOR KEY SHARE",
      "DELETE FROM t RETURNING -n",
    ];
    let total = 0;
    const work = async (session: Sql) => {
      for (let round = 0; round < 20; round++) {
        await session("BEGIN");
        const rows = await session(statements[host.random.below(statements.length)]!);
        total += Number(rows[0] ?? 0);
        await host.timers.sleep(host.random.below(3) * 100);
        await session("COMMIT");
      }
    };
    await Promise.all(Array.from({ length: 5 }, () => work(connect())));
    const orphans = "SELECT count(*) FROM child WHERE parent NOT IN (SELECT id FROM t)";
    expect(await sql(`SELECT coalesce(sum(n), 0), (${orphans}), seedbed_check_indexes() FROM t`)).toEqual([
      [`${total}`, "0", ""],
    ]);
  }));

const REFUSED = [
  ["CREATE TABLE u AS SELECT 1", "CREATE TABLE AS"],
  ["CREATE TEMP TABLE u (a int)", "temporary"],
  ["CREATE TABLE u (a int UNIQUE DEFERRABLE)", "deferrable"],
  ["CREATE TABLE u (a int, b int GENERATED ALWAYS AS (a) STORED)", "generated columns"],
  ["CREATE TABLE u (a int REFERENCES t ON DELETE SET DEFAULT)", "SET DEFAULT"],
  ["CREATE INDEX CONCURRENTLY ON t (id)", "CONCURRENTLY"],
  ["CREATE INDEX ON t USING gin (id)", "gin"],
  ["CREATE SEQUENCE s CYCLE", "CYCLE"],
  ["COPY t FROM '/absent'", "a file or a program"],
  ["COPY t TO PROGRAM 'false'", "a file or a program"],
  ["ALTER TABLE t OWNER TO other", "another user"],
  ["SET TIME ZONE 2; ALTER TABLE t ADD at timestamptz DEFAULT '2020-01-01'", "without an offset"],
  [
    "CREATE TYPE e AS ENUM ('a'); CREATE TABLE u (v e CHECK (v = 'a')); ALTER TYPE e RENAME VALUE 'a' TO 'b'",
    "renaming a label",
  ],
  ["ALTER TABLE t ADD CHECK (id > 0) NOT VALID", "NOT VALID"],
];

test("other DDL is refused by name", () =>
  withSql(async ({ sql }) => {
    await sql("CREATE TABLE t (id int PRIMARY KEY)");
    for (const [text, feature] of REFUSED) {
      expect(await sql.error(text!)).toMatchObject({ code: "0A000", message: expect.stringContaining(feature!) });
    }
  }));
