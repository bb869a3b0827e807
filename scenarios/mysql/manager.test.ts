import { expect, test } from "vitest";
import { decodeTopology, encodeTopology } from "../../systems/mysql/format.ts";
import { parsePosition } from "../../systems/mysql/position.ts";
import * as mysql from "../../systems/mysql/index.ts";
import { topologyOf } from "../../systems/mysql/layout.ts";
import { type Bench, withServers } from "./bench.fixture.ts";

const SERVERS = ["db1", "db2", "db3", "db4", "db5", "db6", "db7"];
const REPLICAS = [
  { server: "db2", role: "standby" },
  { server: "db3", role: "active" },
] as const;
const POOL = { name: "a", range: { min: 0, max: null }, primary: "db1", replicas: REPLICAS };
const LAYOUT = { isSemiSync: true, pools: [POOL], spares: SERVERS.slice(3) };
const CHILDREN = [
  { name: "b", min: 0 },
  { name: "c", min: 2 },
];
const FAILOVER = { kind: "failover", pool: "a", acceptsLoss: false } as const;

/** One pool with the rows 0 to 3. */
function withPool(body: (bench: Bench, manager: mysql.Manager) => Promise<void>): Promise<void> {
  return withServers(SERVERS, async (bench) => {
    const manager = mysql.createManager(bench.host, { driver: bench.driver, store: bench.store, chunkRows: 3 });
    await manager.init(LAYOUT);
    for (const id of [0, 1, 2, 3]) expect(await bench.client.write("db1", id, `v${id}`)).toBe("ok");
    await body(bench, manager);
  });
}

test("a split whose manager dies before each step is resumed, and leaves each row on its shard", () =>
  withPool(async (bench, manager) => {
    let calls = 0;
    const onStep = (): void => {
      if (calls++ % 2 === 0) throw new Error("killed");
    };
    const mortal = mysql.createManager(bench.host, { driver: bench.driver, store: bench.store, onStep });
    const rest = (["split-reads", "split-writes", "split-cleanup"] as const).map((kind) => ({ kind, pool: "a" }));
    for (const request of [{ kind: "split", pool: "a", children: CHILDREN, replicas: 1 } as const, ...rest]) {
      await expect(mortal.run(request)).rejects.toThrow("killed");
      while ((await manager.topology()).operations.length > 0)
        await mortal.resume().catch((error) => expect(error.message).toBe("killed"));
    }
    const rowsOn = (server: string) => Promise.all([0, 1, 2, 3].map((id) => bench.client.read(server, id)));
    expect((await manager.routing()).shards.map(({ writer }) => writer)).toEqual(["db4", "db6"]);
    expect(await rowsOn("db5")).toEqual(["v0", "v1", null, null]);
    expect(await rowsOn("db6")).toEqual([null, null, "v2", "v3"]);
    expect(await bench.client.write("db1", 0, "late")).toBe("refused");
    await manager.run({ kind: "add-spare", server: "db1" });
    expect(await manager.topology()).toMatchObject({ spares: ["db1"], retired: ["db2", "db3"] });
  }));

test("a child's replica that misses the order to acknowledge is attached only once it does", () =>
  withPool(async (bench, manager) => {
    await manager.run({ kind: "split", pool: "a", children: CHILDREN, replicas: 1 });
    await manager.run({ kind: "split-reads", pool: "a" });
    let misses = 1;
    const replicate: mysql.Driver["replicate"] = async (target, source, acknowledges) => {
      if (acknowledges && misses-- > 0) throw new mysql.ServerError("unreachable", target.server, "no answer.");
      return bench.driver.replicate(target, source, acknowledges);
    };
    const unlucky = mysql.createManager(bench.host, { store: bench.store, driver: { ...bench.driver, replicate } });
    expect(await unlucky.run({ kind: "split-writes", pool: "a" })).toMatchObject({ notAttached: [] });
    expect(await bench.client.write("db4", 0, "new")).toBe("ok");
  }));

test("a copy with a changed value stalls, and is not attached", () =>
  withPool(async (bench, manager) => {
    const load: mysql.Driver["load"] = (target, chunk) =>
      bench.driver.load(target, JSON.parse(JSON.stringify(chunk).replace("v2", "?")));
    const careless = mysql.createManager(bench.host, { store: bench.store, driver: { ...bench.driver, load } });
    await expect(careless.run({ kind: "clone", pool: "a", role: "active" })).rejects.toThrow("copy of rows differs");
    expect((await manager.topology()).pools[0].replicas.at(-1)).toMatchObject({ state: "copying" });
    expect(await manager.resume()).toMatchObject([{ notAttached: [] }]);
  }));

test("a failover after a replica has restarted needs acceptsLoss, and reports the loss", () =>
  withPool(async ({ crash, restart }, manager) => {
    await crash("db1");
    await crash("db2");
    await restart("db2");
    await expect(manager.run(FAILOVER)).rejects.toMatchObject({ code: "refused" });
    const { loss, notAttached } = await manager.run({ ...FAILOVER, acceptsLoss: true });
    expect(loss).toEqual({
      server: "db1",
      after: parsePosition("0-1-4"),
      reasons: ["db2 has restarted, and lost its relay log"],
    });
    expect(notAttached).toEqual(["db1"]);
  }));

test("a paused manager cannot open a primary that another has replaced", () =>
  withPool(async (bench, manager) => {
    const openForWrites: mysql.Driver["openForWrites"] = async (...args) => {
      await manager.resume();
      await manager.run({ kind: "promote", pool: "a", to: "db3" });
      return bench.driver.openForWrites(...args);
    };
    const paused = mysql.createManager(bench.host, { store: bench.store, driver: { ...bench.driver, openForWrites } });
    await expect(paused.run({ kind: "promote", pool: "a", to: "db2" })).rejects.toMatchObject({ code: "fenced" });
    expect(await bench.client.write("db2", 0, "late")).toBe("refused");
  }));

test("a server that has missed two primaries is copied, although its transaction id exists again", () =>
  withPool(async ({ client, crash, restart, driver }, manager) => {
    await manager.run({ kind: "clone", pool: "a", role: "backup" });
    const { epoch } = await manager.topology();
    for (const server of ["db2", "db3"]) await driver.stopReceiving({ server, epoch });
    expect(await client.write("db1", 0, "phantom")).toBe("unknown");
    for (const server of ["db1", "db4"]) await crash(server);
    await manager.run(FAILOVER);
    await restart("db1");
    await manager.run({ kind: "rejoin", pool: "a", server: "db1" });
    await manager.run({ kind: "promote", pool: "a", to: "db1" });
    expect(await client.write("db1", 1, "real")).toBe("ok");
    await restart("db4");
    expect((await driver.status("db4")).applied).toEqual((await driver.status("db1")).applied);
    await manager.run({ kind: "rejoin", pool: "a", server: "db4" });
    expect([await client.read("db4", 0), await client.read("db4", 1)]).toEqual(["v0", "real"]);
  }));

test("plans and refused requests change nothing", () =>
  withPool(async (_, manager) => {
    const { version } = await manager.routing();
    expect(await manager.plan({ kind: "clone", pool: "a", role: "active" })).toContain("erase db4, and copy a to it");
    const refused: [mysql.Request, string][] = [
      [{ kind: "promote", pool: "b", to: null }, "There is no pool b"],
      [{ kind: "split-writes", pool: "a" }, "must follow split-reads"],
      [{ kind: "split", pool: "a", children: CHILDREN, replicas: 2 }, "spare servers"],
      [{ kind: "split", pool: "a", children: [...CHILDREN, { name: "d", min: 1 }], replicas: 1 }, "ascending"],
      [{ kind: "cutover", pool: "a", name: "z", min: 3, replicas: 1 }, "ids from 3"],
      [{ kind: "cutover", pool: "a", name: "z", min: 9.5, replicas: 1 }, "malformed"],
      [{ kind: "add-spare", server: "db2" }, "twice"],
    ];
    for (const [request, message] of refused) await expect(manager.run(request)).rejects.toThrow(message);
    await expect(manager.init(LAYOUT)).rejects.toThrow("already stored");
    expect((await manager.routing()).version).toBe(version);
  }));

test("a layout must cover every id, and any damaged byte of a stored topology is noticed", () => {
  expect(() => topologyOf({ ...LAYOUT, pools: [{ ...POOL, range: { min: 0, max: 9 } }] })).toThrow("ids from 10");
  const bytes = encodeTopology(topologyOf(LAYOUT));
  expect(decodeTopology(bytes)).toEqual(topologyOf(LAYOUT));
  for (const index of bytes.keys())
    expect(() => decodeTopology(bytes.map((byte, i) => (i === index ? byte ^ 1 : byte)))).toThrow("checksum");
});
