/**
 * Writes the samples of the servers and engines with a release, and what that release reads from them:
 * `node runtime/boot.mjs tests/compatibility/write-samples.ts PACKAGE FOLDER`, where PACKAGE has the release's `dist`.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { until } from "../etcd/servers.ts";
import { BLINK_OPTIONS, LSM_OPTIONS, readBlink, readLsm, writeBlink, writeLsm } from "./engine-samples.ts";
import { ETCD_URL, SERVER_SAMPLES, serve } from "./server-samples.ts";

const [release, folder] = process.argv.slice(2).map((each) => path.resolve(each));
const load = (file: string) => import(path.join(release, "dist", file));
const main = path.join(release, "dist/cli/main.js");
const expected: Record<string, unknown> = {};
fs.mkdirSync(folder, { recursive: true });
process.chdir(folder);

for (const [name, { words, write, read }] of Object.entries(SERVER_SAMPLES)) {
  const server = await serve(main, folder, [...words, `--data-dir=${name}`]);
  try {
    await write();
    expected[name] = await read();
    if (name === "etcd") execFileSync("etcdctl", ["--endpoints", ETCD_URL, "snapshot", "save", "etcd.snapshot"]);
  } finally {
    // The supervisor's members would survive a SIGKILL.
    await server.stop(name === "supervisor" ? "SIGTERM" : "SIGKILL");
  }
}
execFileSync(process.execPath, [main, "backup", "etcd", "--out", "etcd.backup"]);

const lsm = await (await load("systems/lsm/node/index.js")).open("lsm-closed", LSM_OPTIONS);
await writeLsm(lsm);
await until("the tree is quiet", () => !lsm.statistics().isBusy);
fs.cpSync("lsm-closed", "lsm-killed", { recursive: true });
expected.lsm = await readLsm(lsm);
await lsm.checkpoint("lsm-checkpoint");
await lsm.close();

const blink = await (await load("systems/blink/node/index.js")).open("blink-closed", BLINK_OPTIONS);
await writeBlink(blink);
fs.cpSync("blink-closed", "blink-killed", { recursive: true });
expected.blink = await readBlink(blink);
await blink.close();

const { openHost } = await load("runtime/real/index.js");
const opened = await openHost({ directory: "replica", name: "n1", address: "127.0.0.1" });
const replica = await (await load("systems/raft/index.js")).startReplica(opened.host, {
  members: ["n1"],
  port: 9_429,
  initial: () => [],
  apply: (state: number[], item: number) => state.push(item),
  raft: { snapshotThresholdEntries: 8, snapshotKeepEntries: 2 },
});
for (let i = 0; i < 12; i++) await until("a command is applied", () => replica.submit(i * i));
expected.replica = await replica.read((state: number[]) => [...state]);
await opened.close();

const position = [{ domain: 0, server: 2, sequence: 41 }];
const servers = ["db1:3306", "db2:3306", "db3:3306"];
const pool = { name: "all", range: { min: 0, max: null }, state: "serving", parent: null, primary: servers[0] };
const replicas = [
  { server: servers[1], role: "standby", state: "attached", needsCopy: false },
  { server: servers[2], role: "active", state: "unknown", needsCopy: true },
];
const operation = {
  epoch: 5,
  request: { kind: "promote", pool: "all", to: servers[1] },
  pools: ["all"],
  groups: [{ pool: "all", servers }],
  step: 2,
  choice: { server: servers[1], position, isClosed: true, behind: [servers[2]], doubts: [] },
};
expected.topology = {
  isSemiSync: true,
  epoch: 5,
  pools: [{ ...pool, replicas, loss: { server: servers[2], after: position, reasons: ["no standby replied"] } }],
  spares: ["db4:3306"],
  retired: ["db0:3306"],
  operations: [operation],
};
const { encodeTopology } = await load("systems/mysql/format.js");
await (await load("systems/mysql/node/index.js"))
  .fileStore("mysql-topology")
  .swap(0, encodeTopology(expected.topology));

// Locks name this machine's boot, and the logs of members its paths.
for (const name of fs.readdirSync(".", { recursive: true, encoding: "utf8" }))
  if (/(^|\/)lock\.\d|members\/[^/]*\.log$/.test(name)) fs.rmSync(name);
fs.writeFileSync("expected.json", `${JSON.stringify(expected, null, 1)}\n`);
