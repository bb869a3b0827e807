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
import { ByteWriter } from "../../../systems/kit/bytes.ts";
import { builtPackage } from "../built.ts";
import { headline, median } from "../measure.ts";
import { Group, post, sessionTo } from "./group.ts";

const CLIENTS = 64;
/** The count is the default threshold of snapshots, so each round includes one on each member. */
export const SMALL_WRITES: Writes = { value: "v".repeat(100), count: 10_000, keys: 1_000 };
/** Maximum number of measured rounds. One more round before these warms the servers up. */
const ROUNDS_MAX = 7;
/** No further round starts after this time. */
const ROUNDS_MS_MAX = 45_000;

/** One round: `count` writes of `value`, which go to `keys` keys in turn, from the key with the number `firstKey`. */
export type Writes = {
  readonly value: string;
  readonly count: number;
  readonly keys: number;
  readonly firstKey?: number;
};
type Writer = { put(key: string, value: string, client: number): Promise<void>; close(): void };
export type Side = { readonly pids: readonly number[]; connect(): Promise<Writer> };
type Round = { readonly cpuUs: number; readonly perSecond: number; readonly p99Ms: number };

/** Returns the processor time of all threads of the processes. It is more exact than the ticks in /proc/PID/stat. */
function cpuUsOf({ pids }: Side): number {
  const files = pids.flatMap((pid) => fs.readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  return files.reduce((sum, file) => sum + Number.parseInt(fs.readFileSync(`${file}/schedstat`, "utf8"), 10) / 1e3, 0);
}

export function keyOf(number: number): string {
  return String(number).padStart(8, "k");
}

/** Returns etcd's PutRequest in a gRPC frame. */
function putOf(key: string, value: string): Uint8Array {
  const request = new ByteWriter();
  request.byte(0x0a);
  request.text(key);
  request.byte(0x12);
  request.text(value);
  const frame = Buffer.concat([Buffer.alloc(5), request.finish()]);
  frame.writeUInt32BE(request.length, 1);
  return frame;
}

function writerTo(port: number): Writer {
  const session = sessionTo(port);
  const put = async (key: string, value: string): Promise<void> => {
    const { isOk, text } = await post(session, "/etcdserverpb.KV/Put", putOf(key, value));
    if (!isOk) throw new Error(`A write failed: ${text}`);
  };
  return { put, close: () => session.destroy() };
}

export async function measure(side: Side, { value, count, keys, firstKey = 0 }: Writes): Promise<Round> {
  const writer = await side.connect();
  const latenciesMs: number[] = [];
  const beforeUs = cpuUsOf(side);
  const startMs = performance.now();
  let sent = 0;
  const client = async (_: unknown, number: number): Promise<void> => {
    while (sent < count) {
      const sentMs = performance.now();
      await writer.put(keyOf(firstKey + (sent++ % keys)), value, number);
      latenciesMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client)).finally(() => writer.close());
  return {
    cpuUs: (cpuUsOf(side) - beforeUs) / count,
    perSecond: (1_000 * count) / (performance.now() - startMs),
    p99Ms: latenciesMs.sort((a, b) => a - b)[Math.floor(0.99 * count)]!,
  };
}

async function sideOfGroup(group: Group): Promise<Side> {
  await group.found();
  return { pids: group.pids, connect: async () => writerTo(group.portOf(await group.leader())) };
}

export async function sideOfEtcd(servers: Servers): Promise<Side> {
  const members = await servers.found(3);
  const findLeader = async (): Promise<number | undefined> => {
    for (const { url, port } of members)
      if (/^etcd_server_is_leader 1/m.test(await (await fetch(`${url}/metrics`)).text())) return port;
    return undefined;
  };
  return {
    pids: members.map(({ pid }) => pid),
    connect: async () => writerTo(await until("etcd has a leader", findLeader)),
  };
}

function describe(rounds: readonly Round[]): string {
  const figure = (name: keyof Round): string => median(rounds.map((round) => round[name])).toFixed(0);
  return `${figure("cpuUs")} us, ${figure("perSecond")} writes a second, p99 ${figure("p99Ms")} ms`;
}

/** Returns the measured rounds of each side. */
export async function takeTurns(sides: readonly Side[], writes: Writes): Promise<Round[][]> {
  for (const side of sides) await measure(side, writes);
  const rounds = sides.map((): Round[] => []);
  const endMs = performance.now() + ROUNDS_MS_MAX;
  for (let i = 0; i < ROUNDS_MAX && performance.now() < endMs; i++)
    for (const [place, side] of sides.entries()) rounds[place]!.push(await measure(side, writes));
  return rounds;
}

/** Reports the rounds of this build relative to those of etcd, and to those of another build if there is one. */
export function compare(what: string, [etcd, ours = [], other]: readonly (readonly Round[])[]): void {
  for (const [name, theirs] of Object.entries({ etcd, "the other build": other })) {
    if (theirs === undefined) continue;
    const ratios = ours.map(({ cpuUs }, i) => cpuUs / theirs[i]!.cpuUs);
    const range = `${ratios.length} rounds from ${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    const details = `${describe(ours)}; ${name} ${describe(theirs)}; ${range}`;
    headline(`processor time of ${what}, relative to ${name}`, median(ratios).toFixed(2), details);
  }
}

/** Returns false, with a notice, if this machine cannot run etcd and measure it. Throws if `against` is not built. */
export function canCompare(against: string | undefined): boolean {
  if (against !== undefined && !fs.existsSync(path.join(against, "dist")))
    throw new UsageError(`${against} has no dist/. Run npm run build there.`);
  if (process.platform === "linux" && spawnSync("etcd", ["--version"]).status === 0) return true;
  process.stdout.write("  skipped: it needs Linux and etcd (Debian's etcd-server)\n");
  return false;
}

export async function benchRaftWrites(against: string | undefined): Promise<void> {
  if (!canCompare(against)) return;
  const etcd = new Servers(ETCD);
  const packages = [builtPackage(), ...(against === undefined ? [] : [path.resolve(against)])];
  const groups = packages.map((built) => new Group(built, false));
  try {
    const sides = [await sideOfEtcd(etcd)];
    for (const group of groups) sides.push(await sideOfGroup(group));
    compare("a write", await takeTurns(sides, SMALL_WRITES));
  } finally {
    for (const each of [etcd, ...groups]) await each.remove();
  }
}
