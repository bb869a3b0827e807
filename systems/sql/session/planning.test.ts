import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { LockingAttempt } from "../../transactions/locking-transaction.ts";
import { withSql } from "../sql.fixture.ts";

test("a cached plan does not keep the transaction that compiled it in memory", async () => {
  const kept = {};
  await withSql(async ({ sql, engine, sleep }) => {
    await sql("create table t (a int primary key)");
    const { commit } = LockingAttempt.prototype;
    LockingAttempt.prototype.commit = function () {
      LockingAttempt.prototype.commit = commit;
      kept.transaction = this;
      return commit.call(this);
    };
    await sql("insert into t select n from generate_series(1, 10) n");
    await sql("select * from t");
    await sleep(60_000_000);
    kept.engine = engine;
  });
  const transaction = new WeakRef(kept.transaction);
  kept.transaction = null;
  await new Promise((resolve) => setImmediate(resolve));
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  setFlagsFromString("--no-expose-gc");
  expect(transaction.deref() === undefined).toBe(true);
  expect(kept.engine).toBeDefined();
});
