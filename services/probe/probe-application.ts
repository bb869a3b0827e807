/**
 * Boots an application without faults, and finds out which servers it needs, which ports it listens on and how it
 * responds. Whenever a program connects to a new address, the application is booted again with a suitable server there.
 */
import { rootOf } from "../../runtime/guests/addresses.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { bootGuest } from "../../runtime/guests/realm.ts";
import { POSTGRES, SQL_ENGINE, type Undecided } from "../../runtime/engine/undecided.ts";
import type { Program } from "../../sim/host.ts";
import { fileOf, isServer, type ProgramHost, sqliteHostOf, serverFor } from "../definition.ts";
import type { Gaps } from "../discovery/hidden.ts";
import { excerptOf } from "../first-error.ts";
import { Findings } from "./findings.ts";
import type { ProbeResult, ProbeRequest, EngineRefusal, PortProtocol } from "./probe-result.ts";
import { measureRetention } from "./memory.ts";
import { choosePort } from "./ports.ts";
import { Probe, BACKGROUND_WORK_US } from "./probe.ts";
import { type WithFreshBoot, replayAll } from "./replays.ts";
import { delayedWrites, jobsIn, placeJobs } from "./jobs.ts";
import { distinct } from "../discovery/words.ts";

const ROUNDS_MAX = 12;
const PRINTED_MAX = 8;

export async function probeApplication(request: ProbeRequest): Promise<ProbeResult | EngineRefusal> {
  const findings = new Findings(request);
  let awaitsLateWork = false;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    // Skip .sql setup files until a program has connected to an SQL server or opened SQLite.
    const hasSql = (serverFor("sql", findings.hosts()) ?? sqliteHostOf(findings.hosts())) !== undefined;
    const setup = request.setup.filter((step) => hasSql || !fileOf(step).endsWith(".sql"));
    let refusal = null as Undecided | null;
    const consumers = new Map<string, boolean>();
    const withFreshBoot: WithFreshBoot = (task) =>
      withNodeEngine({}, async (engine) => {
        const probe = new Probe(engine, findings.hosts(), setup, findings.unserved);
        probe.refusals.awaitsLateWork = awaitsLateWork;
        await probe.start();
        const isNew = findings.learn(probe);
        const own = probe.tables.consumers;
        // Ignore messages delivered during startup, because the systematic checks (episodes) do not repeat the startup.
        for (const name of own.keys()) own.set(name, false);
        const found = isNew ? null : await task(probe);
        await probe.runWhile(BACKGROUND_WORK_US, () =>
          [...own].some(([name, isFed]) => !isFed && !consumers.get(name)),
        );
        for (const [name, isFed] of own) if (!consumers.get(name)) consumers.set(name, isFed);
        const { fatal, hasAny } = probe.refusals;
        if (fatal === null && (isNew || findings.learn(probe))) return null;
        // After the first unsupported operation, probe again with each request waiting for its background work.
        // Otherwise the operation may be attributed to the wrong request.
        if (hasAny && !awaitsLateWork) awaitsLateWork = true;
        else if (fatal === null) return found;
        else refusal ??= fatal;
        return null;
      });
    const first = await withFreshBoot((probe) => probeOnce(probe, findings, request));
    // Forget which consumers got a message during discovery, because the final flows may lack the request that caused
    // it.
    for (const [name, isFed] of consumers) if (isFed) consumers.delete(name);
    const looked = await withFlows(first, request, withFreshBoot);
    if (refusal !== null) {
      const { property, cause, remedy } = refusal;
      // Only an unsupported Postgres feature is returned to the caller, which can retry with another Postgres engine.
      if (property !== POSTGRES && property !== SQL_ENGINE) throw new UsageError(`${cause}.\n${remedy}`);
      return { refusal: cause };
    }
    if (looked?.trouble === null && setup.length < request.setup.length)
      throw new UsageError(
        "--setup names an .sql file, but no program connected to Postgres or MySQL, or opened SQLite.",
      );
    if (looked === null) continue;
    const unreached = { ...looked.unreached };
    for (const [name, isFed] of request.flows === undefined ? [] : consumers)
      if (!isFed) unreached[`JOB consumer of ${name}`] = "it waits for messages, and no flow caused one";
    return { ...looked, unreached, ...findings.settled() };
  }
  throw new UsageError(`The application still connects to new addresses after ${ROUNDS_MAX} starts.`);
}

async function withFlows(
  looked: ProbeResult | null,
  request: ProbeRequest,
  withFreshBoot: WithFreshBoot,
): Promise<ProbeResult | null> {
  const { flows, drafts = [] } = request;
  if (looked?.trouble !== null || flows === undefined) return looked;
  if (request.mayMigrate === true && looked.tables.missing.length > 0) return looked;
  const replayed = await replayAll(flows, drafts, looked, withFreshBoot);
  const jobs = replayed && (await placeJobs({ ...looked, replayed }, withFreshBoot));
  return replayed && jobs && { ...looked, replayed, jobs };
}

async function probeOnce(probe: Probe, findings: Findings, request: ProbeRequest): Promise<ProbeResult> {
  const { client } = request;
  const { trouble, layout, control } = probe;
  const isProgram = (host: string | null): boolean => layout.programs.some(({ name }) => name === rootOf(host ?? ""));
  const output = control.world.prints.filter(({ host }) => isProgram(host)).map(({ text }) => text);
  const printed = output.length === 0 && trouble !== null ? loggedBy(probe) : output;
  const operations = client === null ? null : await operationsOf(probe, client);
  const early = jobsIn(probe);
  const spoken: { [program: string]: PortProtocol } = {};
  const unreached: Gaps = {};
  for (const [group, ports] of probe.ports) {
    const best = client === null && trouble === null ? await choosePort(probe, group, request) : null;
    findings.setPort(group, best?.port ?? Math.min(...ports));
    if (best !== null) spoken[group] = best.spoken;
    Object.assign(unreached, best?.gaps);
  }
  await probe.runWhile(BACKGROUND_WORK_US, () => trouble === null);
  const timeoutsMs = findings.timeoutsOf(probe);
  return {
    hosts: findings.hosts(),
    spoken,
    replayed: [],
    // Exclude timeouts that were set after startup, because requests started them.
    jobs: request.flows && distinct([...early, ...jobsIn(probe).filter(({ name }) => !/^timeout|#/.test(name))]),
    missing: findings.missing,
    misdirected: [...probe.selfCalls].flatMap(([address, { from, port, sent }]) => {
      const isHttp = spoken[from]?.speaks === "http" && (findings.hosts()[from] as ProgramHost).port === port;
      return isHttp && !/^[A-Z]+ \S+ HTTP\//.test(Buffer.from(sent).toString()) ? address : [];
    }),
    tables: probe.tables.found,
    stepsDone: probe.stepsDone,
    timeoutsMs,
    startupMs: Math.ceil(probe.readyUs / 1000),
    // Measure memory leaks only without servers or databases, because an emulator's data in the same heap would look
    // like a leak.
    retention:
      layout.nodes.some(({ definition }) => isServer(definition)) ||
      probe.databases.some(([, files]) => files.length > 0) ||
      probe.unservedConnections.size > 0
        ? null
        : await retentionOf(probe, findings, spoken),
    trouble: trouble ?? probe.idleness,
    printed: excerptOf(
      [...new Set(printed)].filter((line) => !/^\s+at /.test(line)),
      PRINTED_MAX,
    ),
    operations,
    // `delayedWrites` must run last, because it fires timers early.
    unreached: { ...unreached, ...(request.flows && (await delayedWrites(probe, early, BACKGROUND_WORK_US / 1000))) },
  };
}

/** Returns the last lines of each text file that the programs have written, prefixed with the file's path. */
function loggedBy({ layout, control }: Probe): string[] {
  const files = layout.programs.flatMap(({ name }) => control.host(name).disk.visibleFiles());
  // Sort log files last, because only the last lines are shown.
  const isLog = ({ path }: { readonly path: string }): number => Number(/log|err/i.test(path));
  return files
    .toSorted((x, y) => isLog(x) - isLog(y))
    .flatMap(({ path, bytes }) => {
      const lines = bytes.includes(0) ? [] : Buffer.from(bytes).toString().split("\n");
      return lines
        .filter((line) => line.trim() !== "")
        .slice(-PRINTED_MAX)
        .map((line) => `${path}: ${line}`);
    });
}

/**
 * Measures the memory that each standalone GET route leaves behind. Other methods are skipped, because they may
 * legitimately keep data.
 */
async function retentionOf(
  probe: Probe,
  findings: Findings,
  spoken: ProbeResult["spoken"],
): Promise<ProbeResult["retention"]> {
  const [group, http] = Object.entries(spoken).find(([, { speaks }]) => speaks === "http") ?? [];
  if (http?.speaks !== "http") return [];
  const reads = http.requests.filter(({ method, isAlone }) => method === "GET" && isAlone);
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
    module = bootGuest(host, found, { dns: layout.dns }, "client").module;
  };
  control.addHost({ name: "c1", program, isSupervised: false });
  control.boot("c1", true);
  await control.run(control.nowUs + BACKGROUND_WORK_US);
  const exported = module.exports;
  if (!("invoke" in exported)) {
    const crash = control.world.properties.uncaught.find(({ host }) => host === "c1");
    const why =
      crash === undefined ? "does not export invoke(operation)" : `does not start: ${crash.error.split("\n")[0]}`;
    throw new UsageError(`The client ${found.name} ${why}. See docs/services/guests.md for an example.`);
  }
  return Array.isArray(exported.operations) ? (exported.operations as readonly unknown[]) : null;
}
