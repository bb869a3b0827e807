/** An application on the installed MySQL or MariaDB. SEEDBED_MYSQL_BIN chooses the server. */
import * as fs from "node:fs";
import * as path from "node:path";
import { describe, expect, test } from "vitest";
import { execute, run } from "../../run/execute.ts";
import { application } from "../../services/application.ts";
import { runScript } from "../../servers/mysql/query.ts";
import { MysqlStore } from "../../servers/mysql/store.ts";
import { play } from "../../servers/mysql/real/sessions.fixture.ts";
import { has } from "../setup/programs.ts";

const file = (name: string) => path.join(import.meta.dirname, "mysql", name);
const DATABASE_URL = 'mysql://shop:shop@db/shop?ssl={"rejectUnauthorized":true}';
const BALANCED = {
  name: "balanced",
  sql: "SELECT * FROM stock WHERE remaining + (SELECT count(*) FROM orders) <> 1000",
};

function shop(env: object, more: object) {
  return application({
    name: "shop",
    hosts: { db: { server: "mysql" }, api: { entry: file("server.cjs"), port: 3000, env: { DATABASE_URL, ...env } } },
    setup: [file("schema.sql"), file("types.sql")],
    operations: 24,
    ...more,
  });
}

describe.runIf(has("any-mysql"))("an application", () => {
  test("keeps its invariant under faults, over TLS, with the same digest when it is traced", async () => {
    const scenario = shop(
      { FIXED: "1" },
      { requests: { "POST /orders": { body: { buyer: "$id" } } }, invariants: [BALANCED] },
    );
    const plain = await run(scenario, { seed: "1" });
    const traced = await execute(scenario, { seed: "1" }, { isTracing: true, isTracingContents: true });
    expect([plain.verdict, plain.untested, plain.digest]).toEqual(["held", undefined, traced.result.digest]);
    const texts = traced.trace.flatMap(({ data }) =>
      data?.protocol === "mysql" ? (data.requests ?? data.responses) : [],
    );
    expect(texts).toEqual(
      expect.arrayContaining(["UPDATE stock SET remaining = 999 WHERE id = 1", "{remaining: 1000}"]),
    );
    expect(traced.trace.find(({ data }) => data?.message === "lock wait").data.holders).toHaveLength(1);
  });

  test("episodes find its lost update, and nothing in the fixed twin", async () => {
    const more = { requests: { "POST /orders": { body: { buyer: "$id" } } }, episodes: true };
    const [buggy, fixed] = [
      await run(shop({}, more), { seed: "episodes/1" }),
      await run(shop({ FIXED: "1" }, more), { seed: "episodes/1" }),
    ];
    expect(buggy.properties.filter(({ verdict }) => verdict !== "valid")).toMatchObject([{ name: "as-if-serial" }]);
    expect([fixed.verdict, fixed.untested]).toEqual(["held", undefined]);
  });

  test("its store restores values exactly without firing triggers, and lists named locks", async () => {
    const script = ["schema.sql", "types.sql"].map((name) => fs.readFileSync(file(name), "utf8")).join("");
    const { result, refusal } = await play(async ({ host, connect }) => {
      const [client, order] = [await connect(), "INSERT INTO orders (item, buyer) VALUES (1, 'a')"];
      await runScript(host, { host: "db", port: 3306 }, `${script}${order}`);
      const store = new MysqlStore(
        { host, hasOpenTransaction: () => false, onGap: () => {} },
        { address: { host: "db", port: 3306 } },
      );
      const before = await store.read();
      await client.ask(`${order}; UPDATE kinds SET ratio = 1, id = 0`);
      for (const name of ["held", "free"]) await client.ask("DO GET_LOCK(?, 1)", [name]);
      await store.restore(before, await store.read());
      const after = await store.read();
      await client.ask(`${order}; DO RELEASE_LOCK('free'); LOCK TABLES stock WRITE`);
      const locked = await store.read();
      await client.ask("UNLOCK TABLES");
      return [
        before.state,
        after.state,
        locked,
        await store.locks(),
        await client.ask("SELECT price, ratio = 16777215 FROM kinds"),
      ];
    });
    const [before, after, ...others] = result;
    expect([refusal, after, ...others]).toEqual([null, before, null, ["the named lock held"], "4.50,1"]);
    expect(before[1]).toMatchObject({
      name: "orders",
      key: ["id"],
      references: { item: ["stock", "id"] },
      rows: [{ id: "1" }],
    });
  });

  test("an invariant gets its rows as JSON, and cannot write", async () => {
    const seen = [];
    const settings = { chaosUs: 1_000_000, hasFaults: false };
    const ask = (sql: string) =>
      run(
        shop(
          {},
          {
            requests: { "GET /stock": {} },
            invariants: [{ name: "a", sql, holds: ({ rows }) => void seen.push(...rows) }],
          },
        ),
        { seed: "1", settings },
      );
    expect((await ask("SELECT price, bytes, data, note, at, twice, NULL AS nothing FROM kinds;")).verdict).toBe("held");
    expect(seen).toEqual([
      {
        price: 2.5,
        bytes: "00ff",
        data: { a: [1] },
        note: "it's \\ ü😀",
        at: "2020-01-02 03:04:05.678",
        twice: 2,
        nothing: null,
      },
    ]);
    expect(JSON.stringify((await ask("DELETE FROM kinds")).properties)).toMatch(
      /MySQL rejected the query: .*READ ONLY/,
    );
  });
});
