/** Boots a service in a world without faults, and finds out what it listens to, what it answers and what it misses. */
import * as fs from "node:fs";
import { withNodeEngine } from "../../engine.ts";
import { UsageError } from "../../errors.ts";
import { Control } from "../../../sim/control.ts";
import type { Host, Net, NetError, Program } from "../../../sim/host.ts";
import { bundleOf } from "../bundle/bundle.ts";
import { guest } from "../guest.ts";
import { bootGuest } from "../realm.ts";
import { candidatesOf } from "./candidates.ts";
import type { Looked, LookRequest, Retention, Spoken } from "./looked.ts";
import { measureRetention } from "./memory.ts";

/** A service that connects to others first listens within this, microseconds of virtual time. */
const START_US = 5_000_000;
/** Every question has its own time-out, far within this. */
const ASKING_US = 3_600_000_000;
const EVENTS_MAX = 2_000_000;
const SUPERVISOR_US = 100_000;
const PRINTED_MAX = 8;

export function look({ entry, env, replicas, client }: LookRequest): Promise<Looked> {
  const service = guest(entry, { env });
  const sources = bundleOf(entry).files.filter((file) => !file.includes("node_modules"));
  const candidates = candidatesOf(sources.map((file) => fs.readFileSync(file, "utf8")));
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "look", engine, eventsMax: EVENTS_MAX, supervisorDelayUs: SUPERVISOR_US });
    const seen: Seen = { ports: new Set(), missing: new Set() };
    const nodes = Array.from({ length: replicas }, (_, i) => `n${i + 1}`);
    for (const name of nodes) control.addHost({ name, program: watched(service, name === "n1" ? seen : null) });
    for (const name of nodes) control.boot(name, true);
    await control.run(START_US);
    const ports = [...seen.ports].sort((x, y) => x - y);
    const trouble = troubleOf(control);
    const printed = control.world.prints.filter(({ host }) => host === "n1").map(({ text }) => text);
    const operations = client === null ? null : await operationsOf(control, client);
    const spoken: Looked["ports"][number][] = [];
    for (const [i, port] of ports.entries())
      spoken.push({ port, spoken: client === null && trouble === null ? await ask(control, `c${i + 1}`, port) : null });
    return {
      ports: spoken,
      retention: await retentionOf(control, spoken),
      missing: [...seen.missing],
      trouble,
      printed: [...new Set(printed)].slice(-PRINTED_MAX),
      operations,
    };

    async function ask(control: Control, name: string, port: number): Promise<Spoken | null> {
      const argv = [JSON.stringify({ host: "n1", port, candidates })];
      control.addHost({ name, program: guest("./asks.ts", { argv }), isSupervised: false });
      control.boot(name, true);
      const endUs = control.nowUs + ASKING_US;
      while (control.stateOf(name) === "up" && control.nowUs < endUs)
        if ((await control.run(control.nowUs + START_US)) === "events-max") break;
      const line = control.world.prints.find(({ host, text }) => host === name && text.startsWith("{"));
      return line === undefined ? null : (JSON.parse(line.text) as Spoken);
    }
  });
}

/** Other methods have the right to keep something. */
async function retentionOf(control: Control, ports: Looked["ports"]): Promise<readonly Retention[]> {
  const http = ports.find(({ spoken }) => spoken?.speaks === "http");
  if (http?.spoken?.speaks !== "http") return [];
  const reads = http.spoken.requests.filter(
    ({ method, status }) => method === "GET" && status !== null && status < 400,
  );
  const paths = reads.map(({ path }) => path);
  return await measureRetention(control, { host: "n1", port: http.port }, paths);
}

type Seen = { readonly ports: Set<number>; readonly missing: Set<string> };

/** The program, with an eye on what it listens to and what it cannot connect to. */
function watched(program: Program, seen: Seen | null): Program {
  if (seen === null) return program;
  return (host) => {
    const { net } = host;
    const watching: Net = {
      ...net,
      listen: (port, accept) => {
        const listener = net.listen(port, accept);
        seen.ports.add(listener.address.port);
        return listener;
      },
      connect: async (to, handlers, options) => {
        try {
          return await net.connect(to, handlers, options);
        } catch (error) {
          if ((error as NetError).code === "ECONNREFUSED")
            seen.missing.add(`${to.host === host.name ? "127.0.0.1" : to.host}:${to.port}`);
          throw error;
        }
      },
    };
    return program(Object.create(host, { net: { value: watching } }) as Host);
  };
}

function troubleOf({ world }: Control): string | null {
  const { uncaught, violations } = world.properties;
  if (violations[0] !== undefined) return String(violations[0].details);
  return uncaught[0] === undefined ? null : uncaught[0].error.split("\n").slice(0, 3).join("\n");
}

async function operationsOf(control: Control, client: string): Promise<readonly unknown[] | null> {
  const bundle = bundleOf(client);
  let exported: { readonly operations?: unknown } = {};
  const program: Program = (host) => {
    exported = bootGuest(host, bundle, {}, "client");
  };
  control.addHost({ name: "c1", program, isSupervised: false });
  control.boot("c1", true);
  await control.run(control.nowUs + START_US);
  if (!("invoke" in exported)) {
    const crash = control.world.properties.uncaught.find(({ host }) => host === "c1");
    const why =
      crash === undefined ? "does not export invoke(operation)" : `does not start: ${crash.error.split("\n")[0]}`;
    throw new UsageError(`The client ${bundle.name} ${why}. See docs/guests.md for an example.`);
  }
  return Array.isArray(exported.operations) ? (exported.operations as readonly unknown[]) : null;
}
