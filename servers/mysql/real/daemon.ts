/**
 * Runs a MySQL or MariaDB process on a Unix socket. For each run, it restarts from a saved data directory (an image).
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { poll, ServerError } from "../../kit/channel.ts";
import { DataDirectory, isAlive, createOnce } from "../../kit/image.ts";
import { ProcessSupervisor } from "../../kit/process-supervisor.ts";
import { Backend } from "./backend.ts";
import type { InstalledMysql } from "./installed.ts";
import { flagsFor } from "./settings.ts";
import { zoneStatements } from "./zones.ts";

/** Describes the lock that a statement waits for. */
export type Wait = {
  readonly on: "row" | "table";
  /** Identifies the lock: two waits for the same lock have the same value. */
  readonly place: string;
  /** True if the waiting transaction may hold row locks itself. */
  readonly hasLocks: boolean;
  /** InnoDB's measure of the waiting transaction's size: its changed rows and its lock structures. */
  readonly weight: number;
  /** If the statement waits for a shared row lock, the name of the row's table. */
  readonly sharedIn?: string | undefined;
};

const LOCK_WAIT = /^LOCK WAIT (\d+) lock struct.* (\d+) row lock\(s\)(?:.*undo log entries (\d+))?/m;
const SHARED_WAIT = /^RECORD LOCKS .* of table `[^`]*`\.`([\w$]+)`.* lock mode S .*waiting$/m;
const SLOW_START_MS = 3_000;
const START_MS_MAX = 60_000;
/**
 * Minimum interval between queries for lock waits. MariaDB refreshes its cached lock tables only after they have gone
 * unread for this long.
 */
export const LOCKS_CACHED_MS = 105;
export const WAITS: { readonly mariadb: string; readonly mysql: string } = {
  mariadb: `SELECT waiter.trx_mysql_thread_id, holder.trx_mysql_thread_id FROM information_schema.innodb_lock_waits
    JOIN information_schema.innodb_trx waiter ON waiter.trx_id = requesting_trx_id
    JOIN information_schema.innodb_trx holder ON holder.trx_id = blocking_trx_id`,
  // Find the holder through its table lock: the thread named in a row lock is the one that made the lock explicit,
  // which need not be its holder.
  mysql: `SELECT waiter.processlist_id, holder.processlist_id FROM performance_schema.data_lock_waits
    JOIN performance_schema.threads waiter ON waiter.thread_id = requesting_thread_id
    JOIN performance_schema.data_locks held ON held.engine_transaction_id = blocking_engine_transaction_id
      AND held.lock_type = 'TABLE'
    JOIN performance_schema.threads holder ON holder.thread_id = held.thread_id`,
};

/** Returns the cache key of the empty data directory. It depends on the server's version, path, flags and time zones. */
export function imageName(installed: InstalledMysql): string {
  const recipe = JSON.stringify([installed.server, flagsFor(installed), zoneStatements()]);
  return `mysql-${installed.version}-${createHash("sha256").update(recipe).digest("hex").slice(0, 16)}`;
}

export function initializerOf({ server, installer }: InstalledMysql): string[] {
  return installer === null
    ? [server, "--no-defaults", "--initialize-insecure"]
    : [installer, "--no-defaults", "--auth-root-authentication-method=normal", "--skip-test-db"];
}

export class Daemon {
  readonly installed: InstalledMysql;
  /** The first database that a program has connected to in this run. */
  mainDatabase: string | undefined;
  readonly #supervisor: ProcessSupervisor = new ProcessSupervisor("mysql", "KILL");
  readonly #data: DataDirectory;
  readonly #backends: Set<Backend> = new Set();
  #own: Backend | null = null;
  #isRunning = false;
  #locksReadMs = Number.NEGATIVE_INFINITY;

  constructor(installed: InstalledMysql) {
    this.installed = installed;
    this.#data = new DataDirectory(path.join(this.#supervisor.directory, "data"), (file) =>
      this.#supervisor.chown(file),
    );
  }

  /**
   * Returns the path of an initialized data directory without user data. It is created once for all processes that
   * share `cache`.
   */
  emptyImage(cache: string): string {
    const home = path.join(cache, imageName(this.installed));
    const image = path.join(home, "data");
    const make = (scratch: string): void => {
      this.#initialize();
      this.#launch([]);
      for (const sql of zoneStatements()) this.#own!.query(sql);
      this.save(scratch);
      fs.renameSync(scratch, image);
    };
    return createOnce(home, () => (fs.existsSync(image) ? image : null), make)!;
  }

  /** Starts the server from `image`, a saved data directory. */
  start(image: string, flags: readonly string[]): void {
    // Always restore the redo log: MariaDB may write it through a memory mapping, which does not update its
    // modification time.
    fs.rmSync(path.join(this.#data.path, "ib_logfile0"), { force: true });
    this.#data.restore(image);
    this.#launch(flags);
    // Hold a snapshot open, so that InnoDB cannot purge deleted rows in the background. Purging would change which rows
    // later statements lock.
    this.#own!.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ");
    this.#own!.query("START TRANSACTION WITH CONSISTENT SNAPSHOT");
  }

  stop(signal: "KILL" | "TERM" = "KILL"): void {
    for (const backend of this.#backends) this.disconnect(backend);
    if (this.#isRunning) this.#supervisor.stop(signal);
    [this.#isRunning, this.#own, this.mainDatabase] = [false, null, undefined];
  }

  /** Shuts the server down cleanly, and copies its data directory to `image`. */
  save(image: string): void {
    this.stop("TERM");
    fs.cpSync(this.#data.path, image, { recursive: true });
  }

  connect(): Backend {
    const backend = new Backend(path.join(this.#supervisor.directory, "socket"));
    this.#backends.add(backend);
    return backend;
  }

  disconnect(backend: Backend): void {
    if (this.#backends.delete(backend)) backend.close();
  }

  /** Returns the lock that the connection's statement is waiting for, or undefined if it is not waiting. */
  waitOf({ id }: Backend): Wait | undefined {
    const status = this.#own!.query("SHOW ENGINE INNODB STATUS")[0]![2]!;
    // Skip the text before the list of transactions, because its section on the latest foreign key error also names a
    // thread id.
    const transactions = status.split("\n---TRANSACTION ").slice(1);
    const transaction = transactions.find((each) => each.includes(` thread id ${id}, OS thread`));
    const [, structures, rows, changes] = LOCK_WAIT.exec(transaction ?? "") ?? [];
    if (rows !== undefined) {
      const place = transaction!.match(/(?<=page no |heap no )\d+/g)?.join() ?? "";
      const weight = Number(structures) + Number(changes ?? 0);
      const sharedIn = SHARED_WAIT.exec(transaction!)?.[1];
      return { on: "row", place, hasLocks: Number(rows) > 1 || changes !== undefined, weight, sharedIn };
    }
    const state = this.#own!.query("SHOW PROCESSLIST").find(([each]) => Number(each) === id)?.[6] ?? "";
    return /^Waiting for .* lock$/.test(state) ? { on: "table", place: state, hasLocks: false, weight: 0 } : undefined;
  }

  /** Maps the id of each connection that waits for a row lock to the sorted ids of the connections that block it. */
  holders(): Map<number, number[]> {
    const isMariadb = this.installed.installer !== null;
    if (isMariadb) poll(() => (performance.now() - this.#locksReadMs > LOCKS_CACHED_MS ? true : undefined));
    const holders = new Map<number, number[]>();
    const pairs = this.#own!.query(WAITS[isMariadb ? "mariadb" : "mysql"]).map((row) => row.map(Number));
    this.#locksReadMs = performance.now();
    for (const [waiter, holder] of pairs.sort((x, y) => x[1]! - y[1]!))
      holders.set(waiter!, [...new Set([...(holders.get(waiter!) ?? []), holder!])]);
    return holders;
  }

  /** True if a table with this name, which needs no quoting, has a foreign key to itself. */
  refersToItself(table: string): boolean {
    const keys = "SELECT 1 FROM information_schema.referential_constraints";
    return this.#own!.query(`${keys} WHERE table_name = '${table}' AND referenced_table_name = '${table}'`).length > 0;
  }

  /** Makes the connection's running statement fail. Its transaction stays open, and keeps its locks. */
  interrupt({ id }: Backend): void {
    this.#own!.query(`KILL QUERY ${id}`);
  }

  #initialize(): void {
    const { folder } = this.installed;
    this.#data.remove();
    const program = initializerOf(this.installed);
    if (this.#supervisor.run([...program, ...this.#places(), ...flagsFor(this.installed)])) return;
    const user = this.#supervisor.owner === undefined ? "" : ' As root, Seedbed runs it as the user "nobody".';
    throw new ServerError(
      `${path.basename(program[0]!)} failed: ${this.#supervisor.logTail}`,
      `Check the installation in ${folder}.${user}`,
    );
  }

  #places(): string[] {
    return [`--datadir=${this.#data.path}`, `--tmpdir=${this.#supervisor.directory}`];
  }

  #launch(given: readonly string[]): void {
    const supervisor = this.#supervisor;
    const listening = [
      "--skip-networking",
      `--socket=${supervisor.directory}/socket`,
      `--pid-file=${supervisor.directory}/pid`,
    ];
    // Remove the socket's lock file, because MySQL refuses to start if the process id in it is in use.
    fs.rmSync(`${supervisor.directory}/socket.lock`, { force: true });
    const flags = [...this.#places(), ...listening, ...flagsFor(this.installed, given)];
    const pid = supervisor.start([this.installed.server, "--no-defaults", ...flags]);
    this.#isRunning = true;
    const errors: string[] = [];
    const isReady = poll((elapsedMs) => {
      const lines = supervisor.newLines();
      errors.push(...lines.flatMap((line) => /\[ERROR\](?: \[\S+\])* (.*)/.exec(line)?.[1] ?? []));
      if (lines.some((line) => line.includes("ready for connections"))) return true;
      // Make the supervising shell run a program, which reaps the server if it has exited. Until then, `isAlive` would
      // still report it as alive.
      if (errors.length > 0 || elapsedMs > SLOW_START_MS) supervisor.run(["sleep", "0.05"]);
      return elapsedMs > START_MS_MAX || !isAlive(pid) ? false : undefined;
    });
    if (!isReady)
      throw new ServerError(
        `MySQL did not start: ${errors[0]?.replaceAll(supervisor.directory, "…") ?? supervisor.logTail}`,
        "Check the flags of the server, and its installation.",
      );
    this.#own = this.connect();
    this.#own.logIn();
  }
}
