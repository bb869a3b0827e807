/** What the servers do when their data has vanished or is damaged, and when their disk is full. */
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../systems/ranges/node/index.ts";
import * as wire from "../../systems/sql/wire/client.fixture.ts";
import { Node, type Running, runServe, SOON, serving, temporaryFolder } from "./servers.fixture.ts";
import { stablePort } from "../ports.ts";

/** A server with this environment believes that its disk is full while `fill` is in effect. */
function fillableDisk() {
  const folder = temporaryFolder();
  const [flag, preload] = [path.join(folder, "full"), path.join(folder, "statfs.mjs")];
  const bavail = `fs.existsSync(${JSON.stringify(flag)}) ? 1 : 1e5`;
  fs.writeFileSync(
    preload,
    `import fs from "node:fs"; fs.statfsSync = () => ({ blocks: 1e6, bsize: 4096, bavail: ${bavail} });`,
  );
  const env = { NODE_OPTIONS: `--import=${pathToFileURL(preload)}` };
  return { env, fill: () => fs.writeFileSync(flag, ""), free: () => fs.rmSync(flag) };
}

const logs = ({ stderr }: Running, pattern: RegExp) => expect.poll(stderr, SOON).toMatch(pattern);
const FULL = /"level":"error".*The disk is full/;

async function kill({ child, exited }: Running): Promise<void> {
  child.kill("SIGKILL");
  await exited;
}

/** Removes the files and keeps their folders, which is the harder loss to notice. */
async function expectRefusalAfterWipe(directory: string, words: readonly string[], flag: string): Promise<void> {
  const root = path.join(directory, "data");
  for (const name of fs.readdirSync(root, { recursive: true }) as string[])
    if (fs.statSync(path.join(root, name)).isFile()) fs.rmSync(path.join(root, name));
  const refused = runServe(words);
  expect(await refused.exited, refused.stderr()).toBe(69);
  expect(refused.stderr()).toMatch(new RegExp(`^seedbed: .*the files in data are gone.*${flag}.*\n$`));
  fs.rmSync(root, { recursive: true });
  const accepted = runServe([...words, flag]);
  await logs(accepted, /"level":"warn".*are gone.*"message":"(serving|ready to serve client requests)"/s);
}

test("serve sql reads on a full disk, stops cleanly while a commit waits, and refuses vanished data", async () => {
  const [directory, port, disk] = [temporaryFolder(), await stablePort(), fillableDisk()];
  const words = ["sql", `--data-dir=${directory}`, `--listen=${port}`];
  const query = async (sql: string) => {
    const socket = net.connect(port, "127.0.0.1").on("error", () => {});
    const client = new wire.RawClient((bytes) => socket.write(bytes));
    socket.on("data", (bytes: Buffer) => client.receive(bytes)).on("close", () => client.receive(null));
    await client.ask(wire.startup());
    return (await client.ask(wire.query(sql)).finally(() => socket.destroy())).join("\n");
  };
  const server = runServe(words, disk.env);
  await serving(server);
  await query("create table t (id int primary key); insert into t values (1)");
  disk.fill();
  const second = query("insert into t values (2)");
  await logs(server, FULL);
  expect(await query("select id from t")).toContain("SELECT 1");
  disk.free();
  expect(await second).toContain("INSERT 0 1");
  await logs(server, /serving again/);
  disk.fill();
  const third = query("insert into t values (3)");
  await logs(server, /serving again.*The disk is full/s);
  server.child.kill("SIGTERM");
  expect(await server.exited).toBe(0);
  expect(await third).not.toContain("INSERT");
  await expectRefusalAfterWipe(directory, words, "--accept-data-loss");
});

test("a single serve etcd fails /health on a full disk, and refuses vanished data", async () => {
  const [directory, disk] = [temporaryFolder(), fillableDisk()];
  const [client, peer] = [`http://127.0.0.1:${await stablePort()}`, `http://127.0.0.1:${await stablePort()}`];
  const words = ["etcd", `--data-dir=${directory}`, `--listen-client-urls=${client}`, `--listen-peer-urls=${peer}`];
  const server = runServe(words, disk.env);
  await logs(server, /ready to serve/);
  disk.fill();
  await logs(server, FULL);
  expect((await fetch(`${client}/health`)).status).toBe(503);
  await kill(server);
  await expectRefusalAfterWipe(directory, words, "--accept-data-loss");
});

test("a single serve crdt-store refuses vanished data", async () => {
  const [node] = await Node.plan("crdt-store", 1);
  await node.start();
  await node.stop("SIGKILL");
  await expectRefusalAfterWipe(node.directory, node.words(), "--accept-data-loss");
});

test("a single serve ranges reads on a full disk, fails /health while it cannot serve, and refuses vanished data", async () => {
  const [[node], disk] = [await Node.plan("ranges", 1), fillableDisk()];
  const expectProblem = async (reason: RegExp) => {
    expect(await node.get("/health")).toMatchObject({ status: 503, error: expect.stringMatching(reason) });
    await logs(node.running, new RegExp(`"level":"error".*${reason.source}`));
  };
  await node.start([], disk.env);
  const store = await connect(node.name, { timeoutUs: 25_000_000 });
  onTestFinished(() => store.close());
  await store.kv.put("k", "1");
  disk.fill();
  const put = store.kv.put("k", "2");
  await expectProblem(/The disk is full/);
  expect(await store.kv.get("k")).toEqual(new TextEncoder().encode("1"));
  disk.free();
  await put;
  await node.stop("SIGKILL");

  const ranges = path.join(node.directory, "data", "ranges");
  fs.rmSync(path.join(ranges, "1-2-1", "raft", "wal-0000000001"));
  await node.start();
  await expectProblem(/1-2-1 is damaged.*No other node has a copy/);
  await node.stop("SIGKILL");
  fs.writeFileSync(path.join(ranges, "registry"), "rubbish");
  await node.start();
  await expectProblem(/registry is missing or damaged/);
  await node.stop("SIGKILL");
  await expectRefusalAfterWipe(node.directory, node.words(), "--init");
});

function filesOf(directory: string): Record<string, Buffer> {
  const paths = (fs.readdirSync(directory, { recursive: true }) as string[]).map((name) => path.join(directory, name));
  return Object.fromEntries(paths.filter((it) => fs.statSync(it).isFile()).map((it) => [it, fs.readFileSync(it)]));
}

const assignment = (value: string) => ({ updates: [{ kind: "assign", field: "name", value }] });

test.each([
  ["crdt-store", "/documents", (node: Node, key: string) => node.ask("POST", `/documents/${key}`, assignment("x"))],
  ["membership", "/keys", (node: Node, key: string) => node.ask("POST", `/keys/${key}`, assignment("x"))],
  ["balancer", "/services", (node: Node, key: string) => node.ask("PUT", `/services/${key}/backends/10.0.0.1:1`, {})],
])("serve %s refuses damage to its only copy, changes no file, and keeps the rest", async (system, list, write) => {
  const [node] = await Node.plan(system, 1);
  await node.start();
  for (const key of ["first", "second", "third"]) expect(await write(node, key)).toMatchObject({ status: 200 });
  await node.stop("SIGTERM");
  if (system === "balancer") fs.rmSync(path.join(node.directory, "data", "membership-kv"), { recursive: true });
  const [file, bytes] = Object.entries(filesOf(node.directory)).find(([, it]) => it.includes("second"))!;
  bytes[bytes.indexOf("second")] ^= 1;
  fs.writeFileSync(file, bytes);
  const before = filesOf(node.directory);
  const refused = runServe(node.words());
  expect(await refused.exited, refused.stderr()).toBe(69);
  expect(refused.stderr()).toMatch(/^seedbed: .*data.[\w-]+.journal-1 is damaged at byte.*--accept-data-loss.*\n$/);
  expect(filesOf(node.directory)).toEqual(before);
  await node.start(["--accept-data-loss"]);
  await expect
    .poll(async () => JSON.stringify(await node.get(list)).match(/first|second|third/g), SOON)
    .toEqual(["first", "third"]);
  expect(fs.readFileSync(`${file}.damaged`)).toEqual(bytes);
  await node.stop("SIGTERM");
  fs.rmSync(path.join(node.directory, "data"), { recursive: true });
  const wiped = runServe(node.words());
  expect(await wiped.exited, wiped.stderr()).toBe(69);
});
