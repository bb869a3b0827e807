/**
 * The only member of a KV store or of a group of `seedbed/raft`, for snapshots.ts. With `backup`, it founds its folder
 * from that file and ends. Otherwise it restarts, takes a snapshot under steady writes, and prints its figures as JSON.
 */
import * as fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const { built, directory, port, isStore, backup } = JSON.parse(process.argv[2]);
const load = (file) => import(pathToFileURL(`${built}/dist/${file}/index.js`));
const { openHost } = await load("runtime/real");
const { startReplica } = await load("systems/raft");
const { createKvClient, kvServer } = await load("systems/kv");

/** The processor time of the main thread. Unlike the clock, it does not count the work of other processes. */
const threadMs = () => Number.parseInt(fs.readFileSync("/proc/thread-self/schedstat", "utf8"), 10) / 1e6;
const common = {
  members: ["n1"],
  raft: { snapshotThresholdEntries: 100, hasInstantElection: true },
  timeoutUs: 100_000_000,
  ...(backup && { restore: fs.readFileSync(backup) }),
};

/** Starts the member, and returns a function that makes one write. */
async function start(host) {
  if (!isStore) {
    const apply = (state) => void (state.writes = (state.writes ?? 0) + 1);
    const replica = await startReplica(host, { ...common, port, initial: () => ({}), apply });
    return () => replica.submit(null);
  }
  const store = { ...common, raftPort: port, clientPort: port + 1 };
  await kvServer(store)(host);
  const client = createKvClient(host, store);
  return async () => {
    const outcome = await client.invoke({ f: "put", key: "writes", value: "x" });
    if (outcome.type !== "ok") throw new Error(`A put failed: ${outcome.error}`);
  };
}

const bootMs = threadMs();
const { host } = await openHost({ name: "n1", directory, isClusterFirst: backup !== undefined });
const write = await start(host);
await write();
const restartMs = threadMs() - bootMs;
if (backup !== undefined) process.exit();

let pauseMs = 0;
let tickMs = threadMs();
setInterval(() => {
  const nowMs = threadMs();
  pauseMs = Math.max(pauseMs, nowMs - tickMs);
  tickMs = nowMs;
}, 1);
const folder = `${directory}/data/${isStore ? "kv" : "raft"}`;
const snapshots = () => fs.readdirSync(folder).filter((name) => /^snapshot-\d+$/.test(name));
const [first] = snapshots();
for (; snapshots().includes(first); await sleep(5)) await write();
await sleep(20);
process.stdout.write(JSON.stringify({ pauseMs, restartMs }), () => process.exit());
