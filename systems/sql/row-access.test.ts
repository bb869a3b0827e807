import { expect, test } from "vitest";
import { sqlEngine } from "./index.ts";
import { loadParser } from "./node/parser.ts";
import { withSql } from "./sql.fixture.ts";

test("a listener hears the rows that are returned and updated, and which transactions commit", async () => {
  const parse = await loadParser();
  await withSql(async ({ host, db, sql }) => {
    await sql("CREATE TABLE t (id int PRIMARY KEY, n int, note text); INSERT INTO t VALUES (1, 5, 'a'), (2, 9, 'b')");
    const heard = [];
    const channel = (kind) => ({ hasSubscribers: kind === "sql.access", publish: (record) => heard.push(record) });
    const session = sqlEngine({ ...host, channel }, db, { parse }).connect({ client: "api:7" });
    await session.query(`BEGIN; SELECT n FROM t WHERE note = 'a'; UPDATE t SET n = n + 1, note = 'c' WHERE id = 1;
      SAVEPOINT s; INSERT INTO t VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING n;
      ROLLBACK TO s; COMMIT`);
    expect(heard).toMatchObject([
      { type: "read", client: "api:7", table: "t", row: "id = 1", cells: { n: "5" } },
      { type: "update", before: { n: "5", note: "a" }, after: { n: "6", note: "c" }, supplied: ["note"] },
      { type: "update", row: "id = 2", before: { n: "9" }, after: { n: "0" }, supplied: ["n"] },
      { type: "read", row: "id = 2", cells: { n: "0" } },
      { type: "commit" },
    ]);
    expect(Object.keys(heard[0].cells)).toEqual(["n"]);
    expect(heard[4].transaction).not.toBe(heard[2].transaction);
  });
});
