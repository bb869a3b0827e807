/**
 * Loads a large store into three members of `seedbed serve etcd`, adds a fourth under load, and restarts one. A pause is
 * the time between two turns of a member's event loop: on the clock, and as processor time of that thread, which a busy
 * machine does not inflate. Needs Linux's /proc.
 */
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { GrpcClient } from "../../cli/targets/etcd/grpc-client.ts";
import { make } from "../../systems/etcd/messages.ts";
import { listOf, type Member, Servers } from "../etcd/servers.ts";
import { headline } from "./measure.ts";

const VALUE_BYTES = Number(process.env["SERVE_VALUE_BYTES"] ?? 2_000);
const PUTS = 50;
const STREAMS = 4;
/** Between two transactions while the new member catches up. */
const THINK_MS = Number(process.env["SERVE_THINK_MS"] ?? 50);
const WATCHER = `
  import { readFileSync } from "node:fs";
  const now = () => [performance.now(), Number(readFileSync("/proc/thread-self/schedstat", "utf8").split(" ")[0]) / 1e6];
  let last = now();
  setInterval(() => {
    const [wall, cpu] = now();
    if (wall - last[0] > 30) process.stderr.write("pause " + (wall - last[0]) + " " + (cpu - last[1]) + "\\n");
    last = [wall, cpu];
  }, 10).unref();`;

const read = ({ pid }: Member, file: string): string => fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
const peakMbOf = (member: Member): number => (Number(/VmHWM:\s*(\d+)/.exec(read(member, "status"))![1]) * 1_024) / 1e6;

/** Reports the longest pause in the logs, and empties them. */
function reportPause(name: string, members: readonly Member[], note: string): void {
  const pauses = members.flatMap(({ log }) => [...log.matchAll(/^pause (\S+) (\S+)$/gm)]);
  const longest = (place: number): string => Math.max(0, ...pauses.map((pause) => Number(pause[place]))).toFixed(0);
  headline(name, `${longest(1)} ms`, `${longest(2)} ms of processor time; ${note}`);
  for (const member of members) member.log = "";
}

/** Repeats the attempt until it is true, for as long as it takes. Resolves with the seconds. */
async function secondsUntil(attempt: () => Promise<boolean>, members: readonly Member[]): Promise<string> {
  const startMs = performance.now();
  while (!(await attempt().catch(() => false))) {
    const ended = members.find(({ pid }) => !fs.existsSync(`/proc/${pid}`));
    if (ended !== undefined) throw new Error(`${ended.name} has ended:\n${ended.log}`);
    await sleep(100);
  }
  return ((performance.now() - startMs) / 1_000).toFixed(1);
}

/** `command` starts a member, and begins with the path of Node. */
export async function benchLargeStore([node, ...rest]: readonly string[], megabytes: number): Promise<void> {
  const servers = new Servers([node!, `--import=data:text/javascript,${encodeURIComponent(WATCHER)}`, ...rest]);
  const { members } = servers;
  const clients: GrpcClient[] = [];
  const size = `${megabytes} MB`;
  try {
    for (const { url } of await servers.found(3)) clients.push(new GrpcClient(url));
    const statusOf = (place: number) => clients[place]!.call("maintenance/status");
    const leader = clients[Number((await statusOf(0)).leader) - 1]!;
    const value = randomBytes(VALUE_BYTES).toString("latin1");
    let keys = 0;
    const write = async (): Promise<void> => {
      const puts = Array.from({ length: PUTS }, () => make("PutRequest", { key: `/registry/things/${keys++}`, value }));
      const success = puts.map((request_put) => make("RequestOp", { request_put }));
      await secondsUntil(() => leader.call("kv/txn", { success }).then(Boolean), members);
    };
    for (const member of members) member.log = "";
    const load = async (): Promise<void> => {
      while (keys * VALUE_BYTES < megabytes * 1e6) await write();
    };
    await Promise.all(Array.from({ length: STREAMS }, load));
    reportPause(`${size}: longest pause while loading`, members, `${keys} keys`);

    const { raftTerm } = await statusOf(0);
    const added = await servers.add();
    await secondsUntil(() => leader.call("cluster/member/add", { peerURLs: [added.peerUrl] }).then(Boolean), []);
    added.start({ "initial-cluster": listOf(members), "initial-cluster-state": "existing" });
    clients.push(new GrpcClient(added.url));
    // The loading of its code does not count.
    await secondsUntil(() => statusOf(3).then(Boolean), members);
    added.log = "";
    let isWriting = true;
    const writing = (async () => {
      for (; isWriting; await sleep(THINK_MS)) await write();
    })();
    const isCurrent = (): Promise<boolean> => clients[3]!.call("kv/range", { key: "none" }).then(Boolean);
    const seconds = await secondsUntil(isCurrent, members).finally(() => {
      isWriting = false;
    });
    await writing;
    const elections = (await statusOf(0)).raftTerm - raftTerm;
    reportPause(
      `${size}: longest pause while a new member catches up`,
      members,
      `${seconds} s, ${elections} elections`,
    );

    const { revision } = (await leader.call("kv/compaction", { revision: (await statusOf(0)).header!.revision }))
      .header!;
    await secondsUntil(isCurrent, members);
    const hashes = await Promise.all([leader, clients[3]!].map((client) => client.call("maintenance/hashkv")));
    if (hashes[0]!.hash !== hashes[1]!.hash) throw new Error(`The new member differs at revision ${revision}.`);
    reportPause(`${size}: longest pause during a compaction and a hash`, members, "on two members");

    const peaks = members.map(peakMbOf);
    await added.kill();
    added.start();
    const restart = await secondsUntil(isCurrent, members);
    const cpu = (Number(read(added, "schedstat").split(" ")[0]) / 1e9).toFixed(1);
    headline(`${size}: restart after SIGKILL`, `${restart} s`, `${cpu} s of processor time`);
    const all = [...peaks, peakMbOf(added)].map(Math.round);
    headline(`${size}: peak resident memory of a member`, `${Math.max(...all)} MB`, `${all.join(", ")} MB`);
  } finally {
    for (const client of clients) client.close();
    await servers.remove();
  }
}
