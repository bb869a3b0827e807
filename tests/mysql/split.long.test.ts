import * as fs from "node:fs";
import * as path from "node:path";
import { expect, inject, onTestFinished, test } from "vitest";
import { until } from "../etcd/servers.ts";
import { Application, Operator } from "./application.ts";
import type { Server } from "./servers.ts";
import { onEachFlavour } from "./suite.ts";

const ROWS = 100_000;
const WRITERS = 4;

const countOf = async (server: Server) =>
  (await server.query<{ n: number }>("SELECT COUNT(*) AS n FROM app.items"))[0].n;

/** In turn: an old row, a new row below all old ones, one above them, and one of a few rows that change all the time. */
function idOf(writer: number, turn: number): number {
  const round = turn >> 2;
  const slots = [2_500 + ((round * 7_919) % 25_000), round, 30_000 + round, 14_998 + (round % 4)];
  return slots[turn % 4] * WRITERS + writer;
}

onEachFlavour(({ servers }) => {
  const operatorOf = (pool: Server[], spares: Server[]) =>
    new Operator(servers.folder, [inject("compiledMain")!], pool, spares);

  test("a split under writes with a killed manager, and then a killed primary, lose and misplace no row", async () => {
    const all = await servers.start(7);
    const named = (name: string) => all.find((server) => server.name === name)!;
    for (const server of all.slice(0, 2)) await server.fill(10_000, 10_000 + ROWS - 1);
    const operator = operatorOf(all.slice(0, 2), all.slice(2));
    await operator.run("init layout.json");
    const application = new Application(operator, all, WRITERS, idOf);
    onTestFinished(() => application.stop());
    const writesGoOn = async (): Promise<void> => {
      const goal = application.acknowledged + 20;
      await until("writes are acknowledged", () => application.acknowledged >= goal);
    };

    const split = operator.start("split all low=0 high=60000");
    await until("the first copy has begun", async () => split.child.exitCode !== null || (await countOf(all[2])) > 0);
    split.child.kill("SIGKILL");
    expect(await split.ended).toMatchObject({ code: null });
    expect(await operator.run("show", 1)).toContain("split all low high is unfinished");
    expect(await operator.run("split-reads all", 64)).toContain("is unfinished");
    for (const line of ["resume", "split-reads all", "split-writes all", "split-cleanup all"]) {
      await operator.run(line);
      await writesGoOn();
    }

    const dead = named(operator.routing().shards[1].writer);
    await dead.kill();
    const { reports } = JSON.parse(await operator.run("failover high --json"));
    expect(reports).toMatchObject([
      { primary: operator.routing().shards[1].writer, loss: null, notAttached: [dead.name] },
    ]);
    await operator.run("clone high");
    await writesGoOn();
    await dead.start();
    await operator.run(`rejoin high ${dead.name}`);
    await writesGoOn();
    await application.stop();

    const { topology } = JSON.parse(await operator.run("show --json"));
    expect(topology.pools).toMatchObject([
      { name: "low", range: { min: 0, max: 59_999 }, replicas: [{}] },
      { name: "high", range: { min: 60_000, max: null }, replicas: [{}, {}] },
    ]);
    const values = new Map<number, number>();
    for (const { range, primary, replicas } of topology.pools) {
      const rows = await named(primary).query<{ id: number; value: number }>("SELECT id, value FROM app.items");
      expect(rows.filter(({ id }) => id < range.min || id > (range.max ?? id))).toEqual([]);
      for (const { id, value } of rows) values.set(id, value);
      const checksumOf = async (name: string) => JSON.stringify(await named(name).query("CHECKSUM TABLE app.items"));
      const checksum = await checksumOf(primary);
      for (const { server } of replicas)
        await until(`${server} equals ${primary}`, async () => (await checksumOf(server)) === checksum);
    }
    const ids = [...Array.from({ length: ROWS }, (_, i) => 10_000 + i), ...application.allowed.keys()];
    const isOld = (id: number) => id >= 10_000 && id < 10_000 + ROWS;
    const storedAt = (id: number) => values.get(id) ?? (isOld(id) ? -1 : 0);
    expect(ids.filter((id) => !(application.allowed.get(id) ?? [0]).includes(storedAt(id)))).toEqual([]);
  });

  test("the other commands, and how each kind of failure ends", async () => {
    const [a, b, c, d] = await servers.start(4);
    await a.fill(1, 10);
    const operator = operatorOf([a, b], [c]);
    const stored = () => fs.readFileSync(path.join(operator.folder, "mysql-topology/topology"), "latin1");
    expect(await operator.run("init layout.json", 64)).toContain(
      `${b.name} has 0 rows, and another server of all has 10`,
    );
    await b.fill(1, 10);
    const denied = await operator.run("init layout.json", 69, { SEEDBED_MYSQL_PASSWORD: "hunter2" });
    expect([denied.includes("Access denied"), denied.includes("hunter2")]).toEqual([true, false]);
    const wrong = { SEEDBED_MYSQL_REPLICATION_PASSWORD: "hunter2" };
    expect(await operator.run("init layout.json", 69, wrong)).toContain("access denied for the replication account");
    await a.query("SET sql_log_bin = 0; REVOKE ALL ON app.* FROM manager");
    expect(await operator.run("init layout.json", 64)).toContain("lacks the configured database");
    await a.query("SET sql_log_bin = 0; GRANT ALL ON app.* TO manager");
    expect(await operator.run("init layout.json --dry-run")).toContain("Nothing was changed.");
    expect(fs.readdirSync(operator.folder).sort()).toEqual(["layout.json", "mysql.json"]);
    await operator.run("init layout.json");
    const file = path.join(operator.folder, "mysql.json");
    const config = fs.readFileSync(file, "utf8");
    fs.writeFileSync(file, JSON.stringify({ ...JSON.parse(config), database: "ap" }));
    expect(await operator.run(`add-spare ${d.name}`, 64)).toContain("lacks the configured database");
    fs.writeFileSync(file, config);
    await operator.run(`add-spare ${d.name}`);

    const before = stored();
    expect(before).not.toContain("password");
    for (const line of ["promote all", "failover all"])
      expect(await operator.run(line, 69, wrong)).not.toContain("hunter2");
    expect(await operator.run(`add-spare localhost:${c.port}`, 69)).toContain(`is also that of ${c.name}`);
    await a.query("SET sql_log_bin = 0; ALTER USER replicator ACCOUNT LOCK");
    await b.query("STOP REPLICA; START REPLICA");
    await until("the login fails", async () => (await b.query("SHOW REPLICA STATUS"))[0]["Last_IO_Error"] !== "");
    expect(await operator.run("show", 1)).toContain(`${b.name} cannot connect to its source`);
    await a.query("SET sql_log_bin = 0; ALTER USER replicator ACCOUNT UNLOCK");
    await a.query("SET sql_log_bin = 0; CREATE DATABASE other");
    expect(await operator.run("clone all", 69)).toContain("would lack other");
    await a.query("SET sql_log_bin = 0; DROP DATABASE other");
    expect(await operator.run("cutover all next=10", 64)).toContain("already has 1 rows");
    expect(JSON.parse(await operator.run("cutover all next=11 --dry-run --json")).steps[0]).toContain(
      `erase ${c.name}`,
    );
    expect(stored()).toBe(before);
    await d.kill();
    expect(await operator.run("cutover all next=11", 1)).toContain("run seedbed mysql resume");
    await d.start();
    await operator.run("resume all");
    expect(operator.routing().shards).toMatchObject([{ max: 10 }, { min: 11, writer: c.name }]);
    await c.query("INSERT INTO app.items VALUES (11, 1, NULL)", "application");

    await c.kill();
    await c.start();
    expect(await operator.run("show", 1)).toContain("The primary of next is read-only");
    await operator.run("reopen next");
    await c.kill();
    await d.kill();
    await d.start();
    expect(await operator.run("failover next", 64)).toContain("may lose acknowledged writes");
    expect(await operator.run("failover next --accept-loss")).toContain(`Warning: writes that ${c.name} acknowledged`);
    await c.start();
    await operator.run(`rejoin next ${c.name}`);
    expect([await countOf(c), await countOf(d)]).toEqual([1, 1]);
    expect(await operator.run(`remove next ${c.name}`, 64)).toContain("No other replica");
  });
});
