/**
 * Runs a Postgres server on a Unix socket. For each run, it restarts from a saved data directory (an image), so that
 * even object ids and transaction ids are deterministic.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Installed } from "../../../runtime/packages/installed.ts";
import { poll, ServerError } from "../../kit/channel.ts";
import { DataDirectory, isAlive, createOnce } from "../../kit/image.ts";
import { ProcessSupervisor } from "../../kit/process-supervisor.ts";
import { Backend } from "./backend.ts";
import { catalogSql, OWN_DATABASE, padded, TURN_FILE, type Turn, turnText, WAKE_FILE } from "./catalog.ts";
import { configuration } from "./settings.ts";

/** The reason why a backend is blocked: it waits for a lock, or it sleeps. */
export type Block =
  | { readonly on: "lock"; readonly lock: string; readonly holders: readonly number[] }
  | { readonly on: "sleep"; readonly us: number };

export type Signal = { readonly signal: "cancel" | "terminate"; readonly pid: number };

const INITDB = ["--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync", "--wal-segsize=1"];
/**
 * The candidates for LC_CTYPE; the first that exists is used. Collation is always "C", so text sorts by bytes on every
 * machine.
 */
const CHARACTER_TYPES = ["C.UTF-8", "en_US.UTF-8", "C"];
/**
 * The SQL that recreates the initial databases as copies of template1, so that all of them have the replaced functions.
 */
const COPIES = [
  "ALTER DATABASE template0 IS_TEMPLATE false",
  ...["template0", "postgres"].map((name) => `DROP DATABASE ${name}`),
  "CREATE DATABASE template0 IS_TEMPLATE true ALLOW_CONNECTIONS false",
  ...["postgres", OWN_DATABASE].map((name) => `CREATE DATABASE ${name}`),
];
const START_MS_MAX = 60_000;
/** The real time before which the log is not checked, because no backend can have logged a wait that early. */
const LOG_CHECK_DELAY_MS = 1;
/** The real time without a reply after which Seedbed queries what a backend is waiting for. */
const SILENT_MS = 2_000;
const SLEEP_US_MAX = 1e14;
/** The wait events for another session that Postgres does not log, each with its description for an error message. */
const UNLOGGED_WAITS: { readonly [event: string]: string } = {
  SafeSnapshot: "a deferrable transaction waits for others",
  BufferPin: "VACUUM waits for an open cursor",
  ProcSignalBarrier: "a database is dropped or moved while a session waits for a lock",
  Lock: "a session waits for a lock after it has changed how Postgres logs that",
};

/**
 * Returns the cache key of the empty data directory. It changes with the installation and with everything used to
 * initialize the directory.
 */
export function imageName({ folder, version, major }: Installed): string {
  const recipe = JSON.stringify([folder, INITDB, COPIES, catalogSql(major), configuration([], major)]);
  return `postgres-${version}-${createHash("sha256").update(recipe).digest("hex").slice(0, 16)}`;
}

export class Cluster {
  readonly installed: Installed;
  readonly data: DataDirectory;
  readonly #supervisor: ProcessSupervisor = new ProcessSupervisor("postgres", "QUIT");
  readonly #backends: Set<Backend> = new Set();
  #own: Backend | null = null;
  #turnFile: number | null = null;
  #isRunning = false;
  #signals: Signal[] = [];

  constructor(installed: Installed) {
    this.installed = installed;
    this.data = new DataDirectory(path.join(this.#supervisor.directory, "data"), (file) =>
      this.#supervisor.chown(file),
    );
  }

  /**
   * Returns the path of an initialized data directory without user data. `initdb` runs once for all processes that
   * share `cache`.
   */
  emptyImage(cache: string): string {
    const home = path.join(cache, imageName(this.installed));
    const image = path.join(home, "data");
    return createOnce(
      home,
      () => (fs.existsSync(image) ? image : null),
      (scratch) => {
        this.#initialize();
        this.save(scratch);
        fs.renameSync(scratch, image);
      },
    )!;
  }

  start(image: string, settings: readonly (readonly [string, string])[]): void {
    this.data.restore(image);
    this.#launch(settings, OWN_DATABASE);
  }

  /**
   * Stops the server. The default signal skips the checkpoint, so that few files change and the next restore is fast.
   */
  stop(signal: "QUIT" | "INT" = "QUIT"): void {
    if (this.#isRunning) this.#supervisor.stop(signal);
    for (const backend of this.#backends) backend.abandon();
    if (this.#turnFile !== null) fs.closeSync(this.#turnFile);
    this.#backends.clear();
    [this.#isRunning, this.#own, this.#turnFile, this.#signals] = [false, null, null, []];
  }

  /** Shuts the server down cleanly, and copies its data directory to `image`. */
  save(image: string): void {
    this.stop("INT");
    fs.cpSync(this.data.path, image, { recursive: true });
  }

  connect(parameters: { readonly [name: string]: string }, version?: number): Backend {
    const backend = new Backend(path.join(this.#supervisor.directory, ".s.PGSQL.5432"), parameters, version);
    this.#backends.add(backend);
    return backend;
  }

  disconnect(backend: Backend): void {
    if (this.#backends.delete(backend)) backend.close();
  }

  /** Runs SQL on Seedbed's own connection, and returns the first column of each row. */
  query(sql: string): string[] {
    return this.#own!.query(sql);
  }

  /** Writes the simulated times and ids that the replaced SQL functions read. Call it before letting a backend run. */
  setTurn(turn: Turn): void {
    fs.writeSync(this.#turnFile!, turnText(turn), 0);
  }

  /** For each of these backend process ids, returns the ids of the processes that block it. */
  holdersOf(pids: readonly number[]): number[][] {
    const lists = this.query(`SELECT pg_blocking_pids(pid) FROM unnest(ARRAY[${pids}]) pid`);
    return lists.map((list) => [...new Set(list.match(/\d+/g))].map(Number));
  }

  /**
   * Returns the `blocked` callback for `Backend.receive`, which detects a sleep or a lock wait from the server's log. A
   * backend that waits for a lock is suspended until `resume` is called.
   */
  watch({ pid }: Backend): (elapsedMs: number) => Block | undefined {
    let silentMs = SILENT_MS;
    return (elapsedMs) => {
      if (elapsedMs < LOG_CHECK_DELAY_MS) return undefined;
      for (const line of this.#newLines()) {
        const [, own, seconds, lock] =
          /^(\d+) LOG: {2}(?:seedbed sleep (\S+)|process \d+ still waiting for (.*) after)/.exec(line) ?? [];
        if (Number(own) !== pid) continue;
        if (seconds !== undefined)
          return { on: "sleep", us: Math.min(SLEEP_US_MAX, Math.ceil(Number(seconds) * 1e6) || 0) };
        const [holders] = this.holdersOf([pid]) as [number[]];
        // Skip a stale log line. A backend that a signal has woken logs its wait twice, so the line may describe an
        // earlier wait.
        if (holders.length === 0) continue;
        this.#supervisor.freeze(pid);
        return { on: "lock", lock: lock!, holders };
      }
      if (elapsedMs < silentMs) return undefined;
      const wait = this.#unloggedWaitOf(pid, silentMs > 4 * SILENT_MS);
      silentMs += SILENT_MS;
      if (wait !== undefined)
        throw new ServerError(`Seedbed cannot simulate that ${wait}`, "Avoid it in the scenario.");
      return undefined;
    };
  }

  /**
   * Lets a blocked backend continue, first sending it `signal` if that is not null. `turn` is the id of the turn in
   * which it blocked.
   */
  resume({ pid }: Backend, turn: number, signal: "SIGINT" | "SIGTERM" | null): void {
    this.#newLines();
    if (signal !== null) process.kill(pid, signal);
    else fs.writeFileSync(path.join(this.data.path, WAKE_FILE), padded(turn), { flag: "r+" });
    this.#supervisor.thaw(pid);
  }

  /** Returns and clears the calls of pg_cancel_backend and pg_terminate_backend that the server has logged. */
  takeSignals(): readonly Signal[] {
    this.#newLines();
    return this.#signals.splice(0);
  }

  #newLines(): readonly string[] {
    const lines = this.#supervisor.newLines();
    for (const line of lines) {
      const [, signal, pid] = /^\d+ LOG: {2}seedbed (cancel|terminate) (\d+)/.exec(line) ?? [];
      if (signal !== undefined) this.#signals.push({ signal: signal as Signal["signal"], pid: Number(pid) });
    }
    return lines;
  }

  /**
   * Describes the backend's wait if it is one that Postgres does not log. Lock waits count only with `countsLocks`,
   * because on a busy machine an ordinary lock wait may be seen just before it is logged.
   */
  #unloggedWaitOf(pid: number, countsLocks: boolean): string | undefined {
    const event = `CASE wait_event_type WHEN 'Lock' THEN 'Lock' ELSE wait_event END`;
    const [found = ""] = this.query(`SELECT ${event} FROM pg_stat_get_activity(${pid})`);
    return found === "Lock" && !countsLocks ? undefined : UNLOGGED_WAITS[found];
  }

  #initialize(): void {
    const { folder, major } = this.installed;
    this.data.remove();
    const initdb = [path.join(folder, "initdb"), "-D", "data", ...INITDB];
    if (!CHARACTER_TYPES.some((type) => this.#supervisor.run([...initdb, `--lc-ctype=${type}`]))) {
      const user = this.#supervisor.owner === undefined ? "" : ' As root, Seedbed runs it as the user "nobody".';
      throw new ServerError(
        `initdb failed: ${this.#supervisor.logTail}`,
        `Check the installation in ${folder}.${user}`,
      );
    }
    this.#launch([], "template1");
    for (const sql of [catalogSql(major), "VACUUM FREEZE ANALYZE", ...COPIES]) this.query(sql);
  }

  #launch(settings: readonly (readonly [string, string])[], database: string): void {
    const supervisor = this.#supervisor;
    supervisor.write("data/postgresql.conf", configuration(settings, this.installed.major));
    supervisor.write(`data/${WAKE_FILE}`, padded(-1));
    this.#turnFile = fs.openSync(supervisor.write(`data/${TURN_FILE}`, ""), "r+");
    this.setTurn({ transactionUs: 0, statementUs: 0, nowUs: 0, bootUs: 0, pid: 0, name: 0 });
    const pid = supervisor.start([path.join(this.installed.folder, "postgres"), "-D", "data"]);
    this.#isRunning = true;
    const isReady = poll((elapsedMs) => {
      const lines = supervisor.newLines();
      if (lines.some((line) => line.includes("ready to accept connections"))) return true;
      return elapsedMs > START_MS_MAX || !isAlive(pid) || lines.some((line) => line.includes("FATAL: "))
        ? false
        : undefined;
    });
    if (!isReady) {
      const log = supervisor.logTail.replace(/(?:\d{4}-\S+ \S+ \w+ \[\d+\]|\d+) (?=[A-Z]+:)/g, "");
      throw new ServerError(`Postgres did not start: ${log}`, "Check the flags of the server, and its installation.");
    }
    this.#own = this.connect({ user: "postgres", database });
    this.#own.untilReady();
  }
}
