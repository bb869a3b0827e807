/** `seedbed/kv` as real processes, which find each other with `resolve`. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHost } from "../../runtime/real/index.ts";
import { createKvAdmin, createKvClient } from "../../systems/kv/index.ts";
import { startReplica } from "../../systems/raft/index.ts";
import { COUNTER } from "../../systems/raft/replica/hosts.fixture.ts";
import { temporaryFolder } from "../cli/seedbed.ts";
import { stablePort } from "../ports.ts";

const LOADER = path.join(import.meta.dirname, "../../runtime/loader/strip.mjs");
const SERVER = path.join(import.meta.dirname, "kv-server.fixture.ts");
const members = ["n1", "n2", "n3"];
const PATIENT = { timeout: 120_000, interval: 200 };

test("kills, lost volumes and a restore lose no acknowledged write", async () => {
  const folder = temporaryFolder();
  const port = await stablePort(6);
  const store = { members, raftPort: port, clientPort: port + 1, timeoutUs: 60_000_000 };
  const places = Object.fromEntries(members.map((name, i) => [name, { address: "127.0.0.1", portOffset: 2 * i }]));
  const servers = new Map<string, ChildProcess>();
  const start = (name: string, options = {}): ChildProcess => {
    const argument = JSON.stringify({ store, places, name, directory: path.join(folder, name), ...options });
    servers.set(name, spawn(process.execPath, ["--import", LOADER, SERVER, argument], { stdio: "ignore" }));
    return servers.get(name);
  };
  const kill = async (name: string, losesVolume = false): Promise<void> => {
    const server = servers.get(name);
    if (server.kill("SIGKILL")) await once(server, "exit");
    if (losesVolume) fs.rmSync(path.join(folder, name), { recursive: true });
  };
  const { host, close } = await openHost({
    name: "c1",
    directory: path.join(folder, "c1"),
    peers: places,
    isClusterFirst: true,
  });
  onTestFinished(async () => {
    await Promise.all([close(), ...members.map((name) => kill(name))]);
    fs.rmSync(folder, { recursive: true });
  });
  const client = createKvClient(host, store);
  const admin = createKvAdmin(host, store);
  const keys: string[] = [];
  const write = async (): Promise<void> => {
    const batch = Array.from({ length: 40 }, (_, i) => `k${keys.length + i}`);
    keys.push(...batch);
    const outcomes = await Promise.all(batch.map((key) => client.invoke({ f: "cas", key, value: [null, key] })));
    expect(outcomes).toEqual(batch.map(() => ({ type: "ok", value: null, result: true })));
  };
  const expectEveryWrite = async (): Promise<void> => {
    const outcomes = await Promise.all(keys.map((key) => client.invoke({ f: "get", key })));
    expect(outcomes).toEqual(keys.map((value) => ({ type: "ok", value })));
  };
  const reaches = (name: string, role: RegExp) =>
    vi.waitFor(async () => expect((await admin.status(name))?.role).toMatch(role), PATIENT);

  for (const name of members) start(name, { isClusterFirst: true });
  for (const name of members) await reaches(name, /leader|follower/);
  await write();
  await Promise.all([write(), ...members.map((name) => kill(name).then(() => start(name)))]);

  await kill("n2", true);
  expect((await once(start("n2"), "exit"))[0]).not.toBe(0);
  start("n2", { incarnation: 10 });
  await reaches("n2", /waiting/);
  await Promise.all([write(), admin.replaceMember("n2")]);
  await kill("n1");
  await expectEveryWrite();

  const backup = path.join(folder, "backup");
  fs.writeFileSync(backup, (await admin.backup("n2")).bytes);
  for (const name of ["n2", "n3"]) await kill(name, true);
  for (const name of ["n2", "n3"]) start(name, { isClusterFirst: true, backup });
  await write();
  start("n1");
  await reaches("n1", /refused/);
  await expectEveryWrite();
});

test("a host that only assumes a first start founds no group of several members", async () => {
  const directory = temporaryFolder();
  const { host, close } = await openHost({ name: "n1", directory });
  onTestFinished(() => close().then(() => fs.rmSync(directory, { recursive: true })));
  const replica = await startReplica(host, { ...COUNTER, port: await stablePort(), members });
  expect(replica.status()).toMatchObject({ role: "refused", problem: expect.stringContaining("isClusterFirst") });
});
