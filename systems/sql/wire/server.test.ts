/** Limits, timeouts and flow control, in simulation. tests/sql/protocol.long.test.ts compares the replies with Postgres's. */
import { expect, test } from "vitest";
import type { Connection } from "../../../sim/host.ts";
import { type SqlLimits, type SqlServer, serveSql } from "../index.ts";
import { type Stage, withSql } from "../sql.fixture.ts";
import {
  bind,
  cancelRequest,
  execute,
  message,
  parse,
  query,
  RawClient,
  run,
  startup,
  sync,
} from "./client.fixture.ts";

const SECOND = 1_000_000;

type Client = { readonly ask: RawClient["ask"]; readonly connection: Connection };
type Served = Stage & { readonly server: SqlServer; dial(): Promise<Client>; logIn(): Promise<Client> };

function withServer(limits: Partial<SqlLimits>, body: (served: Served) => Promise<void>): Promise<void> {
  const script = async (stage: Stage): Promise<void> => {
    const server = serveSql(stage.host, stage.engine, { port: 5_432 });
    const dial = async (): Promise<Client> => {
      const client = new RawClient((bytes) => connection.write(bytes));
      const connection = await stage.host.net.connect(server.address, () => ({
        onData: (bytes) => client.receive(bytes),
        onEnd: () => client.receive(null),
      }));
      return { connection, ask: (...messages) => client.ask(...messages) };
    };
    const logIn = async (): Promise<Client> => {
      const client = await dial();
      expect((await client.ask(startup())).at(-1)).toBe("Z I");
      return client;
    };
    await body({ ...stage, server, dial, logIn });
  };
  return withSql(script, { limits });
}

test("past a limit a statement fails, and its session carries on", () => {
  const limits = { messageBytesMax: 400, statementBytesMax: 200, depthMax: 20, statementsMax: 2, portalsMax: 1 };
  return withServer(
    { ...limits, preparedBytesMax: 400, savepointsMax: 1, memoryBytesMax: 1_000 },
    async ({ logIn, refused }) => {
      const { ask } = await logIn();
      const large = "x".repeat(250);
      const cases: [code: string, ...messages: Uint8Array[]][] = [
        ["54000", query(`select '${large}'`)],
        ["54000", query(`select '${large.repeat(100)}'`)],
        ["54000", run("select $1", [large + large]), sync()],
        ["54001", query(`select 1${" + 1".repeat(10)}`)],
        ["54000", query("select $65536")],
        ["54000", parse("a", "select $1"), parse("b", "select 1"), parse("c", "select 1"), sync()],
        ["54000", bind("p", "b"), bind("q", "b"), sync()],
        ["54000", query("deallocate b"), bind("p", "a", [large]), parse("b", `select 1${" ".repeat(150)}`), sync()],
        ["54000", query("begin; savepoint a; savepoint b"), query("rollback")],
        ["54000", query("select i from generate_series(1, 500) i order by -i")],
      ];
      for (const [code, ...messages] of cases) {
        expect((await ask(...messages)).filter((reply) => reply[0] === "E")).toEqual([`E ERROR ${code}`]);
        expect(await ask(query("select 7"))).toContain("D 7");
      }
      expect(refused).toMatchObject(cases.map(() => ({ kind: "limit" })));
    },
  );
});

test("a cancel request needs the secret, and passes when all connections are taken", () =>
  withServer({ connectionsMax: 2 }, async ({ dial, host }) => {
    const { ask } = await dial();
    const [id, secret] = (await ask(startup()))
      .find((reply) => reply[0] === "K")!
      .split(" ")
      .slice(1)
      .map(Number);
    expect((await (await dial()).ask(startup())).slice(1)).toEqual(["E FATAL 53300", "closed"]);
    for (const [sql, key, outcome] of [
      ["select pg_sleep(1)", secret! ^ 1, "C SELECT 1"],
      ["select pg_sleep(1)", secret!, "E ERROR 57014"],
      ["select count(*) from generate_series(1, 1000000000)", secret!, "E ERROR 57014"],
    ] as const) {
      const other = await dial();
      const replies = ask(query(sql));
      await host.timers.sleep(2_000);
      expect(await other.ask(cancelRequest(id!, key))).toEqual(["closed"]);
      expect(await replies).toContain(outcome);
    }
  }));

test("a silent, an idle or a vanished client loses its connection and its locks", () =>
  withServer({ authenticationUs: SECOND }, async ({ dial, logIn, sql }) => {
    expect(await (await dial()).ask()).toEqual(["E FATAL 57014", "closed"]);
    const [idle, gone] = [await logIn(), await logIn()];
    await idle.ask(query("set idle_in_transaction_session_timeout = '1s'; begin; select pg_advisory_xact_lock(1)"));
    await gone.ask(query("select pg_advisory_lock(2)"));
    void gone.ask(query("select pg_sleep(1e9)"));
    await sql("select pg_advisory_lock(1)");
    expect(await idle.ask()).toEqual(["E FATAL 25P03", "closed"]);
    expect(await sql("select pg_try_advisory_lock(2)")).toEqual([["f"]]);
    gone.connection.reset();
    await sql("select pg_advisory_lock(2)");
  }));

test("a statement waits for a client that does not read, and input waits for the statement", () =>
  withServer({}, async ({ logIn, sql, sleep }) => {
    const { ask, connection } = await logIn();
    connection.pause();
    const replies = ask(query("select repeat('x', 9000) from generate_series(1, 150); select pg_advisory_lock(1)"));
    const padding = message("d", (output) => output.raw("x".repeat(50_000)));
    let sent = 0;
    for (; sent < 100 && connection.write(padding); sent++) await sleep(20_000);
    expect(sent).toBeLessThan(100);
    expect(await sql("select pg_try_advisory_xact_lock(1)")).toEqual([["t"]]);
    connection.resume();
    expect((await replies).filter((reply) => reply[0] === "C")).toEqual(["C SELECT 150", "C SELECT 1"]);
    expect(await ask(query("select 7"))).toContain("D 7");
  }));

test("a prepared statement follows a change of its table, unless its result would change", () =>
  withServer({}, async ({ logIn }) => {
    const { ask } = await logIn();
    await ask(query("create table t (a int)"), parse("one", "select a from t"), parse("all", "table t"), sync());
    await ask(query("drop table t; create table t (b text, a int); insert into t values ('x', 1)"));
    const replies = await ask(bind("", "one"), execute(), bind("", "all"), execute(), sync());
    expect(replies).toEqual(["2", "D 1", "C SELECT 1", "2", "E ERROR 0A000", "Z I"]);
  }));

test("closing the server ends running statements and rolls back", () =>
  withServer({}, async ({ logIn, server, sql, sleep }) => {
    const [busy, idle] = [await logIn(), await logIn()];
    const replies = busy.ask(query("create table t (); select pg_sleep(100)"));
    await sleep(SECOND);
    await server.close();
    expect((await replies).slice(-2)).toEqual(["E FATAL 57P01", "closed"]);
    expect(await idle.ask()).toEqual(["E FATAL 57P01", "closed"]);
    expect((await sql.error("select * from t")).code).toBe("42P01");
  }));

test("the first session that creates a table names the database, and other names are refused", () =>
  withServer({}, async ({ dial }) => {
    const logIn = async (database: string): Promise<[Client["ask"], string | undefined]> => {
      const { ask } = await dial();
      return [ask, (await ask(startup({ database }))).find((reply) => reply.startsWith("E"))];
    };
    const [[early], [shop]] = [await logIn("shop_test"), await logIn("shop")];
    expect(await early(query("select 1; drop table if exists users"))).toContain("C DROP TABLE");
    await shop(query("create table users (name text); insert into users values ('ann')"));
    for (const sql of ["truncate users", "select * from users", "create table t (n int)", "select * from pg_class"])
      expect(await early(query(sql)), sql).toContain("E ERROR 3D000");
    expect((await logIn("shop_test"))[1]).toBe("E FATAL 3D000");
    expect(await shop(query("alter database other rename to store"))).toContain("E ERROR 3D000");
    expect(await shop(query("alter database shop rename to store"))).toContain("C ALTER DATABASE");
    expect((await logIn("shop"))[1]).toBe("E FATAL 3D000");
    expect(await (await logIn("store"))[0](query("select * from users"))).toContain("D ann");
  }));

test("tables without a stored name, as earlier releases wrote them, get the name of their first user", () =>
  withServer({}, async ({ engine }) => {
    await engine.connect().query("create table users (name text)");
    await engine.connect({ database: "postgres" }).query("select * from pg_class");
    await engine.connect({ database: "shop" }).query("select * from users");
    const truncated = engine.connect({ database: "shop_test" }).query("truncate users");
    await expect(truncated).rejects.toMatchObject({ code: "3D000", fields: { hint: /only the database "shop"/ } });
  }));
