/**
 * The processor time of a put to three servers of `seedbed/kv`, next to three of etcd, for small and for large values.
 * The method is that of writes.ts. `--against` adds another checkout or package, which must be built.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { openHost } from "../../../runtime/real/index.ts";
import { createKvClient, type KvClient } from "../../../systems/kv/index.ts";
import { ETCD, Servers, until } from "../../etcd/servers.ts";
import { stablePort } from "../../ports.ts";
import { FOUNDERS } from "./group.ts";
import { canCompare, compare, keyOf, type Side, SMALL_WRITES, sideOfEtcd, takeTurns, type Writes } from "./writes.ts";

const CASES: readonly (Writes & { readonly name: string })[] = [
  { name: "100 B", ...SMALL_WRITES },
  { name: "10 kB", value: "v".repeat(10_000), count: 2_000, keys: 50 },
  { name: "100 kB", value: "v".repeat(100_000), count: 400, keys: 50 },
];
const SERVER = `const [dist, store, host] = JSON.parse(process.argv[1]);
  const { runProgram } = await import(dist + "/runtime/real/index.js");
  const { kvServer } = await import(dist + "/systems/kv/index.js");
  await runProgram(kvServer(store), host);`;

/** Starts a store of the package `built`. Adds the functions that remove it again to `cleanups`. */
export async function sideOfStore(built: string, cleanups: (() => unknown)[]): Promise<Side> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-kv-"));
  cleanups.unshift(() => fs.rmSync(folder, { recursive: true, force: true }));
  const port = await stablePort(2 * FOUNDERS.length);
  // Like the client of etcd, these never repeat a request that is only slow.
  const timeouts = { timeoutUs: 60_000_000, attemptTimeoutUs: 60_000_000 };
  const store = { members: FOUNDERS, raftPort: port, clientPort: port + 1, ...timeouts };
  const peers = Object.fromEntries(FOUNDERS.map((name, i) => [name, { address: "127.0.0.1", portOffset: 2 * i }]));
  const hostOf = (name: string) => ({ name, directory: path.join(folder, name), peers, isClusterFirst: true });
  const servers = FOUNDERS.map((name): ChildProcess => {
    const config = JSON.stringify([pathToFileURL(path.join(built, "dist")), store, hostOf(name)]);
    const server = spawn(process.execPath, ["--input-type=module", "-e", SERVER, config], { stdio: "ignore" });
    cleanups.unshift(() => server.kill("SIGKILL") && once(server, "exit"));
    return server;
  });
  const opened = await openHost(hostOf("c1"));
  cleanups.unshift(() => opened.close());
  const clients: KvClient[] = [];
  const put = async (key: string, value: string, client: number): Promise<void> => {
    clients[client] ??= createKvClient(opened.host, store);
    const outcome = await clients[client].invoke({ f: "put", key, value });
    if (outcome.type !== "ok") throw new Error(`A put failed: ${outcome.error}`);
  };
  await until("the store serves", () => put(keyOf(0), "", 0).then(() => true));
  return { pids: servers.map(({ pid }) => pid!), connect: async () => ({ put, close: () => {} }) };
}

/** `built` is the folder of a built package. */
export async function benchKvPuts(built: string, against: string | undefined): Promise<void> {
  if (!canCompare(against)) return;
  const etcd = new Servers(ETCD);
  const cleanups: (() => unknown)[] = [() => etcd.remove()];
  try {
    const sides = [await sideOfEtcd(etcd), await sideOfStore(built, cleanups)];
    if (against !== undefined) sides.push(await sideOfStore(path.resolve(against), cleanups));
    for (const { name, ...writes } of CASES) compare(`a put of ${name}`, await takeTurns(sides, writes));
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}
