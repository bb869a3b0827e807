/**
 * Accumulates what repeated boots of an application have revealed: the servers that it needs, its ports, and the
 * addresses at which it expects them.
 */
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { GUEST_ROOT, manifestFolder } from "../../runtime/guests/project/project.ts";
import { isNodeName } from "../../run/definition/node-names.ts";
import { isAwsName } from "../../servers/aws/names.ts";
import { SERVERS } from "../../servers/kinds.ts";
import { type Application, fileOf, type ProgramHost, type ServerHost } from "../definition.ts";
import { WEB_PORTS } from "../layout.ts";
import { isOutsideName } from "../outside/call.ts";
import { responderOf, type Source } from "../outside/responder.ts";
import { canServe, dataServiceIn, guessedIn } from "./aws.ts";
import type { ProbeResult, ProbeRequest, MissingServer } from "./probe-result.ts";
import type { Probe, UnservedConnection } from "./probe.ts";
import { protocolOf } from "./protocols.ts";
import { isWithin } from "../../runtime/files/paths.ts";

/** Matches the commonly used Postgres extensions that PGlite provides. */
const EXTENSIONS = /^(?:uuid-ossp|pgcrypto|citext|pg_trgm|unaccent|hstore|ltree|fuzzystrmatch|btree_gi(?:n|st))$/;
const TIMEOUTS_MAX = 4;
/**
 * Range of the Redis expiry times that are reported, for faults to outlast. Ordinary faults already outlast shorter
 * times, and longer times would make runs too slow.
 */
const EXPIRY_MS = { min: 200, max: 600_000 };
const TIMER_MS = { min: 3_000, max: 120_000 };

export class Findings {
  readonly missing: MissingServer[] = [];
  /** The addresses for which no server will be provided: those in `missing`, and a program's own. */
  readonly unserved: Set<string> = new Set();
  readonly #servers: Map<string, ServerHost> = new Map();
  readonly #programs: Map<string, ProgramHost>;
  readonly #engine: ProbeRequest["engine"];
  readonly #outside: ProbeRequest["outside"];
  readonly #calls: Map<string, Source> = new Map();
  /** True if the setup has .sql files, which can run only once a database is known. */
  readonly #hasScripts: boolean;

  constructor({ programs, engine, postgresAt, mysqlAt, outside, setup }: ProbeRequest) {
    this.#engine = engine;
    this.#outside = outside;
    this.#hasScripts = setup.some((step) => fileOf(step).endsWith(".sql"));
    this.#programs = new Map(Object.entries(programs).map(([name, host]) => [name, withRoot(host)]));
    if (postgresAt !== undefined) this.#addServer(postgresAt, "postgres");
    if (mysqlAt !== undefined) this.#addServer(mysqlAt, "mysql");
  }

  hosts(): Application["hosts"] {
    return Object.fromEntries<ServerHost | ProgramHost>([...this.#servers, ...this.#programs]);
  }

  /** Returns the hosts and the outside calls that all boots together have revealed. */
  settled(): Pick<ProbeResult, "hosts" | "outside"> {
    return { hosts: this.hosts(), outside: Object.fromEntries(this.#calls) };
  }

  setPort(program: string, port: number): void {
    this.#programs.set(program, { port, ...this.#programs.get(program)! });
  }

  /**
   * Records what a boot revealed. Returns true if it found a new address, database or extension, so the application
   * must be booted again. Servers are added before anything else, because a program may need them in order to listen.
   */
  learn(probe: Probe): boolean {
    const { unservedConnections, ports, tables } = probe;
    for (const [call, source] of probe.outside?.sources ?? []) this.#calls.set(call, source);
    if (this.#addSqlite(probe) && this.#hasScripts) return true;
    if (this.#addAws(probe)) return true;
    const found = [...unservedConnections].map(([address, connection]) => ({
      address,
      connection,
      protocol: this.#isForAws(address, dataServiceIn(connection.sent))
        ? "aws"
        : protocolOf(connection.port, connection.sent),
    }));
    const isPublic = (address: string): boolean => isOutsideName(address.split(":")[0]!);
    const calls = found.filter(
      ({ address, connection, protocol }) =>
        protocol === "HTTP" && (isPublic(address) || dataServiceIn(connection.sent)),
    );
    for (const { address, connection } of calls)
      this.#addOutside(isPublic(address) && WEB_PORTS.includes(connection.port) ? [] : [address]);
    const servers = found.filter(({ protocol }) => Object.hasOwn(SERVERS, protocol ?? ""));
    for (const { address, protocol, connection } of servers) {
      const kind = protocol as ServerHost["server"];
      const client = { port: connection.port, sent: Buffer.from(connection.sent) };
      this.#addServer(address, kind, SERVERS[kind].detection?.flagsFor?.(client));
    }
    if (servers.length + calls.length > 0 || this.#addExtensions(tables.extensions)) return true;
    for (const { address, connection, protocol } of found) {
      const listener = [...ports].find(([, own]) => own.has(connection.port))?.[0];
      const isInternal = !/\.[a-z]+:/.test(address) || /\.(?:local|internal):/.test(address);
      if (listener !== undefined && listener !== connection.from && isInternal)
        this.#connect(address, connection, listener);
      else this.unserved.add(address);
      if (listener === undefined || !isInternal) this.missing.push({ address, protocol });
    }
    return found.length > 0;
  }

  /**
   * Returns the application's notable timeouts in ms: the expiry times that it set in Redis, then its timers, each
   * longest first.
   */
  timeoutsOf(probe: Probe): number[] {
    const { expiriesMs, timersMs } = probe;
    const within = (all: readonly number[], { min, max }: typeof EXPIRY_MS): number[] =>
      all
        .filter((ms) => ms >= min && ms <= max)
        .map((ms) => Number(ms.toPrecision(2)))
        .sort((x, y) => y - x);
    probe.takePrints();
    return [...new Set([...within([...expiriesMs], EXPIRY_MS), ...within([...timersMs], TIMER_MS)])].slice(
      0,
      TIMEOUTS_MAX,
    );
  }

  /**
   * Records the SQLite databases that programs opened. Returns true if a program has opened its first. Throws
   * UsageError if two hosts opened the same file.
   */
  #addSqlite({ databases, layout }: Probe): boolean {
    let isNew = false;
    for (const [name, files] of databases) {
      const [other, others] =
        databases.find(([, its]) => its !== files && its.some((file) => files.includes(file))) ?? [];
      if (other !== undefined)
        throw new UsageError(
          `${name} and ${other} both open the SQLite database ${files.find((file) => others!.includes(file))}, but each host has a disk of its own.\nTest one of them, without replicas: seedbed try FILE`,
        );
      const { group } = layout.nodes.find((node) => node.name === name)!;
      const program = this.#programs.get(group)!;
      if (files[0] === undefined || program.sqlite !== undefined) continue;
      this.#programs.set(group, { ...program, sqlite: path.posix.relative(GUEST_ROOT, files[0]) });
      isNew = true;
    }
    return isNew;
  }

  /**
   * Returns true if the AWS emulator should serve this address. Recorded responses or an OpenAPI document for the host
   * take precedence.
   */
  #isForAws(address: string, service: string | undefined): boolean {
    return canServe(service) && !responderOf(this.#outside ?? {}).names.has(address.split(":")[0]!);
  }

  /**
   * Routes to the AWS emulator the hosts whose calls have only had guessed responses so far. Returns true if that
   * changed anything.
   */
  #addAws({ outside }: Probe): boolean {
    const before = JSON.stringify(this.hosts());
    for (const { call, service } of guessedIn(outside)) {
      const isRouted = [...this.#servers.values()].some(({ at }) =>
        at?.some((each) => each.startsWith(`${call.host}:`)),
      );
      if (isRouted || !this.#isForAws(call.host, service)) continue;
      for (const port of isAwsName(call.host) ? [443] : WEB_PORTS) this.#addServer(`${call.host}:${port}`, "aws");
    }
    const isNew = JSON.stringify(this.hosts()) !== before;
    if (isNew) this.#calls.clear();
    return isNew;
  }

  /** Adds the single host that emulates all outside HTTP services, or adds these addresses to it. */
  #addOutside(addresses: readonly string[]): void {
    const free = [SERVERS.http.host, "outside-services"].find((name) => !this.#programs.has(name))!;
    const [name, known] = [...this.#servers].find(([, { server }]) => server === "http") ?? [free];
    const at = [...(known?.at ?? []), ...addresses];
    this.#servers.set(name, {
      server: "http",
      ...this.#outside,
      guesses: true,
      strict: true,
      ...(at.length === 0 ? {} : { at }),
    });
  }

  #addServer(address: string, server: ServerHost["server"], argv: readonly string[] = []): void {
    // Some addresses share one server: the members of a cluster, and all Redis Sentinels, which watch the same Redis.
    const isSame = (other: ServerHost): boolean =>
      SERVERS[server].detection?.isCluster ?? (server === "redis" && argv.length > 0 && other.argv !== undefined);
    const cluster = [...this.#servers].find(([, other]) => other.server === server && isSame(other));
    if (cluster !== undefined) {
      this.#servers.set(cluster[0], { ...cluster[1], at: [...(cluster[1].at ?? []), address] });
      return;
    }
    const label = server === "aws" ? "aws" : address.split(/[.:]/)[0]!;
    const isFree = (name: string): boolean => isNodeName(name) && !this.#servers.has(name) && !this.#programs.has(name);
    const fallbacks = [SERVERS[server].host, `${server}-${this.#servers.size + 1}`];
    const name = [label, ...fallbacks].find(isFree) ?? `${server}-server-${this.#servers.size + 1}`;
    this.#servers.set(name, {
      server,
      ...(server === "postgres" ? { engine: this.#engine } : {}),
      ...(address === `${name}:${SERVERS[server].port}` ? {} : { at: [address] }),
      ...(argv.length === 0 ? {} : { argv }),
      ...(server === "postgres" && this.#engine === "installed" ? { argv: [...argv, "--role=ordinary"] } : {}),
    });
  }

  /**
   * Adds the flags that load these extensions to PGlite servers. Returns true if any is new, because PGlite loads
   * extensions only at startup.
   */
  #addExtensions(names: ReadonlySet<string>): boolean {
    const flags = [...names].filter((name) => EXTENSIONS.test(name)).map((name) => `--extension=${name}`);
    let isNew = false;
    for (const [name, host] of this.#servers) {
      const added = flags.filter((flag) => !host.argv?.includes(flag));
      if (this.#engine !== "pglite" || host.server !== "postgres" || added.length === 0) continue;
      this.#servers.set(name, { ...host, argv: [...(host.argv ?? []), ...added] });
      isNew = true;
    }
    return isNew;
  }

  /**
   * Records that one program connects to another, `listener`, at this address. The caller then starts after the
   * listener, unless that would form a cycle.
   */
  #connect(address: string, { from, port }: UnservedConnection, listener: string): void {
    const target = this.#programs.get(listener)!;
    const caller = this.#programs.get(from)!;
    this.#programs.set(listener, { ...target, port, at: [...(target.at ?? []), address] });
    const isAwaitedBy = (name: string): boolean =>
      name === from || (this.#programs.get(name)?.after ?? []).some(isAwaitedBy);
    if (isAwaitedBy(listener)) return;
    this.#programs.set(from, { ...caller, after: [...new Set([...(caller.after ?? this.#servers.keys()), listener])] });
  }
}

/**
 * Sets a program's root to the folder of its package.json, if that lies outside the default root. Otherwise a program
 * without dependencies would see its entry file's directory as /app, instead of the directory in which it is started.
 */
function withRoot(host: ProgramHost): ProgramHost {
  const { entry, project } = programOf(host.entry, host.root);
  const root = manifestFolder(path.dirname(entry));
  return root === null || isWithin(root, project.root) ? host : { ...host, root };
}
