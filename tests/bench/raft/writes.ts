/**
 * The processor time of a write to three members of `seedbed/raft`, next to three of etcd, with default options and so
 * with syncs. `--against` adds another checkout or package, which must be built. One HTTP/2 client keeps 64 writes of
 * 100 bytes in flight at the leader, and the systems take turns. Needs `etcd` and Linux's /proc.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../../runtime/command/errors.ts";
import { ETCD, Servers, until } from "../../etcd/servers.ts";
import { builtPackage } from "../built.ts";
import { headline, median } from "../measure.ts";
import { Group, post, sessionTo } from "./group.ts";

const CLIENTS = 64;
const KEYS = 1_000;
/** Number of writes in a round. It is the default threshold of snapshots, so each round includes one on each member. */
const WRITES = 10_000;
/** Maximum number of measured rounds. One more round before these warms the servers up. */
const ROUNDS_MAX = 7;
/** No further round starts after this time. */
const ROUNDS_MS_MAX = 45_000;

type Side = { readonly pids: readonly number[]; leaderPort(): Promise<number> };
type Round = { readonly cpuUs: number; readonly perSecond: number; readonly p99Ms: number };

/** Returns the processor time of all threads of the processes. It is more exact than the ticks in /proc/PID/stat. */
function cpuUsOf({ pids }: Side): number {
  const files = pids.flatMap((pid) => fs.readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  return files.reduce((sum, file) => sum + Number.parseInt(fs.readFileSync(`${file}/schedstat`, "utf8"), 10) / 1e3, 0);
}

/** Returns etcd's PutRequest in a gRPC frame. */
function putOf(number: number): Buffer {
  const key = String(number % KEYS).padStart(8, "k");
  return Buffer.from(`\0\0\0\0\x70\x0a\x08${key}\x12\x64${"v".repeat(100)}`, "latin1");
}

async function measure(side: Side): Promise<Round> {
  const session = sessionTo(await side.leaderPort());
  const latenciesMs: number[] = [];
  const beforeUs = cpuUsOf(side);
  const startMs = performance.now();
  let sent = 0;
  const client = async (): Promise<void> => {
    while (sent < WRITES) {
      const sentMs = performance.now();
      const { isOk, text } = await post(session, "/etcdserverpb.KV/Put", putOf(sent++));
      if (!isOk) throw new Error(`A write failed: ${text}`);
      latenciesMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client)).finally(() => session.destroy());
  return {
    cpuUs: (cpuUsOf(side) - beforeUs) / WRITES,
    perSecond: (1_000 * WRITES) / (performance.now() - startMs),
    p99Ms: latenciesMs.sort((a, b) => a - b)[Math.floor(0.99 * WRITES)]!,
  };
}

async function sideOfGroup(group: Group): Promise<Side> {
  await group.found();
  return { pids: group.pids, leaderPort: async () => group.portOf(await group.leader()) };
}

async function sideOfEtcd(servers: Servers): Promise<Side> {
  const members = await servers.found(3);
  const findLeader = async (): Promise<number | undefined> => {
    for (const { url, port } of members)
      if (/^etcd_server_is_leader 1/m.test(await (await fetch(`${url}/metrics`)).text())) return port;
    return undefined;
  };
  return { pids: members.map(({ pid }) => pid), leaderPort: () => until("etcd has a leader", findLeader) };
}

function describe(rounds: readonly Round[]): string {
  const figure = (name: keyof Round): string => median(rounds.map((round) => round[name])).toFixed(0);
  return `${figure("cpuUs")} us, ${figure("perSecond")} writes a second, p99 ${figure("p99Ms")} ms`;
}

function compare(name: string, ours: readonly Round[], theirs: readonly Round[]): void {
  const ratios = ours.map(({ cpuUs }, i) => cpuUs / theirs[i]!.cpuUs);
  const range = `${ratios.length} rounds from ${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
  const details = `${describe(ours)}; ${name} ${describe(theirs)}; ${range}`;
  headline(`processor time of a write, relative to ${name}`, median(ratios).toFixed(2), details);
}

export async function benchRaftWrites(against: string | undefined): Promise<void> {
  if (against !== undefined && !fs.existsSync(path.join(against, "dist")))
    throw new UsageError(`${against} has no dist/. Run npm run build there.`);
  if (process.platform !== "linux" || spawnSync("etcd", ["--version"]).status !== 0) {
    process.stdout.write("  skipped: it needs Linux and etcd (Debian's etcd-server)\n");
    return;
  }
  const etcd = new Servers(ETCD);
  const packages = [builtPackage(), ...(against === undefined ? [] : [path.resolve(against)])];
  const groups = packages.map((built) => new Group(built, false));
  try {
    const sides = [await sideOfEtcd(etcd)];
    for (const group of groups) sides.push(await sideOfGroup(group));
    for (const side of sides) await measure(side);
    const rounds = sides.map((): Round[] => []);
    const endMs = performance.now() + ROUNDS_MS_MAX;
    for (let i = 0; i < ROUNDS_MAX && performance.now() < endMs; i++)
      for (const [place, side] of sides.entries()) rounds[place]!.push(await measure(side));
    compare("etcd", rounds[1]!, rounds[0]!);
    if (against !== undefined) compare("the other build", rounds[1]!, rounds[2]!);
  } finally {
    for (const each of [etcd, ...groups]) await each.remove();
  }
}
