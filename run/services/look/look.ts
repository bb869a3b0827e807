/**
 * Boots an application without faults, and finds out which servers it needs, what it listens on and what it answers.
 * Whenever a program connects to a new address, the application is booted again with what belongs there.
 */
import * as fs from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { withNodeEngine } from "../../../runtime/engine.ts";
import { UsageError } from "../../../runtime/errors.ts";
import { guest } from "../../../runtime/guests/guest.ts";
import { programOf } from "../../../runtime/guests/project/program.ts";
import { bootGuest } from "../../../runtime/guests/realm.ts";
import { POSTGRES, SQL_ENGINE } from "../../../runtime/undecided.ts";
import type { Program } from "../../../sim/host.ts";
import { fileOf, isServer, type ProgramHost, sqliteHostOf, sqlServerOf } from "../definition.ts";
import { candidatesOf } from "./candidates.ts";
import { Findings } from "./findings.ts";
import type { Known, Looked, LookRequest, Refused, Spoken } from "./looked.ts";
import { measureRetention } from "./memory.ts";
import { Probe } from "./probe.ts";

const ROUNDS_MAX = 12;
/** Every request has its own timeout, far within this. */
const ASKING_US = 3_600_000_000;
/** Workers get this long for what the requests have queued. */
const WORKING_US = 3_000_000;
const PRINTED_MAX = 8;
const ASKS = new URL(`./asks.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url);

export async function look(request: LookRequest): Promise<Looked | Refused> {
  const findings = new Findings(request);
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const hosts = findings.hosts();
    // Until a program has connected to one, there is no server for SQL.
    const hasSql = (sqlServerOf(hosts) ?? sqliteHostOf(hosts)) !== undefined;
    const setup = request.setup.filter((step) => hasSql || !fileOf(step).endsWith(".sql"));
    const looked = await withNodeEngine({}, async (engine) => {
      const probe = new Probe(engine, hosts, setup, findings.unserved);
      const found = await lookOnce(probe, findings, request);
      if (probe.refusal === null) return found;
      const { property, cause, remedy } = probe.refusal;
      // Only Postgres has other engines to fall back on.
      if (property !== POSTGRES && property !== SQL_ENGINE) throw new UsageError(`${cause}.\n${remedy}`);
      return { refusal: cause };
    });
    if (looked !== null && "refusal" in looked) return looked;
    if (looked?.trouble === null && setup.length < request.setup.length)
      throw new UsageError(
        "--setup names an .sql file, but no program connected to Postgres or MySQL, or opened SQLite.",
      );
    if (looked !== null) return looked;
  }
  throw new UsageError(`The application still connects to new addresses after ${ROUNDS_MAX} starts.`);
}

/** Null if a program has connected to a new address. */
async function lookOnce(probe: Probe, findings: Findings, { client }: LookRequest): Promise<Looked | null> {
  await probe.start();
  if (findings.learn(probe)) return null;
  const { trouble, layout, control } = probe;
  const isProgram = (host: string | null): boolean => layout.programs.some(({ name }) => name === host);
  const printed = control.world.prints
    .filter(({ host }) => isProgram(host))
    .map(({ text }) => stripVTControlCharacters(text));
  const operations = client === null ? null : await operationsOf(probe, client);
  const spoken: { [program: string]: Spoken } = {};
  for (const [group, ports] of probe.ports) {
    const best = client === null && trouble === null ? await askPorts(probe, group, ports) : null;
    findings.setPort(group, best?.port ?? Math.min(...ports));
    if (best !== null) spoken[group] = best.spoken;
  }
  await probe.runWhile(WORKING_US, () => trouble === null);
  if (findings.learn(probe)) return null;
  const timeoutsMs = findings.timeoutsOf(probe);
  return {
    hosts: findings.hosts(),
    spoken,
    missing: findings.missing,
    outside: Object.fromEntries(probe.outside?.sources ?? []),
    tables: probe.tables.found,
    stepsDone: probe.stepsDone,
    timeoutsMs,
    startupMs: Math.ceil(probe.readyUs / 1000),
    // The emulators' data would pass for growth.
    retention:
      layout.nodes.some(({ definition }) => isServer(definition)) || sqliteHostOf(findings.hosts()) !== undefined
        ? null
        : await retentionOf(probe, findings, spoken),
    trouble: trouble ?? probe.idleness,
    printed: [...new Set(printed)].slice(-PRINTED_MAX),
    operations,
  };
}

/** The port that a client is most likely meant for. */
async function askPorts(
  probe: Probe,
  group: string,
  ports: ReadonlySet<number>,
): Promise<{ readonly port: number; readonly spoken: Spoken } | null> {
  const found: { port: number; spoken: Spoken }[] = [];
  for (const port of [...ports].sort((x, y) => x - y)) {
    const spoken = await ask(probe, group, port);
    if (spoken?.speaks === "http") return { port, spoken };
    if (spoken !== null) found.push({ port, spoken });
  }
  return found.find(({ spoken }) => spoken.speaks === "websocket") ?? found[0] ?? null;
}

async function ask(probe: Probe, group: string, port: number): Promise<Spoken | null> {
  const { control, layout } = probe;
  const { name: host, definition } = layout.replicasOf(group)[0]!;
  const { entry, root } = definition as ProgramHost;
  const { files, project } = programOf(entry, root);
  const census = probe.censuses.get(host)!; // the program has listened
  const own = new Set([...files, ...census.ownFiles.flatMap((file) => project.realPath(file) ?? [])]);
  const sources = [...own].filter((file) => !/node_modules|\.json$/.test(file) && fs.existsSync(file));
  const candidates = candidatesOf(
    sources.map((file) => fs.readFileSync(file, "utf8")),
    census.routes(),
  );
  const name = `c${control.hosts.length}`;
  const options = { argv: [JSON.stringify({ host, port, candidates })], dns: layout.dns };
  control.addHost({ name, program: guest(ASKS, options), isSupervised: false });
  control.boot(name, true);
  await probe.runWhile(ASKING_US, () => control.stateOf(name) === "up");
  const line = control.world.prints.find((print) => print.host === name && print.text.startsWith("{"));
  const spoken = line === undefined ? null : (JSON.parse(line.text) as Spoken);
  if (spoken?.speaks !== "http") return spoken;
  const withLog = (known: Known): Known =>
    (known.status ?? 500) < 500 ? known : { ...known, log: logDuring(probe, name, `${known.method} ${known.path}`) };
  return { ...spoken, requests: spoken.requests.map(withLog) };
}

/** What the hosts printed, and the error that ended one, between the client's line for a request and its next line. */
function logDuring({ control }: Probe, client: string, request: string): readonly string[] {
  const { prints, properties } = control.world;
  const from = prints.findIndex(({ host, text }) => host === client && text.trim() === request);
  const to = prints.findIndex(({ host }, i) => i > from && host === client);
  const isDuring = ({ timeUs }: { readonly timeUs: number }): boolean =>
    timeUs >= (prints[from]?.timeUs ?? 0) && timeUs <= (prints[to]?.timeUs ?? 0);
  const crashes = properties.uncaught
    .filter(isDuring)
    .flatMap(({ host, error }) => `Uncaught ${error}`.split("\n").map((text) => ({ host, text })));
  const exits = properties.violations.filter(isDuring).map(({ host, details }) => ({ host, text: String(details) }));
  return [...prints.slice(from + 1, to), ...crashes, ...exits]
    .slice(0, PRINTED_MAX)
    .map(({ host, text }) => `${host}: ${stripVTControlCharacters(text)}`);
}

/** Other methods have the right to keep something. */
async function retentionOf(probe: Probe, findings: Findings, spoken: Looked["spoken"]): Promise<Looked["retention"]> {
  const [group, http] = Object.entries(spoken).find(([, { speaks }]) => speaks === "http") ?? [];
  if (http?.speaks !== "http") return [];
  const reads = http.requests.filter(({ method, status }) => method === "GET" && status !== null && status < 400);
  const address = {
    host: probe.layout.replicasOf(group!)[0]!.name,
    port: (findings.hosts()[group!] as ProgramHost).port!,
  };
  return measureRetention(
    probe.control,
    address,
    reads.map(({ path }) => path),
  );
}

async function operationsOf(probe: Probe, client: string): Promise<readonly unknown[] | null> {
  const { control, layout } = probe;
  const found = programOf(client);
  let module: { readonly exports: { readonly operations?: unknown } } = { exports: {} };
  const program: Program = (host) => {
    module = bootGuest(host, found, { dns: layout.dns }, "client");
  };
  control.addHost({ name: "c1", program, isSupervised: false });
  control.boot("c1", true);
  await control.run(control.nowUs + WORKING_US);
  const exported = module.exports;
  if (!("invoke" in exported)) {
    const crash = control.world.properties.uncaught.find(({ host }) => host === "c1");
    const why =
      crash === undefined ? "does not export invoke(operation)" : `does not start: ${crash.error.split("\n")[0]}`;
    throw new UsageError(`The client ${found.name} ${why}. See docs/guests.md for an example.`);
  }
  return Array.isArray(exported.operations) ? (exported.operations as readonly unknown[]) : null;
}
