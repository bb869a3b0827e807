/**
 * Runs the hosts of an application as a process manager would: servers first, then the setup, then the programs. A
 * program is restarted with backoff if it exits because another host is unreachable, or if its start hangs on a silent
 * server. Any other exit fails the run.
 */
import * as path from "node:path";
import { runAs } from "../../runtime/guards/guards.ts";
import { type GuestOptions, guest } from "../../servers/index.ts";
import { useSequentialPorts } from "../../runtime/guests/bindings/any-port.ts";
import { descendantsOf } from "../../runtime/guests/machines/children.ts";
import { currentProcess } from "../../runtime/guests/machines/process.ts";
import { programOf } from "../../runtime/guests/project/program.ts";
import { GUEST_ROOT, manifestFolder } from "../../runtime/guests/project/project.ts";
import { isInPackages, isWithin } from "../../runtime/files/paths.ts";
import { touch } from "../../runtime/guests/project/touched.ts";
import { syncDatabases } from "../../runtime/guests/sqlite/images.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";
import type { FileSystem } from "../../sim/disk/file-system.ts";
import { systemCallsOf } from "../../sim/disk/system-calls.ts";
import type { Host, Net, Program, Timer } from "../../sim/host.ts";
import { SETUP_DONE } from "../../run/verdict/tested.ts";
import { Connections, hostWith, watchingChildren } from "./connections.ts";
import { SERVERS } from "../../servers/kinds.ts";
import {
  fileOf,
  isServer,
  type ProgramHost,
  type ServerHost,
  type SetupStep,
  serverFor,
  sqliteHostOf,
} from "../definition.ts";
import type { Layout, Node } from "../layout.ts";
import { OutsideService } from "../outside/service.ts";
import { executeOnSqlite } from "../../servers/sqlite/query.ts";
import { type StartupRules, watchStartup } from "./startup.ts";
import type { Template } from "./template.ts";
import { Outbox } from "../flows/mail.ts";

/**
 * The number of processors that a program sees if it may start children. A `cluster` that starts one worker for each
 * processor thus has two workers.
 */
const CPUS = 2;
const POLL_US = 50_000;
const BACKOFF_US = { min: 100_000, max: 10_000_000 };
/**
 * A program whose server is silent for this long during its start is restarted, as a startup probe would do. Otherwise
 * a half-open connection would block a program without timeouts forever.
 */
const START_US_MAX = 30_000_000;
const SETUP_BYTES_MAX = 4 * MIB;
/**
 * Matches the comment that begins the rollback part of a migration file, as dbmate, goose and node-pg-migrate write it.
 */
const DOWN_SECTION = /^--\s*(?:migrate:down|\+goose down|\+migrate down|down migration)\b/im;

/** Starts and restarts the hosts of an application during one run. All file names must be absolute. */
export class Supervisor {
  /** The rules for tolerating exits that a fault causes during startup. Null in runs without random faults. */
  startup: StartupRules | null = null;
  /** The emulator of outside HTTP services, or null if the application has no such host. */
  readonly outside: OutsideService | null;
  readonly outbox: Outbox = new Outbox();
  /**
   * If set, this is called when a program exits by itself. The program is restarted, and the exit does not fail the
   * run.
   */
  onEnd: ((name: string, reason: string) => void) | null = null;
  /** The file systems of the programs that have booted, by node name. */
  readonly disks: Map<string, FileSystem> = new Map();
  readonly #layout: Layout;
  readonly #setup: readonly SetupStep[];
  /** The nodes that have become ready. A node stays in this set when it crashes. */
  readonly #ready: Set<string> = new Set();
  readonly #backoffUs: Map<string, number> = new Map();
  /** The nodes whose next boot must first wait for their backoff. */
  readonly #backingOff: Set<string> = new Set();
  readonly #channels: readonly string[];
  readonly #programChannels: readonly string[];
  readonly #template: Template | undefined;
  #setupDone: number;
  #migrationsDone = 0;
  /** The node that is running a migration of an upgrade, or null. It is cleared when that node boots again. */
  #migrator: string | null = null;

  /**
   * `channels` names the diagnostics channels to observe, on the servers with Seedbed's SQL engine and on the programs.
   */
  constructor(
    layout: Layout,
    setup: readonly SetupStep[],
    channels: { readonly servers?: readonly string[]; readonly programs?: readonly string[] },
    template?: Template,
  ) {
    this.#template = template;
    this.#setupDone = template?.steps ?? 0;
    this.#channels = channels.servers ?? [];
    this.#programChannels = channels.programs ?? [];
    this.#layout = layout;
    this.#setup = setup;
    const outside = layout.outside?.definition as ServerHost | undefined;
    this.outside = outside === undefined ? null : new OutsideService(outside, () => this.startup?.control);
    if (this.outside !== null) this.outside.onCall = (call) => this.outbox.onCall(call);
  }

  get isReady(): boolean {
    return this.#layout.nodes.every(({ name }) => this.#ready.has(name));
  }

  get stepsDone(): number {
    return this.#setupDone;
  }

  /** Describes why the application is not ready yet, for a failure message. */
  get pending(): string {
    if (this.#setupDone < this.#setup.length)
      return `${path.basename(fileOf(this.#setup[this.#setupDone]!))} has not finished`;
    const waiting = this.#layout.nodes.filter(({ name }) => !this.#ready.has(name));
    return waiting
      .map(({ name, port }) => `${name} has not ${port === null ? "started" : `listened on port ${port}`}`)
      .join(", ");
  }

  /**
   * Returns the program that a node runs, under supervision. `migrations` is given only for the new version in an
   * upgrade.
   */
  programOf(
    node: Node,
    dns: NonNullable<GuestOptions["dns"]> = this.#layout.dns,
    migrations?: readonly SetupStep[],
  ): Program {
    const { definition, name } = node;
    if (isServer(definition)) {
      const { folder, programs = {} } = this.#template ?? {};
      const onMail = this.outbox.onMail.bind(this.outbox, name);
      const isRandom = (): boolean => this.startup !== null;
      const start = { channels: this.#channels, onMail, isRandom, image: folder && path.join(folder, name) };
      const server = SERVERS[definition.server].program?.(this.#layout.server(name), start) ?? this.outside!.program;
      return (host) => {
        for (const [program, hash] of Object.entries(programs)) host.identify(program, hash);
        return server(hostWith(host, { net: this.#listening(node, host.net) }));
      };
    }
    const { entry, argv = [], files = [], preload = [], seesProject = true } = definition;
    // A spare replica is not in the layout, so `findIndex` returns -1, and it gets the replica number 1.
    const index = Math.abs(this.#layout.replicasOf(node.group).findIndex((each) => each.name === name));
    const env = Object.fromEntries(
      Object.entries(definition.env ?? {}).map(([key, value]) => [key, value === "$replica" ? String(index) : value]),
    );
    const channels = this.#programChannels;
    const options = { env, argv, files, preload, seesProject, channels, dns };
    const alone = guest(entry, { ...options, ...placeOf(entry, definition) });
    const parent = guest(entry, { ...options, ...placeOf(entry, definition), machine: { cpus: CPUS } });
    const main: Program = (host) => (currentProcess() === undefined ? alone : parent)(host);
    const first = this.#layout.programs[0]!;
    const steps =
      first.name === name
        ? this.#setup.map((step, i) =>
            i < (this.#template?.steps ?? 0) ? undefined : this.#stepOf(step, definition, dns),
          )
        : [];
    const upgradeSteps = migrations?.map((step) => this.#stepOf(step, first.definition as ProgramHost, dns));
    const mayMigrate = (sqliteHostOf(this.#layout.hosts)?.[0] ?? node.group) === node.group;
    const servers = this.#layout.nodes.filter((other) => isServer(other.definition));
    const awaited = definition.after?.flatMap((group) => this.#layout.replicasOf(group)) ?? servers;
    const areReady = (nodes: readonly Node[]): boolean => nodes.every((other) => this.#ready.has(other.name));
    return (host) => {
      this.disks.set(name, systemCallsOf(host.disk).fileSystem);
      if (this.#migrator === name) this.#migrator = null;
      // Make the invariants wait until the new version is ready, since it may migrate the data as it starts.
      if (migrations !== undefined) this.#ready.delete(name);
      const start = (): void | Promise<void> => {
        const step = steps[this.#setupDone];
        if (step !== undefined && areReady(servers)) return step(this.#supervised(host, node, true));
        if (this.#setupDone < this.#setup.length || !areReady(awaited)) return void host.timers.after(POLL_US, start);
        const migration = upgradeSteps?.[this.#migrationsDone];
        if (migration !== undefined) {
          if (this.#migrator !== null || !mayMigrate) return void host.timers.after(POLL_US, start);
          this.#migrator = name;
          return migration(this.#supervised(host, node, true));
        }
        if (node.port === null) this.#ready.add(name);
        useSequentialPorts();
        return main(this.#supervised(host, node, false));
      };
      if (!this.#backingOff.delete(name)) return start();
      host.timers.after(this.#backoffUs.get(name)!, start);
    };
  }

  #stepOf(step: SetupStep, program: ProgramHost, dns: NonNullable<GuestOptions["dns"]>): Program {
    const { entry, env = {}, files = [] } = program;
    const { entry: file, ...own } = typeof step === "string" ? { entry: step, env: {} } : step;
    if (!file.endsWith(".sql")) {
      const fromScript = (each: string): string =>
        path.relative(path.dirname(file), path.resolve(path.dirname(entry), each)).replaceAll(path.sep, "/");
      return guest(file, {
        ...own,
        env: { ...env, ...own.env },
        dns,
        files: files.map(fromScript),
        ...placeOf(file, program),
        isScript: true,
      });
    }
    const [, database] = sqliteHostOf(this.#layout.hosts) ?? [];
    if (database !== undefined) return (host) => endStep(host, file, executeOnSqlite(host, database, scriptIn(file)));
    const [name, definition] = serverFor("sql", this.#layout.hosts)!; // validation ensures that an .sql file has a server
    const sql = scriptIn(file);
    const server = this.#layout.server(name);
    const scripts = (): string[] =>
      this.#setup
        .map(fileOf)
        .filter((each) => each.endsWith(".sql"))
        .map(scriptIn);
    const { runScript } = SERVERS[definition.server];
    const folder = runAs(null, () => manifestFolder(path.dirname(entry))) ?? path.dirname(entry);
    const script = { sql, file, folder, read: scriptIn, env, scripts };
    return async (host) => endStep(host, file, await runScript!(host, server, script));
  }

  #listening({ name, port }: Node, net: Net, onReady?: () => void): Net {
    return {
      ...net,
      listen: (wanted, accept, options) => {
        if (wanted === port) {
          this.#ready.add(name);
          onReady?.();
        }
        return net.listen(wanted, accept, options);
      },
    };
  }

  #supervised(host: Host, node: Node, isSetup: boolean): Host {
    const connections = new Connections(host, this.#layout);
    const { mustRun = true } = node.definition as ProgramHost;
    const startedUs = host.clock.monotonicUs();
    let isStopping = false;
    const restartLater = (reason: string): void => {
      const hasRunLong = host.clock.monotonicUs() - startedUs >= BACKOFF_US.max;
      const beforeUs = hasRunLong ? 0 : (this.#backoffUs.get(node.name) ?? 0);
      this.#backoffUs.set(node.name, Math.min(BACKOFF_US.max, Math.max(BACKOFF_US.min, beforeUs * 2)));
      this.#backingOff.add(node.name);
      host.exit(reason);
    };
    const probeLater = (): Timer =>
      host.timers.after(START_US_MAX, () => {
        if (connections.isSilentFor(START_US_MAX)) restartLater("it waited too long for its server while starting");
        // A program that only logs its connection error has nothing left to do, so under real Node it would exit.
        else if (connections.isCutOff) restartLater("it could not reach its server");
        else probe = probeLater();
      });
    let probe = node.port === null || isSetup ? null : probeLater();
    let awaitsPort = node.port !== null || isSetup;
    const isStartDisturbed =
      this.startup === null ? () => false : watchStartup(this.startup, node.name, connections, () => awaitsPort);
    const netOf = (each: Host): Net =>
      this.#listening(node, connections.netOf(each), () => {
        awaitsPort = false;
        probe?.cancel();
      });
    /** Reports an uncaught error, and returns true unless an unreachable server explains it. */
    const failsByCrash = (error: unknown): boolean => {
      if (this.onEnd === null) return !connections.explains(awaitsPort && isStartDisturbed(), error);
      this.onEnd(node.name, `uncaught ${String(error)}`);
      return false;
    };
    // As in a container, the children of a program end with it.
    const self = currentProcess();
    self?.onEnd(() => {
      for (const child of descendantsOf(self.machine.processes, host.name))
        child.host.end("kill", "its program has ended");
    });
    return hostWith(
      watchingChildren(host, (child) => hostWith(child, { net: netOf(child), failsByCrash })),
      {
        net: netOf(host),
        onStop: (handler) =>
          host.onStop(() => {
            isStopping = true;
            return handler();
          }),
        onUncaught: (handler) =>
          host.onUncaught((error, rejected) => {
            if (handler(error, rejected)) return true;
            if (failsByCrash(error)) return false;
            process.stderr.write(`Uncaught ${String(error)}\n`);
            restartLater("it could not reach its server");
            return true;
          }),
        exit: (reason) => {
          if (isStopping) return host.exit(reason);
          if (isSetup && reason === "process.exit(0)") {
            if (this.#migrator === node.name) this.#migrationsDone++;
            else this.#setupDone++;
            syncDatabases(this.disks.get(node.name)!);
            return host.exit(SETUP_DONE);
          }
          const what = this.#migrator === node.name ? "A migration" : isSetup ? "The setup" : node.name;
          const mayEnd = connections.explains(isStartDisturbed()) || (!mustRun && !isSetup);
          if (this.onEnd !== null && mustRun) this.onEnd(node.name, reason);
          else host.always(mayEnd, "guest-runs", () => `${what} ended by itself, with ${reason}.`);
          restartLater(reason);
        },
      },
    );
  }
}

/**
 * Returns the root and working directory in which `npm start` would run the program, or a setup script. In a workspace,
 * the directory is below /app, which also holds the shared packages. A setup tool in node_modules runs where the
 * program does. If the program itself is such a tool, it runs in `root`.
 */
function placeOf(file: string, { entry, root }: ProgramHost): Pick<GuestOptions, "root" | "cwd"> {
  if (root !== undefined && isInPackages(entry) && isInPackages(file)) return { root, cwd: GUEST_ROOT };
  const isTool = file !== entry && isInPackages(file);
  const shared = isTool ? programOf(entry, root).project.root : root;
  const given = shared !== undefined && (file === entry || isWithin(file, shared)) ? { root: shared } : {};
  const { project, entry: real } = isTool ? programOf(entry, shared) : programOf(file, given.root);
  const folder = runAs(null, () => manifestFolder(path.dirname(real)));
  return { ...given, cwd: folder !== null && isWithin(folder, project.root) ? project.guestPath(folder)! : GUEST_ROOT };
}

function endStep(host: Host, file: string, answer: object): void {
  if ("error" in answer) process.stderr.write(`${path.basename(file)}: ${answer.error}\n`);
  host.exit(`process.exit(${"error" in answer ? 1 : 0})`);
}

function scriptIn(file: string): string {
  touch(file);
  return runAs(null, () => readTextFile(file, { bytesMax: SETUP_BYTES_MAX })).split(DOWN_SECTION)[0]!;
}
