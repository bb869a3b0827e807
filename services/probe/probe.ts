/** The probe: runs an application once in a simulation without faults, and observes what its programs do. */
import { current } from "../../runtime/guards/kit.ts";
import { rootOf } from "../../runtime/guests/addresses.ts";
import { Machines } from "../../runtime/guests/machines/machines.ts";
import { MODULE_LOADED } from "../../runtime/guests/modules/loader.ts";
import { type Executed, sqliteOn } from "../../runtime/guests/sqlite/databases.ts";
import { timerDurationsOn } from "../../runtime/guests/timer-counts.ts";
import { SQLITE_STATEMENT } from "../../runtime/engine/undecided.ts";
import { Control } from "../../sim/control.ts";
import type { Engine } from "../../sim/engine.ts";
import type { Address, Host, Net, Program } from "../../sim/host.ts";
import { isHandshake } from "../../servers/kit/tls.ts";
import { hostWith, watchingChildren } from "../simulated/connections.ts";
import { type Application, isServer, type SetupStep } from "../definition.ts";
import { fromNewAddress } from "../episodes/tap.ts";
import { isErrorLine } from "../first-error.ts";
import { Layout, type Node, portOf, PLACEHOLDER_PREFIX } from "../layout.ts";
import { Supervisor } from "../simulated/supervisor.ts";
import { templateOf } from "../simulated/template.ts";
import { ProgramInventory } from "./program-inventory.ts";
import { FASTIFY_CHANNEL } from "../discovery/frameworks/fastify.ts";
import type { Foreign } from "../discovery/frameworks/framework.ts";
import { Refusals } from "./refusals.ts";
import { sniff } from "./sniffer.ts";
import { ServerTraffic, WRITE_SCORE } from "./server-traffic.ts";
import { Jobs } from "../jobs/jobs.ts";

/**
 * A connection to an address at which no server exists yet. `sent` is the first data that the program wrote, after any
 * TLS handshake.
 */
export type UnservedConnection = { readonly from: string; readonly port: number; sent: Uint8Array };

type Line = { readonly host: string | null; readonly text: string };

/** Virtual time allowed for workers and timers to finish the background work of requests. */
export const BACKGROUND_WORK_US = 3_000_000;

const REQUEST_CHANNEL = "http.server.request.start";
const EVENTS_MAX = 2_000_000;
const SUPERVISOR_US = 100_000;
const STEP_US = 100_000;
/** Time allowed for a program to send its first bytes on a new connection, and to open its other connections. */
const SNIFF_US = 300_000;
const START_US_MAX = 60_000_000;
/** How long a program that listens on no port is watched before it counts as a worker. */
const WORKER_US = 5_000_000;
/**
 * The address of the host that accepts connections to unknown addresses. Its name cannot clash with an application's
 * host.
 */
const SNIFFER: Address = { host: "any address", port: 1 };

export class Probe {
  readonly control: Control;
  readonly layout: Layout;
  readonly jobs: Jobs;
  /** The connections to addresses without a server, keyed by address, such as "localhost:5432". */
  readonly unservedConnections: Map<string, UnservedConnection> = new Map();
  /** The connections from a program to one of its own ports, keyed by address. */
  readonly selfCalls: Map<string, UnservedConnection> = new Map();
  /** The ports that each program listens on. */
  readonly ports: Map<string, Set<number>> = new Map();
  readonly timersMs: Set<number> = new Set();
  /** The expiry times that programs set in Redis. `takePrints` collects them from the emulator's output. */
  readonly expiriesMs: Set<number> = new Set();
  /** For each host, the files and routes that its latest boot loaded. */
  readonly inventories: Map<string, ProgramInventory> = new Map();
  readonly tables: ServerTraffic = new ServerTraffic();
  /** The virtual time at which the last program became ready or first listened on a port. */
  readyUs = 0;
  /** While this is set, the names of the request headers that programs read are appended to it. */
  headersRead: string[] | undefined;
  readonly refusals: Refusals;
  readonly #supervisor: Supervisor;
  readonly #missing: ReadonlySet<string>;
  readonly #stepCount: number;
  #accepted = 0;
  #firstUnservedUs = Number.POSITIVE_INFINITY;

  /** Boots all hosts. Connections to the addresses in `missing` fail, as they will in the generated scenario. */
  constructor(engine: Engine, hosts: Application["hosts"], setup: readonly SetupStep[], missing: ReadonlySet<string>) {
    this.control = new Control({ seed: "look", engine, eventsMax: EVENTS_MAX, supervisorDelayUs: SUPERVISOR_US });
    // Let the programs start child processes, as the generated scenario will. Ignore endless synchronous waits here,
    // because the runs of that scenario report them.
    void new Machines(this.control, {}, () => {});
    this.layout = new Layout(hosts);
    this.jobs = new Jobs(this.layout);
    this.#supervisor = new Supervisor(
      this.layout,
      setup,
      { programs: [MODULE_LOADED, FASTIFY_CHANNEL, REQUEST_CHANNEL] },
      templateOf(this.layout, setup),
    );
    this.#missing = missing;
    this.#stepCount = setup.length;
    this.refusals = new Refusals(this.control, this.layout, this.outside);
    this.control.world.onObservation(SQLITE_STATEMENT, (_host, _incarnation, record) =>
      this.tables.onSqlite(record as Executed),
    );
    const isMissing = (name: string): boolean => [...missing].some((address) => address.startsWith(`${name}:`));
    const dns = new Proxy(this.layout.dns, {
      get: (known, name: string) =>
        known[name.toLowerCase()] ?? (isMissing(name) ? undefined : `${PLACEHOLDER_PREFIX}${name.toLowerCase()}`),
    });
    this.control.addHost({ name: SNIFFER.host, program: (host) => sniff(host, SNIFFER.port) });
    for (const node of this.layout.nodes) {
      const program = this.#supervisor.programOf(node, dns);
      const watched: Program = (host) => {
        this.inventories.set(node.name, new ProgramInventory());
        const watch = (each: Host): Host =>
          hostWith(each, { net: this.tables.watched(this.#watched(each, node)), observe: this.#observerOf(each) });
        return program(watchingChildren(watch(this.jobs.watch(host)), watch));
      };
      this.control.addHost({ name: node.name, program: isServer(node.definition) ? program : watched });
    }
    for (const { name } of this.control.hosts) this.control.boot(name, true);
  }

  /** The SQLite files that each host has opened. */
  get databases(): [host: string, files: string[]][] {
    return [...this.#supervisor.disks].map(([name, disk]) => [name, [...sqliteOn(disk).files]]);
  }

  get supervisor(): Supervisor {
    return this.#supervisor;
  }

  get outside(): Supervisor["outside"] {
    return this.#supervisor.outside;
  }

  get stepsDone(): number {
    return this.#supervisor.stepsDone;
  }

  /** The reason why a program exited on its own or the setup did not finish. Null if neither happened. */
  get trouble(): string | null {
    const { uncaught, violations } = this.control.world.properties;
    if (violations[0] !== undefined) return String(violations[0].details);
    if (this.stepsDone < this.#stepCount && this.control.nowUs >= START_US_MAX) {
      const isOwn = (host: string | null): boolean => host === this.layout.programs[0]!.name;
      const late = `${this.#supervisor.pending} after ${START_US_MAX / 1_000_000} s`;
      return this.control.world.prints.some(({ host, text }) => isOwn(host) && isErrorLine(text))
        ? `The setup printed an error, and ${late}.`
        : `The setup did not end: ${late}. It may keep a connection open.`;
    }
    return uncaught[0] === undefined ? null : uncaught[0].error.split("\n").slice(0, 3).join("\n");
  }

  /**
   * A message that there is nothing to test, if no program has used the network or its disk. Null otherwise, or if a
   * program failed.
   */
  get idleness(): string | null {
    const { control, layout } = this;
    const isBusy = ({ name, definition }: Node): boolean =>
      isServer(definition) || control.host(name).disk.usedBytes > 0;
    if (this.trouble !== null || this.ports.size + this.#missing.size > 0 || layout.nodes.some(isBusy)) return null;
    const seconds = Math.round(control.nowUs / 1_000_000);
    return `In ${seconds} s no program listened on a port, connected to a server or wrote a file, so there is nothing to test.`;
  }

  /**
   * Returns and clears the lines that hosts have printed. Call it often, because the simulation keeps only a limited
   * number.
   */
  takePrints(): Line[] {
    const prints = this.control.world.prints.splice(0).map(({ host, text }) => ({ host: host && rootOf(host), text }));
    for (const { text } of prints) {
      const expiry = /^A key expires after (\d+) ms/.exec(text)?.[1];
      if (expiry !== undefined) this.expiriesMs.add(Number(expiry));
    }
    return prints.filter(({ text }) => !text.startsWith("A key expires"));
  }

  /**
   * Returns and clears the uncaught errors and exits since the last call, so that they no longer count as `trouble`.
   */
  takeEnds(): Line[] {
    const { uncaught, violations } = this.control.world.properties;
    return [
      ...uncaught
        .splice(0)
        .flatMap(({ host, error }) => `Uncaught ${error}`.split("\n").map((text) => ({ host, text }))),
      ...violations.splice(0).map(({ host, details }) => ({ host, text: String(details) })),
    ];
  }

  /**
   * Starts measuring the programs' work. The returned function gives a score of their reads, writes and emails since
   * then.
   */
  measureWork(): () => number {
    const { mails } = this.#supervisor.outbox;
    const { length } = mails;
    this.tables.exchanges = [];
    return () => this.tables.work + WRITE_SCORE * (mails.length - length);
  }

  async start(): Promise<void> {
    const { control, layout } = this;
    await this.runWhile(START_US_MAX, () => this.trouble === null && !this.#supervisor.isReady);
    this.readyUs = Math.max(this.readyUs, control.nowUs);
    const isSilent = (): boolean => layout.programs.some(({ group }) => !this.ports.has(group));
    await this.runWhile(WORKER_US, () => this.trouble === null && isSilent());
    await this.runWhile(SNIFF_US, () => this.trouble === null);
  }

  /**
   * Runs the simulation while `isNeeded` returns true, for at most `forUsMax`. Also stops soon after a connection to an
   * unknown address, because the simulation must be rebuilt with a server there.
   */
  async runWhile(forUsMax: number, isNeeded: () => boolean): Promise<void> {
    const { control } = this;
    const endUs = control.nowUs + forUsMax;
    while (
      control.nowUs < Math.min(endUs, this.#firstUnservedUs + SNIFF_US) &&
      this.refusals.fatal === null &&
      isNeeded()
    )
      if ((await control.run(control.nowUs + STEP_US)) === "events-max") return;
  }

  /**
   * Returns a replacement for `host.observe` that records a program's modules and requests immediately. An ordinary
   * observation may be delayed, but a web framework must be hooked before the program registers its routes.
   */
  #observerOf(host: Host): Host["observe"] {
    const inventory = this.inventories.get(host.name)!; // The program's boot has set it.
    const onRequest = (message: Foreign): void => {
      inventory.onRequest(message);
      const names = this.headersRead;
      const get = (all: object, name: string | symbol): unknown => names!.push(String(name)) && Reflect.get(all, name);
      if (names !== undefined) message.request.headers = new Proxy(message.request.headers, { get });
    };
    const observers = new Map<string, (message: Foreign) => void>([
      [MODULE_LOADED, ({ file, exports }) => inventory.onModule(file, exports)],
      [FASTIFY_CHANNEL, (message) => inventory.onFastify(message)],
      [REQUEST_CHANNEL, onRequest],
    ]);
    return (kind, data) => (observers.has(kind) ? observers.get(kind)!(data()) : host.observe(kind, data));
  }

  #watched({ net, name }: Host, { group }: Node): Net {
    return {
      ...net,
      listen: (port, accept, options) => {
        const listener = net.listen(
          port,
          (connection) => accept(fromNewAddress(connection, ++this.#accepted)),
          options,
        );
        if (!this.ports.has(group)) this.readyUs = this.control.nowUs;
        this.ports.set(group, (this.ports.get(group) ?? new Set()).add(listener.address.port));
        return listener;
      },
      connect: (to, handlers, options) => {
        const unserved = this.#unservedConnectionOf(name, group, to);
        const isOwn = unserved === null && to.host === name && this.ports.get(group)?.has(to.port);
        const seen = isOwn ? { from: group, port: to.port, sent: new Uint8Array() } : unserved;
        if (isOwn) this.selfCalls.set(`localhost:${to.port}`, seen!);
        return net.connect(
          unserved === null ? to : SNIFFER,
          (connection) =>
            handlers({
              ...connection,
              write: (bytes) => {
                if (seen?.sent.length === 0 && !isHandshake(bytes)) seen.sent = bytes;
                // Sample the pending timers when a program writes, because a request's timeout or a lock's renewal is
                // pending then.
                for (const ms of timerDurationsOn(current()!.hostName)) this.timersMs.add(ms);
                return connection.write(bytes);
              },
            }),
          options,
        );
      },
    };
  }

  #unservedConnectionOf(from: string, group: string, { host, port }: Address): UnservedConnection | null {
    const target = this.layout.nodes.find(({ name }) => name === host);
    const isServed =
      host === from ? this.ports.get(group)?.has(port) === true : target !== undefined && portOf(target, port) === port;
    // A connection to another program's host is never unknown: a replica may look for its peers before they listen.
    const isProgram = host !== from && target !== undefined && !isServer(target.definition);
    const address = `${host === from ? "localhost" : host.replace(PLACEHOLDER_PREFIX, "")}:${port}`;
    if (isServed || isProgram || this.#missing.has(address)) return null;
    this.#firstUnservedUs = Math.min(this.#firstUnservedUs, this.control.nowUs);
    if (!this.unservedConnections.has(address))
      this.unservedConnections.set(address, { from: group, port, sent: new Uint8Array() });
    return this.unservedConnections.get(address)!;
  }
}
