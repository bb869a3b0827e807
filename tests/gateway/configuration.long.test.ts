/** The configuration API and the cache, on real etcd. */
import * as fs from "node:fs";
import { expect, test } from "vitest";
import { encode } from "../../systems/gateway/node/records.ts";
import { serversOf } from "../etcd/served.ts";
import { ETCD } from "../etcd/servers.ts";
import { SOON } from "../serve/servers.fixture.ts";
import { useEtcd } from "./instances.ts";

const setUp = useEtcd();

test("records are listed, updated and deleted, and none is left dangling", async () => {
  const { client, functions } = await setUp();
  const f = { functionId: "f", url: functions.url, metadata: { team: "a=b" } };
  expect(await client.ask("PUT", "spaces/s/functions/f", f)).toMatchObject({ status: 200, id: "f" });
  expect(await client.ask("GET", "spaces/s/functions?metadata=team=a=b")).toMatchObject({ functions: [f] });
  await client.create("spaces/s/eventtypes", { name: "guarded", authorizerId: "g" });
  const { id } = await client.subscribe("s", "f", { type: "sync", path: "/a/:x" });
  const sync = { type: "sync", eventType: "t", functionId: "g" };
  await client.subscribe("s", "g", { ...sync, path: "/a/:x", method: "PUT" });
  const refusals = [
    ["POST", "spaces", { name: "s" }, 409, "already exists"],
    ["POST", "spaces", { name: "a/b" }, 400, "body.name"],
    ["POST", "spaces", { name: "big", metadata: { a: "x".repeat(5_000) } }, 413, "body"],
    ["POST", "spaces/none/functions", f, 404, "spaces/none"],
    ["GET", "spaces/none/functions", undefined, 404, "spaces/none"],
    ["POST", "spaces/s/functions", { functionId: "h", url: "file:///x" }, 400, "body.url"],
    ["POST", "spaces/s/functions", { ...f, colour: 1 }, 400, "colour"],
    ["POST", "spaces/s/eventtypes", { name: "u", authorizerId: "none" }, 400, "body.authorizerId"],
    ["POST", "spaces/s/subscriptions", { ...sync, eventType: "none" }, 400, "body.eventType"],
    ["POST", "spaces/s/subscriptions", { ...sync, functionId: "none" }, 400, "body.functionId"],
    ["POST", "spaces/s/subscriptions", { ...sync, path: "/*a/b" }, 400, "body.path"],
    ["POST", "spaces/s/subscriptions", { ...sync, path: "/a/b" }, 409, "body.path"],
    ["PUT", "spaces/s/functions/g", f, 400, "body.functionId"],
    ["PUT", "spaces/s/functions/h", { ...f, functionId: "h" }, 404, "functions/h"],
    ["DELETE", "spaces/s/functions/f", undefined, 409, id],
    ["DELETE", "spaces/s/functions/g", undefined, 409, "guarded"],
    ["DELETE", "spaces/s/eventtypes/t", undefined, 409, "subscriptions"],
    ["DELETE", "spaces/s", undefined, 409, "in/s/"],
  ] as const;
  for (const [method, path, body, status, error] of refusals)
    expect(await client.ask(method, path, body)).toEqual({ status, error: expect.stringContaining(error) });
  for (const kind of ["subscriptions", "eventtypes", "functions"])
    for (const record of (await client.ask("GET", `spaces/s/${kind}`))[kind])
      expect((await client.ask("DELETE", `spaces/s/${kind}/${record.id}`)).status).toBe(200);
  expect((await client.ask("DELETE", "spaces/s")).status).toBe(200);
  expect(await client.ask("GET", "spaces")).toEqual({ status: 200, spaces: [] });
  await expect.poll(async () => (await client.ask("GET", "cache")).records, SOON).toEqual({});
});

test("of two instances that delete a function and subscribe it at once, one is refused", async () => {
  const { client, functions, start } = await setUp();
  const other = (await start()).client;
  for (let i = 0; i < 10; i++) {
    const functionId = `racer-${i}`;
    await client.create("spaces/s/functions", { functionId, url: functions.url });
    const answers = await Promise.all([
      client.ask("DELETE", `spaces/s/functions/${functionId}`),
      other.ask("POST", "spaces/s/subscriptions", { type: "async", eventType: "t", functionId }),
    ]);
    expect(["200,400", "409,200"]).toContain(answers.map(({ status }) => status).join());
  }
});

test("a cut-off instance stops delivering, and catches up by its watch or, after a compaction, by a list", async () => {
  const { client, functions, start, link, etcd } = await setUp();
  const [first, second] = [await client.subscribe("s", "f"), await client.subscribe("s", "g")];
  const relay = await link();
  const far = await start({ etcd: [relay.url], maxStaleMs: 2_000, concurrency: 1 });
  const caughtUp = async (cache: object): Promise<void> => {
    const { revision } = await client.ask("GET", "cache");
    await expect.poll(far.gateway.status, SOON).toMatchObject({ state: "serving", revision, cache });
    expect(await far.client.ask("GET", "cache")).toEqual(await client.ask("GET", "cache"));
  };
  const release = functions.hold("f");
  functions.handlers["g"] = functions.handlers["f"];
  await expect.poll(() => far.client.emit("/s", "1"), SOON).toMatchObject({ deliveries: "2" });
  relay.set("cut");
  await client.ask("DELETE", `spaces/s/subscriptions/${first.id}`);
  await expect.poll(far.gateway.status, SOON).toMatchObject({ state: "stale" });
  expect((await far.client.emit("/s", "2")).status).toBe(503);
  expect((await fetch(`${far.gateway.configUrl}/health`)).status).toBe(503);
  expect((await far.client.ask("POST", "spaces", { name: "x" })).status).toBe(503);
  await expect.poll(() => functions.calls.length, SOON).toBe(1);
  release();
  await expect.poll(far.gateway.status, SOON).toMatchObject({ deliveries: { total: 2, delivered: 1, dropped: 1 } });
  relay.set("open");
  await caughtUp({ lists: 1 });

  relay.set("cut");
  const { revision } = await client.ask("DELETE", `spaces/s/subscriptions/${second.id}`);
  await etcd.kv.compact({ revision, physical: true });
  relay.set("open");
  await caughtUp({ lists: 2, compactions: 1 });
});

test("a connection that goes silent is replaced", async () => {
  const { client, start, link } = await setUp();
  const relay = await link();
  const { gateway } = await start({ etcd: [relay.url], maxStaleMs: 2_000, etcdTimeoutMs: 1_000 });
  relay.set("silent");
  const { revision } = await client.subscribe("s", "f");
  await expect.poll(gateway.status, SOON).toMatchObject({ state: "serving", revision });
});

test("an instance forgets its cache when etcd goes back to an earlier revision", async () => {
  const { start } = await setUp();
  const [member] = await serversOf(ETCD).found(1);
  const { client, gateway } = await start({ etcd: [member.url] });
  const { revision } = await client.create("spaces", { name: "lost" });
  await expect.poll(gateway.status, SOON).toMatchObject({ revision });
  await member.kill();
  fs.rmSync(member.directory, { recursive: true });
  await member.start().healthy();
  await expect.poll(gateway.status, SOON).toMatchObject({ revision: 1 });
  expect((await client.emit("/lost", "1")).status).toBe(404);
});

test("a malformed authorizer lets nothing through until it is repaired", async () => {
  const { client, gateway, functions, etcd, prefix } = await setUp();
  await client.ask("PUT", "spaces/s/eventtypes/t", { name: "t", authorizerId: "g" });
  await client.subscribe("s", "f");
  const cases = [
    ["functions/g", 502, { functionId: "g", url: `${functions.url}/g` }],
    ["eventtypes/t", 400, { name: "t", authorizerId: "g" }],
  ] as const;
  for (const [path, status, record] of cases) {
    await etcd.put(`${prefix}in/s/${path}`).value(`2${encode(`in/s/${path}`, record).subarray(1)}`);
    await expect.poll(gateway.status, SOON).toMatchObject({ malformed: [`in/s/${path}`] });
    expect(await client.emit("/s", "1")).toMatchObject({ status, deliveries: null });
    expect((await client.ask("GET", `spaces/s/${path}`)).status).toBe(500);
    expect((await client.ask("DELETE", "spaces/s/functions/g")).status).toBe(409);
    expect((await client.ask("PUT", `spaces/s/${path}`, record)).status).toBe(200);
  }
  await expect.poll(gateway.status, SOON).toMatchObject({ malformed: [] });
  expect((await client.emit("/s", "2")).deliveries).toBe("1");
});

test("a full space takes no more records, and a new instance reads all of its pages", async () => {
  const { client, functions, start, etcd, prefix } = await setUp();
  const puts = Array.from({ length: 996 }, (_, i) => {
    const key = `in/s/eventtypes/t${i}`;
    return { request_put: { key: Buffer.from(prefix + key), value: encode(key, { name: `t${i}` }) } };
  });
  while (puts.length > 0) await etcd.kv.txn({ success: puts.splice(0, 100) });
  await client.create("spaces/s/functions", { functionId: "last", url: functions.url });
  expect(await client.ask("POST", "spaces/s/eventtypes", { name: "u" })).toMatchObject({ status: 409 });
  const { records, malformed } = await (await start()).client.ask("GET", "cache");
  expect([Object.keys(records).length, malformed]).toEqual([1_001, []]);
});
