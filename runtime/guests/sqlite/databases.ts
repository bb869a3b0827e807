/** The SQLite state of one boot of a guest. It is created when the program first opens a database. */
import * as path from "node:path";
import type { FileSystem } from "../../../sim/disk/file-system.ts";
import { systemCallsOf } from "../../../sim/disk/system-calls.ts";
import type { Channel } from "../../../sim/host.ts";
import { eventHooks, guestCallSite, scrutiny } from "../../engine/event-hooks.ts";
import { SQLITE, SQLITE_STATEMENT, UNDECIDED, type Undecided } from "../../engine/undecided.ts";
import type { Boot } from "../boot.ts";
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import type { Connection, Owner } from "./connection.ts";
import { SqliteFailure } from "./failure.ts";
import { guestFiles } from "./files.ts";
import type { Work } from "./sqlite3-statement.ts";
import { Vfs } from "./vfs.ts";

/**
 * An executed SQLite statement and its outcome. `file` is the database's path, and is empty for an in-memory database.
 */
export type Executed = { readonly file: string; readonly text: string; readonly outcome: string };

/** Observes the SQLite statements of a host, and can delay those that run asynchronously. */
export type Watcher<Gated = unknown, Caller = unknown> = {
  /**
   * Called when a statement starts, with `gate`'s result as `gated`. Returns a callback for the outcome. It may throw
   * SqliteFailure.
   */
  onStatement(connection: Connection, text: string, site: string | undefined, gated?: Gated): (outcome: string) => void;
  /**
   * Called before an asynchronous statement runs. The statement waits until `pass` is called, which may be in a later
   * event.
   */
  gate(text: string, site: string | undefined, caller: Caller, pass: () => void): Gated | undefined;
  /**
   * Returns a token for the request that the program is serving. `resume` receives it again when asynchronous work
   * continues.
   */
  caller(): Caller;
  resume(caller: Caller): void;
  /** True if the watcher needs the source line from which each statement was issued. */
  wantsSites(): boolean;
};

/** The SQLite state associated with a host's disk, which persists across boots. */
export type SqliteOnDisk = {
  /** The paths of the database files that programs have opened, in order of first use. */
  readonly files: Set<string>;
  /** The SQLite state of the latest boot that used SQLite. It is reset to null when that boot ends. */
  databases: Databases | null;
  watcher: Watcher | null;
};

const THREAD_US = 50;
const RETRY_US = 5_000;
const TEXT_MAX = 2_000;

const disks = new WeakMap<FileSystem, SqliteOnDisk>();

export function sqliteOn(system: FileSystem): SqliteOnDisk {
  if (!disks.has(system)) disks.set(system, { files: new Set(), databases: null, watcher: null });
  return disks.get(system)!;
}

export class Databases implements Owner {
  readonly vfs: Vfs;
  readonly connections: Set<Connection> = new Set();
  readonly #boot: Boot;
  readonly #disk: SqliteOnDisk;
  readonly #channel: Channel<Executed>;
  readonly #numbers: WeakMap<Connection, number> = new WeakMap();
  readonly #origins: WeakMap<object, { readonly site: string | undefined; readonly caller: unknown }> = new WeakMap();
  #count = 0;
  /** The source line that issued the asynchronous work that is running now. */
  #site: string | undefined;
  #gated: unknown;
  #threadFreeUs = 0;

  /** `fs` is the guest's own node:fs, through which SQLite reaches the simulated disk. */
  constructor(boot: Boot, fs: Internal, cwd: () => string) {
    const { host } = boot;
    const nowMs = () => host.clock.wallUs() / 1000;
    const randomByte = () => host.random.below(256);
    this.vfs = new Vfs({ files: guestFiles(fs, cwd), nowMs, randomByte });
    this.#boot = boot;
    this.#channel = host.channel(SQLITE_STATEMENT);
    this.#disk = sqliteOn(systemCallsOf(host.disk).fileSystem);
    this.#disk.databases = this;
    // Drop the reference when the boot ends, because the disk outlives the boot and would otherwise retain its memory.
    eventHooks().afterBoot.push(() => Object.assign(this.#disk, { databases: null }));
  }

  get incarnation(): number {
    return this.#boot.host.boot.incarnation;
  }

  refuse(what: string, remedy = "turn this feature of the program off."): never {
    const sentence = remedy.replace(/^./, (letter) => letter.toUpperCase());
    const why = { property: SQLITE, cause: `${what} cannot run in a simulation`, remedy: sentence };
    // Also mark the run as undecided, because the program may catch the error and just respond with status 500.
    this.#boot.host.observe(UNDECIDED, (): Undecided => why);
    throw new GuestError(what, remedy);
  }

  onOpen(connection: Connection): void {
    if (connection.path !== "") this.#claim(connection.path);
    this.#numbers.set(connection, ++this.#count);
  }

  /** Registers a database file. Refuses one that another living process has opened, because locks are not shared. */
  #claim(file: string): void {
    const { process: self } = this.#boot;
    const other = self?.machine.databases.get(file);
    if (other !== undefined && other !== self && !other.hasEnded)
      this.refuse(
        `SQLite from several processes (${other.host.name} and ${this.#boot.host.name} open ${file})`,
        "let one process own the database, and the others call that process.",
      );
    self?.machine.databases.set(file, self);
    this.#disk.files.add(file);
  }

  announce(connection: Connection, textOf: () => string): ((outcome: string) => void) | null {
    const { host } = this.#boot;
    const { watcher } = this.#disk;
    const file = connection.path;
    let text: string | undefined;
    const lazily = (): string => (text ??= oneLine(textOf()));
    const site = this.#site ?? this.#siteNow();
    // Log the statement with the same fields as a decoded write to a network connection, so that `explain` can read it.
    const to = path.posix.basename(file) || ":memory:";
    const id = `${host.name}/${this.incarnation}/${this.#numbers.get(connection)}`;
    host.log("SQLite", () => ({ protocol: SQLITE, connection: id, to, requests: [lazily()], code: site }));
    if (watcher !== null || this.#channel.hasSubscribers) lazily();
    if (text === undefined) return null;
    const gated = this.#gated;
    this.#gated = undefined;
    const report = watcher?.onStatement(connection, textOf(), site, gated);
    return (whole) => {
      const outcome = oneLine(whole);
      host.log("SQLite", () => ({ protocol: SQLITE, connection: id, to, responses: [outcome] }));
      this.#channel.publish({ file, text: text!, outcome });
      report?.(outcome);
    };
  }

  /** Records the current source line and caller as the origin of `work`, unless it already has one. Returns `work`. */
  located<T>(work: Work<T>): Work<T> {
    if (!this.#origins.has(work))
      this.#origins.set(work, { site: this.#siteNow(), caller: this.#disk.watcher?.caller() });
    return work;
  }

  /**
   * Runs `work` in a later event, like a pool thread, and retries while it is blocked by a lock. `text` is its SQL, if
   * it has any.
   */
  inThread<T>(text: string | null, work: Work<T>, done: (failure: SqliteFailure | null, result: T) => void): void {
    const { host, soon } = this.#boot;
    const { site, caller } = this.#origins.get(this.located(work))!;
    let waitedUs = 0;
    let gated: unknown;
    const advance = (): void => {
      let step: IteratorResult<number, T>;
      this.#disk.watcher?.resume(caller);
      [this.#site, this.#gated] = [site, waitedUs === 0 ? gated : undefined];
      try {
        step = work.next(true);
        while (!step.done && waitedUs >= step.value) step = work.next(false);
      } catch (error) {
        if (!(error instanceof SqliteFailure)) throw error;
        [this.#site, this.#gated] = [undefined, undefined];
        done(error, undefined as T);
        return;
      }
      [this.#site, this.#gated] = [undefined, undefined];
      waitedUs += RETRY_US;
      if (step.done) done(null, step.value);
      else soon(advance, RETRY_US);
    };
    const start = (): void => {
      const nowUs = host.clock.monotonicUs();
      this.#threadFreeUs = Math.max(this.#threadFreeUs, nowUs) + THREAD_US;
      soon(advance, this.#threadFreeUs - nowUs);
    };
    if (text === null || this.#disk.watcher === null) start();
    else gated = this.#disk.watcher.gate(text, site, caller, start);
  }

  #siteNow(): string | undefined {
    return scrutiny().isTracingContents || this.#disk.watcher?.wantsSites() ? guestCallSite()?.() : undefined;
  }
}

function oneLine(text: string): string {
  const flat = text.replace(/\s+/g, " ").trim();
  return flat.length > TEXT_MAX ? `${flat.slice(0, TEXT_MAX - 1)}…` : flat;
}
