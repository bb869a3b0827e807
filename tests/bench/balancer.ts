/** `seedbed serve balancer` next to HAProxy in TCP mode with one thread. Needs `haproxy`, `wrk` and Linux's /proc. */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { stablePort } from "../ports.ts";
import { builtMain } from "./built.ts";
import { headline, inTurns } from "./measure.ts";

const BLOCK = Buffer.alloc(1 << 20);
const HEAD =
  "global\n nbthread 1\n maxconn 400\ndefaults\n timeout connect 2s\n timeout client 1m\n timeout server 1m\n";

type Case = {
  readonly name: string;
  readonly backends: readonly { readonly address: string; readonly weight: number }[];
  /** Sends a load to the port, and returns the units of work that it has done. */
  readonly work: (port: number) => Promise<number>;
};

async function requests(port: number, ...flags: string[]): Promise<number> {
  const words = ["-t1", "-c64", "-d2s", ...flags, `http://127.0.0.1:${port}/`];
  const { stdout } = await promisify(execFile)("wrk", words);
  if (/Socket errors|Non-2xx/.test(stdout)) throw new Error(`Some requests failed: ${stdout}`);
  return Number(/(\d+) requests in/.exec(stdout)![1]);
}

/** Receives a gigabyte, in streams of `megabytes` each. */
async function gigabyte(port: number, megabytes: number): Promise<number> {
  for (let total = 0; total < 1_000; total += megabytes) {
    const socket = net.connect({ host: "127.0.0.1", port, onread: { buffer: BLOCK, callback: () => true } });
    await once(socket.end(String(megabytes)), "close");
    if (socket.bytesRead !== megabytes * BLOCK.length) throw new Error(`Only ${socket.bytesRead} bytes arrived.`);
  }
  return 1_000;
}

function casesOf(webPorts: readonly number[], bulkPort: number): Case[] {
  const backends = (ports: readonly number[], weights = 1): Case["backends"] =>
    ports.map((port, i) => ({ address: `127.0.0.1:${port}`, weight: 1 + (i % weights) }));
  const connections = (count: number, weights: number): Case => ({
    name: `a connection, with ${count} backends of ${weights === 1 ? "equal" : "unequal"} weights`,
    backends: backends(webPorts.slice(0, count), weights),
    work: (port) => requests(port, "-H", "Connection: close"),
  });
  const stream = (count: number): Case => ({
    name: `a megabyte, in streams of ${count} MB`,
    backends: backends([bulkPort]),
    work: (port) => gigabyte(port, count),
  });
  return [
    { name: "a request on an open connection", backends: backends(webPorts.slice(0, 1)), work: requests },
    ...[1, 7].flatMap((weights) => [connections(20, weights), connections(200, weights)]),
    stream(10),
    stream(100),
  ];
}

async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) ports.push(await stablePort());
  return ports;
}

async function answering(port: number): Promise<void> {
  for (let tries = 0; tries < 600; tries++, await sleep(100))
    if (await fetch(`http://127.0.0.1:${port}/`).catch(() => false)) return;
  throw new Error(`Nothing answers on port ${port}.`);
}

export async function benchBalancer(): Promise<void> {
  if (process.platform !== "linux" || ["haproxy", "wrk"].some((name) => spawnSync(name, ["-v"]).error)) {
    process.stdout.write("  skipped: it needs Linux, haproxy and wrk\n");
    return;
  }
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  const children: ChildProcess[] = [];
  const start = (command: string, words: readonly string[]): number =>
    children[children.push(spawn(command, words, { stdio: "ignore" })) - 1]!.pid!;
  const haproxy = (name: string, lines: readonly string[]): number => {
    fs.writeFileSync(path.join(folder, name), `${HEAD}${lines.join("\n")}\n`);
    return start("haproxy", ["-db", "-f", path.join(folder, name)]);
  };
  const bulk = net.createServer({ allowHalfOpen: true }, (socket) =>
    socket.once("data", (count) => Readable.from(Array(Number(count)).fill(BLOCK)).pipe(socket)),
  );
  try {
    const [bulkPort, http, peer, ...webPorts] = await freePorts(203);
    bulk.listen(bulkPort!, "127.0.0.1");
    const binds = webPorts.map((port) => `bind 127.0.0.1:${port}`);
    haproxy("web", ["listen web", "mode http", ...binds, "http-request return status 200"]);
    const cases = casesOf(webPorts, bulkPort!);
    const [ourPorts, theirPorts] = [await freePorts(cases.length), await freePorts(cases.length)];
    const flags = cases.flatMap(({ backends }, i) => [
      `--service=s${i}=${ourPorts[i]}`,
      ...backends.map(({ address, weight }) => `--backend=s${i}=${address},weight=${weight}`),
    ]);
    const lines = cases.flatMap(({ backends }, i) => [
      `listen s${i}\n mode tcp\n bind 127.0.0.1:${theirPorts[i]}`,
      ...backends.map(({ address, weight }, n) => `server b${n} ${address} weight ${weight}`),
    ]);
    const own = [`--data-dir=${folder}/data`, `--listen-http=${http}`, `--listen-peer=${peer}`];
    const sides = [
      { pid: start(process.execPath, [builtMain(), "serve", "balancer", ...own, ...flags]), ports: ourPorts },
      { pid: haproxy("proxy", lines), ports: theirPorts },
    ];
    for (const { ports } of sides) await answering(ports[0]!);
    for (const [i, { name, work }] of cases.entries()) {
      const [ours, theirs] = await inTurns(sides, ({ ports }) => work(ports[i]!));
      headline(name, (ours! / theirs!).toFixed(1), `${ours!.toFixed(0)} µs; HAProxy ${theirs!.toFixed(0)} µs`);
    }
  } finally {
    bulk.close();
    await Promise.all(children.filter((child) => child.kill("SIGKILL")).map((child) => once(child, "exit")));
    fs.rmSync(folder, { recursive: true, force: true });
  }
}
