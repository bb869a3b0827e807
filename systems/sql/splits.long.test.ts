import { expect, test } from "vitest";
import { withCluster } from "../ranges/cluster.fixture.ts";
import { transactionClient, transactionService } from "../transactions/index.ts";
import { sqlEngine } from "./index.ts";
import { loadParser } from "./node/parser.ts";

const parse = await loadParser();
const load = (from: number): string => `INSERT INTO t SELECT n, 1 FROM generate_series(${from}, ${from + 299}) AS n`;

test.each([true, false])(
  "splits give a lone READ COMMITTED client no error (early elections: %s)",
  (hasEarlyElections) => {
    const limits = { splitBytes: 8_000, isBalancing: true };
    return withCluster({ services: [transactionService()], limits, hasEarlyElections }, async ({ ask, serving }) => {
      const marks: string[] = [];
      const session = await ask(async ({ host, router }) => {
        const marking = { ...host, mark: (name: string) => void marks.push(name) };
        const db = transactionClient(marking, router, { encoding: "latin1", requestBytesMax: 500 });
        return sqlEngine(host, db, { parse }).connect();
      });
      const run = async (sql: string) => expect(await ask(() => session.query(sql))).not.toBeInstanceOf(Error);
      await run("CREATE TABLE t (id int PRIMARY KEY, v int)");
      for (const sql of [load(1), load(301), "CREATE INDEX ON t (v)"]) await run(sql);
      expect(marks.splice(0)).toContain("txn.locks-recovering");

      await run("BEGIN; UPDATE t SET v = 2 WHERE id % 50 = 0; SELECT * FROM t FOR UPDATE; SAVEPOINT s; DELETE FROM t");
      for (const { state } of serving().slice(2, 7))
        await ask(({ admin }) => admin.split(`${state!.descriptor.start}\0`));
      await run("ROLLBACK TO s; UPDATE t SET v = v + 1 WHERE id % 25 = 0; COMMIT");
      expect(marks).toContain("txn.locks-recovering");
      const { rows } = await ask(() => session.query("SELECT count(*), sum(v), seedbed_check_indexes() FROM t"));
      expect(rows[0]!.join()).toBe("600,636,");
    });
  },
);
