/**
 * `seedbed serve gateway` next to a bare `node:http` proxy, in turns, each in a process of its own. This process is the
 * client, with 32 requests in flight, and the function.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as http from "node:http";
import * as path from "node:path";
import { Servers, until } from "../etcd/servers.ts";
import { builtMain } from "./built.ts";
import { headline, median, row } from "./measure.ts";
import { stablePort } from "../ports.ts";

const STREAMS = 32;
const ROUNDS = 5;
/** Of each kind in each round: 200,000 in all. One more round before these warms both sides up. */
const EVENTS = Number(process.env["GATEWAY_EVENTS"] ?? 10_000);
const DATA = { text: "x".repeat(200) };
const ATTRIBUTES = { specversion: "1.0", source: "/bench", type: "t", time: "2026-01-01T00:00:00Z" };
const HEADERS = Object.fromEntries(Object.entries(ATTRIBUTES).map(([name, value]) => [`ce-${name}`, value]));

const MODES = {
  binary: (id: string) => ({ headers: { ...HEADERS, "ce-id": id, "content-type": "application/json" }, body: DATA }),
  structured: (id: string) => ({
    headers: { "content-type": "application/cloudevents+json" },
    body: { ...ATTRIBUTES, id, data: DATA },
  }),
};
const KINDS = ["sync", "async"].flatMap((type) => Object.entries(MODES).map(([mode, make]) => ({ type, mode, make })));

type Side = { readonly child: ChildProcess; readonly port: number };
type Reading = Record<"cpuUs" | "liveBytes" | "residentBytes", number>;

function start(port: number, words: readonly (string | number)[]): Side {
  const probe = ["--expose-gc", "--import", new URL("gateway/probe.mjs", import.meta.url).href];
  const child = spawn(process.execPath, [...probe, ...words.map(String)], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  return { child, port };
}

async function read({ child }: Side, question: "time" | "memory"): Promise<Reading> {
  child.send(question);
  return (await once(child, "message"))[0];
}

/** Microseconds for each event. `calls` counts those that the function has received. */
async function round(side: Side, { type, make }: (typeof KINDS)[number], calls: () => number): Promise<number> {
  const agent = new http.Agent({ keepAlive: true });
  const [before, expected] = [await read(side, "time"), calls() + EVENTS];
  let sent = 0;
  const stream = async (): Promise<void> => {
    while (sent < EVENTS) {
      const { headers, body } = make(`${expected}-${sent++}`);
      const options = { host: "127.0.0.1", port: side.port, method: "POST", path: `/bench/${type}/7`, headers, agent };
      const [response] = await once(http.request(options).end(JSON.stringify(body)), "response");
      if (response.statusCode >= 300) throw new Error(`An event got status ${response.statusCode}.`);
      await once(response.resume(), "end");
    }
  };
  await Promise.all(Array.from({ length: STREAMS }, stream));
  await until("every event has arrived once", () => calls() === expected);
  const { cpuUs } = await read(side, "time");
  agent.destroy();
  return (cpuUs - before.cpuUs) / EVENTS;
}

async function configure(port: number, url: string): Promise<void> {
  await until("the gateway is ready", async () => (await fetch(`http://127.0.0.1:${port}/health`)).ok);
  const create = async (kind: string, record: object): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${port}/v1/${kind}`, {
      method: "POST",
      body: JSON.stringify(record),
    });
    if (!response.ok) throw new Error(await response.text());
  };
  await create("spaces", { name: "bench" });
  await create("spaces/bench/eventtypes", { name: "t" });
  await create("spaces/bench/functions", { functionId: "f", url });
  for (const type of ["sync", "async"])
    await create("spaces/bench/subscriptions", { type, eventType: "t", functionId: "f", path: `/${type}/:id` });
}

async function compare(gateway: Side, proxy: Side, calls: () => number): Promise<void> {
  const pairs = KINDS.map((): [number, number][] => []);
  const memory: Reading[] = [];
  for (let i = 0; i <= ROUNDS; i++) {
    for (const [place, kind] of KINDS.entries()) {
      const pair: [number, number] = [await round(gateway, kind, calls), await round(proxy, kind, calls)];
      if (i > 0) pairs[place]!.push(pair);
    }
    memory.push(await read(gateway, "memory"));
    // Both sides begin a round after a full collection.
    await read(proxy, "memory");
  }
  for (const [place, { type, mode }] of KINDS.entries()) {
    const ratios = pairs[place]!.map(([ours, theirs]) => ours / theirs);
    const [ours, theirs] = [0, 1].map((side) => median(pairs[place]!.map((pair) => pair[side]!)).toFixed(0));
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    headline(
      `${type}, ${mode}: processor time`,
      `${median(ratios).toFixed(2)} times`,
      `${ours} us, proxy ${theirs} us; rounds ${range}`,
    );
  }
  const series = (field: keyof Reading): string =>
    memory.map((reading) => (reading[field] / 2 ** 20).toFixed(1)).join(", ");
  row(`live memory, every ${KINDS.length * EVENTS} events`, "MiB", series("liveBytes"));
  row("resident memory", "MiB", series("residentBytes"));
}

export async function benchGateway(): Promise<void> {
  const main = builtMain();
  const etcd = new Servers([process.execPath, main, "serve", "etcd"]);
  const sides: Side[] = [];
  let calls = 0;
  const target = http.createServer({ keepAliveTimeout: 0 }, (request, response) => {
    calls++;
    request.resume().on("end", () => response.end("ok"));
  });
  try {
    const [member] = await etcd.found(1);
    const [events, config, proxy, port] = [
      await stablePort(),
      await stablePort(),
      await stablePort(),
      await stablePort(),
    ];
    await once(target.listen(port, "127.0.0.1"), "listening");
    const flags = [
      "--etcd",
      member!.url,
      "--listen-events",
      events,
      "--listen-config",
      config,
      "--backlog",
      EVENTS + STREAMS,
    ];
    sides.push(start(events, [main, "serve", "gateway", ...flags]));
    sides.push(start(proxy, [path.join(import.meta.dirname, "gateway/proxy.mjs"), proxy, port]));
    await configure(config, `http://127.0.0.1:${port}/`);
    await compare(sides[0]!, sides[1]!, () => calls);
  } finally {
    for (const { child } of sides) child.kill("SIGKILL");
    target.close();
    await etcd.remove();
  }
}
