/** The installed MySQL behind the simulated network. SEEDBED_MYSQL_BIN chooses the server. */
import { describe, expect, test } from "vitest";
import { play, replayed, type Stage } from "./sessions.fixture.ts";
import { has } from "../../../tests/setup/programs.ts";

const TABLE = `CREATE TABLE t (id int PRIMARY KEY AUTO_INCREMENT, n int, u int UNIQUE);
  INSERT INTO t (n) VALUES (0), (0), (0), (0)`;
const bump = (id: number) => `UPDATE t SET n = n + 1 WHERE id = ${id}`;

/** The first session holds the lock of row 1. */
async function contended({ connect }: Stage) {
  const holder = await connect();
  await holder.ask(`${TABLE}; BEGIN; ${bump(1)}`);
  return [holder, await connect(), await connect()] as const;
}

describe.runIf(has("any-mysql"))("time and randomness", () => {
  test("clocks are virtual, and the catalogue has no real times", async () => {
    const readings = [
      "NOW()",
      "CURRENT_TIMESTAMP(6)",
      "SYSDATE()",
      "UTC_DATE",
      "FROM_UNIXTIME(UNIX_TIMESTAMP())",
      "at",
    ];
    const [days, slept, text, binary, diagnostics] = await replayed(async ({ connect, nowMs }) => {
      const client = await connect();
      await client.ask("CREATE TABLE d (at timestamp DEFAULT CURRENT_TIMESTAMP); INSERT INTO d () VALUES ()");
      const catalogue = "SELECT create_time, table_name, update_time FROM information_schema.tables WHERE table_name =";
      return [
        await client.ask(`SELECT ${readings.map((each) => `DATE(${each})`)} FROM d`),
        [
          (await client.query("SELECT sleep(600)"))[0],
          await client.ask("DO SLEEP(?)", [60]),
          Math.round(nowMs() / 1000),
        ],
        await client.ask(`${catalogue} 'd'`),
        await client.ask(`${catalogue} ?`, ["d"]),
        [
          await client.ask("DELETE FROM d"),
          await client.ask("SELECT ROW_COUNT()"),
          await client.ask("SHOW TABLE STATUS"),
        ],
      ];
    });
    expect(days).toBe(readings.map(() => "2023-11-14").join());
    expect(slept).toEqual([[{ "sleep(600)": 0 }], "0", 660]);
    expect([text, binary]).toEqual(["null,d,null", "null,d,null"]);
    expect(diagnostics.slice(0, 2)).toEqual(["1", "1"]);
  });

  test("random values follow the seed", async () => {
    const script = async ({ connect }: Stage) => {
      const client = await connect();
      await client.ask("CREATE TABLE r (id char(36) DEFAULT (uuid()) PRIMARY KEY); INSERT INTO r () VALUES (), ()");
      return (await client.query("SELECT id, UUID(), RAND(), 'uuid()' AS text FROM r"))[0] as object[];
    };
    const rows = await replayed(script);
    const uuid = expect.stringMatching(/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/);
    expect(rows).toEqual(
      [1, 2].map(() => ({ id: uuid, "UUID()": uuid, "RAND()": expect.any(Number), text: "uuid()" })),
    );
    const others = (await play(script, { seed: "other" })).result;
    expect(new Set([...rows, ...others].flatMap(Object.values)).size).toBe(13);
  });
});

describe.runIf(has("any-mysql"))("locks", () => {
  test("waiters go on after the commit, in an order that the seed decides", async () => {
    const script = async (stage: Stage) => {
      const [holder, ...others] = await contended(stage);
      const waiting = others.map((each, i) => each.ask("UPDATE t SET n = 10 * n + ? WHERE id = 1", [i + 2]));
      await stage.sleep(1_000);
      await holder.ask("COMMIT");
      await Promise.all(waiting);
      return holder.ask("SELECT n FROM t WHERE id = 1");
    };
    const orders = new Set<string>();
    for (let seed = 0; orders.size < 2 && seed < 20; seed++)
      orders.add((await play(script, { seed: `${seed}` })).result);
    expect([...orders].sort()).toEqual(["123", "132"]);
  });

  test("a query of several statements goes on with the one that waited", async () => {
    const replies = await replayed(async (stage) => {
      const [holder, waiter] = await contended(stage);
      const waiting = waiter.ask(`${bump(2)}; SELECT ';' AS a; ${bump(1)}; SELECT n FROM t WHERE id < 3`);
      await stage.sleep(100);
      await holder.end();
      return waiting;
    });
    expect(replies).toBe("1 | ; | 1 | 1 | 1");
  });

  test("a wait ends with its timeout in virtual time, with NOWAIT, or with KILL, and the transaction goes on", async () => {
    const replies = await replayed(async (stage) => {
      const [holder, waiter, other] = await contended(stage);
      const timed = async (sql: string) => {
        const startMs = stage.nowMs();
        return `${await waiter.ask(sql)} after ${Math.round((stage.nowMs() - startMs) / 1000)} s`;
      };
      await waiter.ask(`SET lock_wait_timeout = 7; BEGIN; ${bump(2)}`);
      const all = [await timed(bump(1)), await timed("SELECT * FROM t FOR UPDATE NOWAIT")];
      const killed = timed(bump(1));
      await stage.sleep(3_000);
      await other.ask(`KILL QUERY ${waiter.threadId}`);
      all.push(
        await killed,
        await timed("SELECT n FROM t WHERE id < 4 FOR UPDATE SKIP LOCKED"),
        await timed("ALTER TABLE t ADD x int"),
      );
      const altered = timed("ALTER TABLE t ADD x int");
      await stage.sleep(2_000);
      await holder.ask("ROLLBACK");
      return [...all, await altered];
    });
    expect(replies).toEqual([
      "error 1205 after 50 s",
      expect.stringMatching(/^error (?:1205|3572) after 0 s/),
      "error 1317 after 3 s",
      "1 | 0 after 0 s",
      "error 1205 after 7 s",
      "0 after 2 s",
    ]);
  });

  test("a deadlock fails the transaction that closes the cycle, and none that only waits", async () => {
    const replies = await replayed(async (stage) => {
      const clients = [...(await contended(stage)), await stage.connect()];
      for (const i of [1, 2, 3]) await clients[i]!.ask(`BEGIN; ${bump(i + 1)}`);
      const waiting: Promise<string>[] = [];
      for (const [i, id] of [
        [0, 2],
        [1, 3],
        [3, 1],
        [2, 1],
      ] as const) {
        waiting.push(clients[i]!.ask(`${bump(id)}; COMMIT`));
        await stage.sleep(100);
      }
      return [...(await Promise.all(waiting)), await clients[0]!.ask("SELECT n FROM t")];
    });
    expect(replies).toEqual(["1 | 0", "1 | 0", "1 | 0", "error 1213", "2 | 2 | 1 | 1"]);
  });

  test("gap locks deadlock two inserts, and a duplicate waits for the first insert", async () => {
    const replies = await replayed(async (stage) => {
      const [holder, a, b] = await contended(stage);
      await holder.ask("COMMIT");
      for (const each of [a, b]) await each.ask("BEGIN; SELECT * FROM t WHERE u = 5 FOR UPDATE");
      const first = a.ask("INSERT INTO t (u) VALUES (5)");
      await stage.sleep(100);
      const inserts = [await b.ask("INSERT INTO t (u) VALUES (5)"), await first];
      const duplicate = b.ask("INSERT INTO t (u) VALUES (5)");
      await stage.sleep(100);
      await a.ask("COMMIT");
      return [...inserts, await duplicate];
    });
    expect(replies).toEqual(["error 1213", "1", "error 1062"]);
  });

  test("GET_LOCK waits in virtual time", async () => {
    const replies = await replayed(async (stage) => {
      const [a, b] = [await stage.connect(), await stage.connect()];
      const all: unknown[] = [(await a.query("SELECT GET_LOCK(concat('l', 1), 10)"))[0]];
      all.push(await b.ask("SELECT GET_LOCK('l1', 0)"), await b.ask("SELECT GET_LOCK(?, ?) AS got", ["l1", 20]));
      const waiting = b.ask("SELECT GET_LOCK('l1', 100)");
      await stage.sleep(5_000);
      await a.ask("DO RELEASE_LOCK('l1')");
      return [...all, await waiting, Math.round(stage.nowMs() / 1000)];
    });
    expect(replies).toEqual([[{ "GET_LOCK(concat('l', 1), 10)": 1 }], "0", "0", "1", 25]);
  });

  test.each(Array.from({ length: Number(process.env["SEEDBED_MYSQL_SEEDS"] ?? 1) }, (_, i) => `${i + 1}`))(
    "contended transactions repeat: %s",
    async (seed) => {
      const [committed, sum, errors] = await replayed(
        async ({ connect, host }) => {
          const clients = [await connect(), await connect(), await connect(), await connect()];
          await clients[0]!.ask(TABLE);
          const row = () => host.random.between(1, 4);
          const others = [
            () => `INSERT INTO t (n, u) VALUES (0, ${row()})`,
            () => `DELETE FROM t WHERE u = ${row()}`,
            () => `SELECT * FROM t WHERE id >= ${row()} LOCK IN SHARE MODE`,
          ];
          let count = 0;
          const failures = new Set<string>();
          const work = clients.map(async (client) => {
            for (let i = 0; i < 6; i++) {
              let reply = "";
              for (const sql of ["BEGIN", bump(row()), others[host.random.between(0, 2)]!(), bump(row()), "COMMIT"])
                if (!reply.startsWith("error")) reply = await client.ask(sql);
              if (!reply.startsWith("error")) count += 2;
              else await client.ask("ROLLBACK").then(() => failures.add(reply));
            }
          });
          await Promise.all(work);
          return [count, Number(await clients[0]!.ask("SELECT sum(n) FROM t")), [...failures]];
        },
        { seed },
      );
      expect(sum).toBe(committed);
      expect(errors).toContain("error 1213");
      expect(errors).not.toContain("error 1205");
    },
  );
});

describe.runIf(has("any-mysql"))("connections", () => {
  test("a crash keeps exactly what was committed", async () => {
    const replies = await replayed(async (stage) => {
      const [, waiter, other] = await contended(stage);
      await other.ask(bump(2));
      void waiter.ask(bump(1));
      await stage.sleep(100);
      await stage.inject((control) => control.kill("db"));
      await stage.inject((control) => control.boot("db", false));
      return (await stage.connect()).ask("SELECT n FROM t FOR UPDATE");
    });
    expect(replies).toBe("0 | 1 | 0 | 0");
  });

  test("limits, changes of user and large values behave as on the server", async () => {
    const script = async (stage: Stage) => {
      const [a, b] = [await stage.connect(), await stage.connect({ database: "" })];
      const all = [await stage.connect().catch(({ errno }) => errno), await b.ask("SELECT database(), @@sql_mode")];
      await b.changeUser({ user: "other", database: "second" });
      all.push(await b.ask("SELECT database(), length(?), 'ü😀'", ["x".repeat(3_000_000)]));
      await a.ask("SET SESSION wait_timeout = 100");
      await stage.sleep(50_000);
      all.push(await a.ask("SELECT 1"), await b.ask("SELECT 1"));
      await stage.sleep(101_000);
      return [...all, await a.ask("SELECT 1")];
    };
    const argv = ["--max-connections=2", "--wait_timeout=30", "--sql-mode=ANSI_QUOTES"];
    expect(await replayed(script, { argv })).toEqual([
      1040,
      "null,ANSI_QUOTES,IGNORE_SPACE",
      "second,3000000,ü😀",
      "1",
      "lost",
      "lost",
    ]);
  });

  test("what cannot be simulated is refused by name", async () => {
    const { refusal } = await play(async (stage) => {
      const [, waiter] = await contended(stage);
      await waiter.ask(`CREATE PROCEDURE p() BEGIN ${bump(2)}; ${bump(1)}; END`);
      await waiter.ask("CALL p()");
    });
    expect(refusal).toMatch(/cannot simulate a lock wait in a stored procedure.*\(in: CALL p\(\)\)/);
    expect((await play(async () => {}, { argv: ["--sql-mode=NONSENSE"] })).refusal).toMatch(
      /^MySQL did not start: .*NONSENSE/,
    );
  });
});
