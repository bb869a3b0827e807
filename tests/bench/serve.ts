/**
 * Three members of `seedbed serve etcd` next to three of etcd, in turns, with default flags and so with syncs. One client
 * keeps 64 calls in flight, spread over all members. Needs `etcd` and Linux's /proc.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { Histogram } from "../../runtime/histogram/index.ts";
import { GrpcClient } from "../../cli/targets/etcd/grpc-client.ts";
import { ETCD, type Member, Servers } from "../etcd/servers.ts";
import { builtMain } from "./built.ts";
import { headline } from "./measure.ts";
import { benchLargeStore } from "./serve-large.ts";

const STREAMS = 64;
const KEYS = 1_000;
const VALUE = "v".repeat(100);
/** In each round. One more round before these warms the servers up. */
const REQUESTS = Number(process.env["SERVE_REQUESTS"] ?? 8_000);
const ROUNDS = 3;
/** Of the large stores, in MB. */
const SIZES = (process.env["SERVE_MB"] ?? "100,1000").split(",").filter(Boolean).map(Number);
/** The unit of times in /proc. */
const TICK_US = 10_000;

const CALLS = {
  put: (client: GrpcClient, key: string) => client.call("kv/put", { key, value: VALUE }),
  "linearizable get": async (client: GrpcClient, key: string) => {
    if ((await client.call("kv/range", { key })).kvs[0]?.value !== VALUE) throw new Error(`${key} has a wrong value.`);
  },
};

type Side = { readonly members: readonly Member[]; readonly clients: readonly GrpcClient[] };
type Figures = { cpuUs: number; readonly latenciesUs: Histogram };

function sumOf({ members }: Side, file: string, read: (text: string) => number): number {
  return members.reduce((sum, { pid }) => sum + read(fs.readFileSync(`/proc/${pid}/${file}`, "utf8")), 0);
}

function cpuUsOf(side: Side): number {
  return sumOf(side, "stat", (text) => {
    const [user, system] = text
      .slice(text.lastIndexOf(")") + 2)
      .split(" ")
      .slice(11);
    return (Number(user) + Number(system)) * TICK_US;
  });
}

async function round(
  side: Side,
  call: (client: GrpcClient, key: string) => Promise<unknown>,
  figures: Figures,
): Promise<void> {
  const beforeUs = cpuUsOf(side);
  let sent = 0;
  const stream = async (_: unknown, place: number): Promise<void> => {
    while (sent < REQUESTS) {
      const startMs = performance.now();
      await call(side.clients[place % side.clients.length]!, `key/${sent++ % KEYS}`);
      figures.latenciesUs.record((performance.now() - startMs) * 1_000);
    }
  };
  await Promise.all(Array.from({ length: STREAMS }, stream));
  figures.cpuUs += cpuUsOf(side) - beforeUs;
}

function print(name: string, unit: string, [ours, theirs]: readonly number[]): void {
  const figures = `${ours!.toFixed(1)} ${unit}, etcd ${theirs!.toFixed(1)} ${unit}`;
  headline(name, `${(ours! / theirs!).toFixed(2)} times etcd's`, figures);
}

/** `command` starts a member of ours. */
export async function compareWithEtcd(command: readonly string[]): Promise<void> {
  const clusters = [new Servers(command), new Servers(ETCD)];
  const sides: Side[] = [];
  const fresh = (): Figures => ({ cpuUs: 0, latenciesUs: new Histogram() });
  try {
    for (const servers of clusters) {
      const members = await servers.found(3);
      sides.push({ members, clients: members.map(({ url }) => new GrpcClient(url)) });
    }
    for (const [name, call] of Object.entries(CALLS)) {
      for (const side of sides) await round(side, call, fresh());
      const all = sides.map(fresh);
      for (let i = 0; i < ROUNDS; i++)
        for (const [place, side] of sides.entries()) await round(side, call, all[place]!);
      print(
        `${name}: processor time`,
        "us",
        all.map(({ cpuUs, latenciesUs }) => cpuUs / latenciesUs.count),
      );
      for (const share of [50, 99])
        print(
          `${name}: p${share}`,
          "ms",
          all.map(({ latenciesUs }) => latenciesUs.quantile(share / 100)! / 1_000),
        );
    }
    const megabytes = (text: string): number => Number(/VmRSS:\s*(\d+)/.exec(text)![1]) / 1_024;
    print(
      "resident memory",
      "MiB",
      sides.map((side) => sumOf(side, "status", megabytes)),
    );
  } finally {
    for (const client of sides.flatMap(({ clients }) => clients)) client.close();
    for (const servers of clusters) await servers.remove();
  }
}

export async function benchServe(): Promise<void> {
  if (process.platform !== "linux" || spawnSync("etcd", ["--version"]).status !== 0) {
    process.stdout.write("  skipped: it needs Linux and etcd (Debian's etcd-server)\n");
    return;
  }
  const command = [process.execPath, builtMain(), "serve", "etcd"];
  await compareWithEtcd(command);
  for (const megabytes of SIZES) await benchLargeStore(command, megabytes);
}
