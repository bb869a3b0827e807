/** Each served system with a cluster key, next to processes that have another key or none. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { text } from "node:stream/consumers";
import { expect, inject, onTestFinished, test } from "vitest";
import { connect } from "../../systems/ranges/node/index.ts";
import { CALM, clientOf, serversOf } from "../etcd/served.ts";
import { listOf } from "../etcd/servers.ts";
import { startSql } from "../sql/server.fixture.ts";
import { Supervised } from "../supervisor/supervised.fixture.ts";
import { Node, namesOf, runServe, SOON, temporaryFolder } from "./servers.fixture.ts";
import { stablePort } from "../ports.ts";

const REFUSED = "do not have the same cluster key";

/** Saved as Windows would. */
function newKey() {
  const [key, file] = [randomBytes(32).toString("base64"), path.join(temporaryFolder(), "cluster.key")];
  fs.writeFileSync(file, `\uFEFF${key}\r\n`);
  return { key, file, flag: `--cluster-key-file=${file}` };
}

/** Starts two members and two strangers, and waits until both sides have logged the refusals. */
async function withStrangers(system: string, flagsOf: (nodes: readonly Node[], i: number) => string[]) {
  const [nodes, own] = [await Node.plan(system, 4), newKey()];
  const keyFlags = [[own.flag], [own.flag], [newKey().flag], []];
  await nodes[0].start([...keyFlags[0], ...flagsOf(nodes, 0)]);
  for (const i of [1, 2, 3]) {
    const words = [...nodes[i].words(), ...keyFlags[i], ...flagsOf(nodes, i)];
    nodes[i].running = runServe(words);
  }
  const [members, strangers] = [nodes.slice(0, 2), nodes.slice(2)];
  for (const { running } of strangers) await expect.poll(running.stderr, SOON).toContain(REFUSED);
  for (const warning of ["has another cluster key", "does not use the cluster key"])
    await expect.poll(nodes[0].running.stderr, SOON).toContain(warning);
  await expect.poll(nodes[1].running.stderr, SOON).toContain('"serving"');
  expect(nodes.map(({ running }) => running.stderr()).join()).not.toContain(own.key);
  return { members, strangers, own };
}

test.each([
  ["membership", "keys", (nodes: readonly Node[]) => [`--join=${nodes[0].name}`]],
  ["crdt-store", "documents", (nodes: readonly Node[]) => [`--peers=${namesOf(nodes)}`]],
])("strangers can neither read nor write the data of serve %s", async (system, route, flagsOf) => {
  const { members, strangers } = await withStrangers(system, flagsOf);
  const updates = [{ kind: "enable", field: "on" }];
  const write = async (node: Node, key: string) => (await node.ask("POST", `/${route}/${key}`, { updates })).status;
  for (const stranger of strangers) await expect.poll(() => write(stranger, "foreign"), SOON).toBe(200);
  for (const [i, member] of members.entries()) expect(await write(member, `own${i}`)).toBe(200);
  const keysAt = async (node: Node) => (await node.get(`/${route}`)).keys.sort();
  for (const member of members) await expect.poll(() => keysAt(member), SOON).toEqual(["own0", "own1"]);
  for (const stranger of strangers) expect(await keysAt(stranger)).toEqual(["foreign"]);
});

test("strangers cannot join serve balancer, whose services and backends need no key", async () => {
  const backend = net.createServer((socket) => socket.end("backend")).listen(0, "127.0.0.1");
  onTestFinished(() => void backend.close());
  await once(backend, "listening");
  const [port, published] = [await stablePort(), (backend.address() as net.AddressInfo).port];
  const { members, strangers } = await withStrangers("balancer", (nodes, i) => [
    `--join=${nodes[0].name}`,
    i === 0 ? `--service=web=${port}` : `--backend=${i === 1 ? "web" : "foreign"}=${published}`,
  ]);
  await expect.poll(() => text(net.connect(port, "127.0.0.1")), SOON).toBe("backend");
  expect((await members[0].reachable()).sort()).toEqual(namesOf(members));
  expect(JSON.stringify(await members[0].get("/services"))).not.toContain("foreign");
  for (const stranger of strangers) expect(JSON.stringify(await stranger.get("/services"))).not.toContain("web");
});

test("serve ranges admits only the nodes, clients and SQL servers that have its key", async () => {
  const { members, own } = await withStrangers("ranges", (nodes, i) => (i === 0 ? [] : [`--join=${nodes[0].name}`]));
  const store = await connect(members[0].name, { clusterKey: own.key, timeoutUs: 30_000_000 });
  onTestFinished(() => store.close());
  const large = randomBytes(200_000);
  await store.objects.put("large", large);
  expect(large.equals((await store.objects.get("large"))!)).toBe(true);
  await expect
    .poll(async () => (await store.admin.nodes()).map(({ name }) => name).sort(), SOON)
    .toEqual(namesOf(members));
  for (const clusterKey of [undefined, newKey().key]) {
    const refusal = () => connect(members[0].name, { clusterKey, timeoutUs: 200_000 }).catch(String);
    await expect.poll(refusal, SOON).toMatch(new RegExp(`No cluster named seedbed .*${REFUSED}`));
  }
  await expect(connect(members[0].name, { clusterKey: "short" })).rejects.toThrow(RangeError);

  const sql = await startSql({ main: inject("compiledMain"), flags: ["--join", members[0].name, own.flag] });
  onTestFinished(async () => void (await sql.stop()));
  const sslRequest = Buffer.from("0000000804d2162f", "hex");
  expect(await text(net.connect(sql.port, "127.0.0.1").end(sslRequest))).toMatch(/^N/);
  expect(sql.log()).not.toContain(own.key);
});

test("a member of serve etcd takes part only with the key", async () => {
  const servers = serversOf();
  const [own, members] = [newKey(), [await servers.add(), await servers.add(), await servers.add()]];
  const [first, second, third] = members;
  const flags = { ...CALM, "initial-cluster": listOf(members) };
  for (const member of [first, second]) member.start({ ...flags, "cluster-key-file": own.file });
  await first.healthy();
  await clientOf(first.url).call("kv/put", { key: "k", value: "v" });
  for (const [key, warning] of [
    [{ "cluster-key-file": newKey().file }, "has another cluster key"],
    [{}, "does not use the cluster key"],
  ] as const) {
    third.start({ ...flags, ...key });
    await expect.poll(() => third.log, SOON).toContain(REFUSED);
    await expect.poll(() => first.log, SOON).toContain(warning);
    expect(third.log).not.toContain("leader elected");
    await third.kill();
  }
  await third.start({ ...flags, "cluster-key-file": own.file }).healthy();
  expect((await clientOf(third.url).call("kv/range", { key: "k" })).kvs).toMatchObject([{ value: "v" }]);
});

test("the members of serve supervisor get its key", async () => {
  const supervisor = await Supervised.create("--size=2", newKey().flag);
  const { endpoints, members } = await supervisor.start().complete();
  const listed = await clientOf(members[0].url).call("cluster/member/list", {});
  expect([endpoints.length, listed.members.length]).toEqual([3, 2]);
  for (const { peerURLs } of listed.members) {
    const { hostname, port } = new URL(peerURLs[0]);
    const [reply] = await once(
      net
        .connect(Number(port), hostname)
        .on("error", () => {})
        .end("a stranger"),
      "data",
    );
    expect(String(reply)).toBe("cluster key needed\n");
  }
});

test("a short key exits with 64, and creates no directory", async () => {
  const [[node], { file, flag }] = [await Node.plan("membership", 1), newKey()];
  fs.writeFileSync(file, "hunter2\n");
  const { exited, stderr } = runServe([...node.words(), flag]);
  expect([await exited, fs.existsSync(node.directory)]).toEqual([64, false]);
  expect(stderr()).toMatch(/^seedbed: --cluster-key-file: .* 7 characters .*openssl rand -base64 32/);
});
