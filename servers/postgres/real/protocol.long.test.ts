/** The installed Postgres behind the simulated network. SEEDBED_POSTGRES_BIN chooses the version. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { poll } from "../../kit/channel.ts";
import { isAlive } from "../../kit/image.ts";
import { postgres } from "../guest.ts";
import { requirePostgres } from "./program.ts";
import { extended, play, replayed, type Stage } from "./sessions.fixture.ts";
import { FLUSH, fieldOf, message, SYNC, typeOf } from "../wire.ts";

const TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)";
const bump = (id: number) => `UPDATE t SET n = n + 1 WHERE id = ${id}`;

/** The first session holds the lock of row 1. */
async function contended({ connect }: Stage, parameters = {}) {
  const holder = await connect();
  await holder.query(TABLE);
  await holder.query(`BEGIN; ${bump(1)}`);
  return [holder, await connect(parameters)] as const;
}

describe("time and randomness", () => {
  test("every way to read the clock gives virtual time", async () => {
    const readings = [
      ...["now()", "CURRENT_TIMESTAMP", "current_timestamp(0)", "LOCALTIMESTAMP", "localtimestamp (3)", "CURRENT_DATE"],
      ...["clock_timestamp()", "statement_timestamp()", "transaction_timestamp()", "pg_postmaster_start_time()"],
      ...[
        "'now'::timestamptz",
        "'today'::date",
        "timeofday()::timestamptz",
        "stamp()",
        "date 'today'",
        "timestamp 'now'",
        "(SELECT changed FROM d)",
        "(SELECT at FROM d)",
      ],
      ...[
        "current_date + current_time",
        "current_date + localtime(2)",
        "date '2000-01-01' + age(timestamp '2000-01-01')",
      ],
    ];
    const days = await replayed(async ({ connect }) => {
      const client = await connect();
      await client.query(`CREATE TABLE d (at timestamptz DEFAULT CURRENT_TIMESTAMP, changed timestamp); CREATE EXTENSION moddatetime;
        CREATE TRIGGER m BEFORE UPDATE ON d FOR EACH ROW EXECUTE FUNCTION moddatetime(changed);
        INSERT INTO d DEFAULT VALUES; UPDATE d SET at = at;
        CREATE FUNCTION stamp() RETURNS timestamptz AS $$BEGIN RETURN current_timestamp; END$$ LANGUAGE plpgsql`);
      return client.query(readings.map((each) => `SELECT (${each})::date`).join(";"));
    });
    expect(days.split(" | ")).toEqual(readings.map(() => "2023-11-14"));
  });

  test("now() stands still in a transaction, and pg_sleep takes virtual time", async () => {
    const lines = await replayed(async ({ connect, sleep, nowMs }) => {
      const [client, other] = [await connect(), await connect()];
      await client.query("BEGIN");
      await sleep(60_000);
      const sleeping = client.query("SELECT pg_sleep(600), pg_sleep_for('1 min')");
      const meanwhile = await other.query("SELECT 'served'");
      await sleeping;
      const age = await client.query("SELECT round(extract(epoch FROM clock_timestamp() - now()))");
      return [meanwhile, age, Math.round(nowMs() / 1000)];
    });
    expect(lines).toEqual(["served", "720", 720]);
  });

  test("random values, ids and hashes follow the seed", async () => {
    const values = [
      ...["random()", "gen_random_uuid()", "public.gen_random_uuid()", "uuid_generate_v4()", "uuid_generate_v1()"],
      ...["gen_random_bytes(20)", "crypt('x', gen_salt('bf', 4))", "crypt('x', gen_salt('md5'))"],
      ...(requirePostgres().major >= 18 ? ["uuidv4()", "uuidv7()", "random(1, 1000000000)"] : []),
    ];
    const script = async ({ connect }: Stage) => {
      const client = await connect();
      await client.query(`CREATE EXTENSION pgcrypto; CREATE EXTENSION "uuid-ossp"; ${TABLE}`);
      const ids = await client.query("SELECT 't'::regclass::oid; SELECT txid_current(); SELECT pg_backend_pid()");
      const distinct = await client.query("SELECT count(DISTINCT gen_random_uuid()) FROM generate_series(1, 500)");
      return {
        ids,
        distinct,
        drawn: (await client.query(values.map((each) => `SELECT ${each}`).join(";"))).split(" | "),
      };
    };
    const [first, other] = [await replayed(script), (await play(script, { seed: "other" })).result];
    expect(first.distinct).toBe("500");
    expect(first.drawn.filter((value, i) => value !== other.drawn[i])).toHaveLength(values.length);
    expect(first.drawn[1]).toMatch(/^\w{8}-\w{4}-4\w{3}-8\w{3}-\w{12}$/);
    expect(first.drawn[6]).toMatch(/^\$2a\$04\$.{53}$/);
  });

  test("a reply that cannot be repeated changes the digest", async () => {
    const script = async ({ connect }: Stage) =>
      (await connect()).query("SELECT md5(max(pid)::text) FROM pg_stat_activity");
    expect((await play(script)).digest).not.toBe((await play(script)).digest);
  });
});

describe("locks", () => {
  test("waiters go on in an order that the seed decides, even with client_min_messages changed", async () => {
    const script = async (stage: Stage) => {
      const [holder] = await contended(stage);
      await holder.query("CREATE SEQUENCE turn; COMMIT; BEGIN; SELECT pg_advisory_xact_lock(1)");
      const turns = [];
      for (const level of ["error", "debug1", "log"]) {
        const waiter = await stage.connect({ client_min_messages: level, deadlock_timeout: "1h" });
        turns.push(waiter.query("SELECT nextval('turn') FROM pg_advisory_xact_lock_shared(1)"));
      }
      await stage.sleep(100);
      await holder.query("COMMIT");
      return (await Promise.all(turns)).join("");
    };
    const orders = new Set([await replayed(script)]);
    for (const seed of "abcd") orders.add((await play(script, { seed })).result);
    expect([...orders].map((order) => [...order].sort().join(""))).toEqual([...orders].map(() => "123"));
    expect(orders.size).toBeGreaterThan(1);
  });

  test("a deadlock fails one transaction, and names the process ids that the clients know", async () => {
    const [detail, pid, outcome] = await replayed(async (stage) => {
      const [first, second] = await contended(stage);
      await second.query(`BEGIN; ${bump(2)}`);
      const waiting = first.query(bump(2));
      await stage.sleep(10);
      second.send(message("Q", bump(1)));
      const [error] = await second.take("Z");
      return [`${fieldOf(error!, "C")} ${fieldOf(error!, "D")}`, first.key.readInt32BE(), await waiting];
    });
    expect(detail).toMatch(new RegExp(`^40P01 Process 500\\d+ waits for .* blocked by process ${pid}\\.`));
    expect(outcome).toBe("UPDATE 1");
  });

  test.each([
    [{ statement_timeout: "2000" }, "", "57014 canceling statement due to statement timeout"],
    [{ options: "-c lock_timeout=2s" }, "", "55P03 canceling statement due to lock timeout"],
    [{}, "BEGIN; SET LOCAL lock_timeout TO '2s';", "BEGIN | SET | 55P03 canceling statement due to lock timeout"],
    [{}, "SELECT set_config('lock_timeout', '2s', true);", "2s | 55P03 canceling statement due to lock timeout"],
  ])("a timeout ends a wait in virtual time: %j %s", async (parameters, before, expected) => {
    const { result } = await play(async (stage) => {
      const [, waiter] = await contended(stage, parameters);
      return [await waiter.query(before + bump(1)), Math.round(stage.nowMs() / 1000)];
    });
    expect(result).toEqual([expected, 2]);
  });

  test("a timeout ends with its transaction, and one that is too short for real time does no harm", async () => {
    const lines = await replayed(async (stage) => {
      const [holder, waiter] = await contended(stage);
      await waiter.query("BEGIN; SET statement_timeout = 1");
      const slow = await waiter.query("SHOW statement_timeout; SELECT count(*) FROM generate_series(1, 100000)");
      const asleep = await waiter.query("SELECT pg_sleep(1)");
      await waiter.query("ROLLBACK");
      const waiting = waiter.query(bump(1));
      await stage.sleep(60_000);
      await holder.query("COMMIT");
      return [slow, asleep, await waiting];
    });
    expect(lines).toEqual(["1 | 100000", "57014 canceling statement due to statement timeout", "UPDATE 1"]);
  });

  test("an idle transaction is ended, which frees its waiter", async () => {
    const script = async (stage: Stage) => {
      const [holder, waiter] = await contended(stage);
      return [await waiter.query(bump(1)), Math.round(stage.nowMs() / 1000), await holder.until("E")];
    };
    expect(await replayed(script, { argv: ["-c", "idle_in_transaction_session_timeout=1min"] })).toEqual([
      ...["UPDATE 1", 60],
      "25P03 terminating connection due to idle-in-transaction timeout",
    ]);
  });

  test("a cancel request and pg_cancel_backend end a wait, and pg_terminate_backend a session", async () => {
    const lines = await replayed(async (stage) => {
      const [holder, waiter] = await contended(stage);
      const ways = [
        () => waiter.cancel(),
        () => holder.query(`SELECT pg_cancel_backend(${waiter.key.readInt32BE()})`),
        () =>
          holder.query(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'app' AND pid <> pg_backend_pid()",
          ),
      ];
      const codes = [];
      for (const way of ways) {
        const waiting = waiter.query(bump(1));
        await stage.sleep(10);
        await way();
        codes.push((await waiting).slice(0, 5));
      }
      return codes;
    });
    expect(lines).toEqual(["57014", "57014", "57P01"]);
  });

  test("the statement of a client that has gone still runs when it gets its lock", async () => {
    const n = await replayed(async (stage) => {
      const [holder, waiter] = await contended(stage);
      waiter.send(message("Q", bump(1)));
      await stage.sleep(10);
      waiter.connection.reset();
      await stage.sleep(10);
      await holder.query("COMMIT");
      await stage.sleep(10);
      return holder.query("SELECT n FROM t WHERE id = 1");
    });
    expect(n).toBe("2");
  });
});

describe("the protocol", () => {
  test("Flush gets the replies so far, and after an error a pipeline is skipped up to its Sync", async () => {
    const lines = await replayed(async (stage) => {
      const [holder, client] = await contended(stage);
      client.send(FLUSH, ...extended(bump(2)), FLUSH);
      const flushed = await client.until("C");
      const waiting = holder.query(bump(2));
      await stage.sleep(10);
      client.send(...extended("SELECT 1 / 0"), ...extended("SELECT 'skipped'"), FLUSH);
      const failed = [await client.until("E"), await waiting];
      client.send(
        ...extended("SELECT 'skipped'"),
        SYNC,
        ...extended("SELECT 'a'"),
        SYNC,
        ...extended("SELECT 'b'"),
        message("Q", "SELECT 'c'"),
      );
      return [flushed, ...failed, await client.until("Z"), await client.until("Z"), await client.until("Z")];
    });
    expect(lines).toEqual(["UPDATE 1", "22012 division by zero", "UPDATE 1", "", "a", "b | c"]);
  });

  test.each(["simple", "extended"])("COPY in both directions, by the %s protocol", async (protocol) => {
    const lines = await replayed(async ({ connect }) => {
      const client = await connect();
      await client.query(TABLE);
      const copy = async (...data: Buffer[]) => {
        client.send(
          ...(protocol === "simple" ? [message("Q", "COPY t FROM STDIN")] : [...extended("COPY t FROM STDIN"), SYNC]),
        );
        await client.take("G");
        client.send(...data, ...(protocol === "simple" ? [] : [SYNC]));
        return (await client.until("Z")).slice(0, 10);
      };
      const rows = (text: string) => message("d", Buffer.from(text));
      const many = Array.from({ length: 40_000 }, (_, i) => `${i + 10}\t${i}\n`).join("");
      return [
        await copy(rows("3\t"), rows("30\n"), message("c")),
        await copy(rows("x\n"), rows(many), message("c")),
        await copy(rows("4\t40\n"), message("f", "no")),
        await client.query("COPY (SELECT n FROM t WHERE id > 1) TO STDOUT"),
        await copy(rows(many), message("c")),
      ];
    });
    expect(lines).toEqual(["COPY 1", "22P02 inva", "57014 COPY", "0 | 30 | COPY 2", "COPY 40000"]);
  });

  test("a notification reaches an idle listener at its commit, and a busy one after its transaction", async () => {
    const lines = await replayed(async ({ connect, sleep }) => {
      const [idle, busy, sender] = [await connect(), await connect(), await connect()];
      await idle.query("LISTEN jobs");
      await busy.query("LISTEN jobs");
      await busy.query("BEGIN");
      await sender.query("BEGIN; NOTIFY jobs, 'one'");
      await sleep(10);
      const early = idle.received.length;
      await sender.query("COMMIT");
      const [notice] = await idle.take("A");
      return [
        early,
        notice!.readInt32BE(5) === sender.key.readInt32BE(),
        busy.received.length,
        await busy.query("COMMIT"),
      ];
    });
    expect(lines).toEqual([0, true, 0, "COMMIT | jobs:one"]);
  });

  test("each database has its own tables, and the first one has those of the setup", async () => {
    const script = async ({ connect }: Stage) => {
      const count =
        "SELECT current_database() || ' ' || current_user || ' ' || count(*) FROM pg_tables WHERE tablename = 't'";
      const [first, second] = [await connect(), await connect({ database: 'o"ther', user: "reader" })];
      await first.query("CREATE DATABASE third TEMPLATE template0");
      const [third, nameless] = [await connect({ database: "third" }), await connect({ database: "" })];
      const counts = [];
      for (const client of [first, second, third, nameless]) counts.push(await client.query(count));
      return [...counts, await third.query("SELECT current_date")];
    };
    expect(await replayed(script, { argv: ["--sql", TABLE] })).toEqual([
      ...["app app 1", 'o"ther reader 0', "third app 0", "app app 1"],
      "2023-11-14",
    ]);
  });

  test("bytes that are no message end the connection, and nothing else", async () => {
    const lines = await replayed(async ({ connect }) => {
      const [short, unknown] = [await connect(), await connect()];
      short.send(Buffer.from("Q\0\0\0\0"));
      unknown.send(message("?"));
      const errors = [...(await short.take("E")), ...(await unknown.take("E"))];
      return [...errors.map((each) => typeOf(each) + fieldOf(each, "C")), await (await connect()).query("SELECT 1")];
    });
    expect(lines).toEqual(["E08P01", "E08P01", "1"]);
  });
});

describe("faults and refusals", () => {
  test.each(["kill", "powerLoss", "stop"] as const)(
    "%s ends all sessions, and keeps only what was committed",
    async (fault) => {
      const lines = await replayed(async (stage) => {
        const [holder, waiter] = await contended(stage);
        await waiter.query(bump(2));
        waiter.send(message("Q", bump(1)));
        (await stage.connect()).send(message("Q", `SELECT pg_sleep(5); ${bump(2)}`));
        await stage.sleep(10);
        await stage.strike((control) => control[fault]("db"));
        await stage.strike((control) => control.boot("db"));
        await stage.sleep(10_000);
        return [
          await (await stage.connect()).query("SELECT n FROM t ORDER BY id"),
          (await holder.query("COMMIT")).slice(0, 5),
        ];
      });
      expect(lines).toEqual(["0 | 1", fault === "stop" ? "57P01" : ""]);
    },
  );

  test("the host boots again if a sleeping backend exits as soon as it is told to", async () => {
    // As on a busy machine, this process loses the processor just before it continues another.
    const kill = process.kill.bind(process);
    const delayed = vi.spyOn(process, "kill").mockImplementation((pid, signal) => {
      if (signal === "SIGCONT") poll((elapsedMs) => (elapsedMs > 1_000 || !isAlive(pid) ? true : undefined));
      return kill(pid, signal);
    });
    onTestFinished(() => delayed.mockRestore());
    const { result } = await play(async ({ connect, sleep, strike }) => {
      for (let i = 0; i < 3; i++) (await connect()).send(message("Q", "SELECT pg_sleep(5)"));
      await sleep(10);
      await strike((control) => control.powerLoss("db"));
      await strike((control) => control.boot("db"));
      return (await connect()).query("SELECT 1");
    });
    expect(delayed).toHaveBeenCalledWith(expect.any(Number), "SIGTERM");
    expect(result).toBe("1");
  });

  test.each([
    ["COPY t TO PROGRAM 'true'", "refuses COPY with a file or a program"],
    ["CREATE EXTENSION dblink", "refuses an extension for other servers"],
    ["BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY DEFERRABLE; SELECT 1", "a deferrable transaction waits"],
    ["SET lock_timeout = 'soon'", 'has set lock_timeout to "soon"'],
  ])("%s makes the run unknown", async (sql, cause) => {
    const { refusal } = await play(async ({ connect }) => {
      await (await connect()).query(`${TABLE}; COMMIT; BEGIN ISOLATION LEVEL SERIALIZABLE; ${bump(1)}`);
      await (await connect()).query(sql);
    });
    expect(refusal).toContain(cause);
  });

  test("a setting that Postgres rejects is reported, and the next run starts", async () => {
    const script = async ({ connect }: Stage) => (await connect().catch(() => null))?.query("SHOW work_mem");
    expect((await play(script, { argv: ["-c", "work_mam=1MB"] })).refusal).toMatch(/did not start: .*"work_mam"/);
    expect((await play(script, { argv: ["-c", "work_mem=1MB"] })).result).toBe("1MB");
  });

  test.each([
    [{ argv: ["--dir", "x"] }, "Unknown option '--dir'"],
    [{ argv: ["-c", "listen_addresses=*"] }, "Seedbed decides the setting listen_addresses"],
    [{ argv: ["-c", "data_directory=/var/lib/postgresql"] }, "Seedbed decides the setting data_directory"],
    [{ env: {} }, "env has no effect"],
  ])("%j is refused", (options, text) => {
    expect(() => postgres({ engine: "installed", ...options })).toThrow(text);
  });
});
