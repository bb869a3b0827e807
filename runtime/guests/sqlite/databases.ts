/** The SQLite of one boot of a guest. It starts when the program first opens a database. */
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

/** `file` is empty for a database in memory. */
export type Executed = { readonly file: string; readonly text: string; readonly outcome: string };

/** Follows the statements of a host. */
export type Watcher<Gated = unknown, Caller = unknown> = {
  /** The result is called with the outcome. `gated` is what `gate` has returned for it. It may throw SqliteFailure. */
  onStatement(connection: Connection, text: string, site: string | undefined, gated?: Gated): (outcome: string) => void;
  /** Called before a thread takes up a statement. It may call `pass` in a later event. */
  gate(text: string, site: string | undefined, caller: Caller, pass: () => void): Gated | undefined;
  /** On whose behalf the program is running. `resume` gets it back before the result of the work that starts now. */
  caller(): Caller;
  resume(caller: Caller): void;
  /** Whether it wants the lines of the program that send statements. */
  wantsSites(): boolean;
};

/** What a host's disk has of SQLite, over all of its boots. */
export type SqliteOnDisk = {
  /** The databases that programs have used, in that order. */
  readonly files: Set<string>;
  /** Of the latest boot that has used SQLite. A watcher clears it when that boot ends. */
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
  /** The line that has asked for the work which a thread does now. */
  #site: string | undefined;
  #gated: unknown;
  #threadFreeUs = 0;

  /** `fs` is the guest's node:fs. */
  constructor(boot: Boot, fs: Internal, cwd: () => string) {
    const { host } = boot;
    const nowMs = () => host.clock.wallUs() / 1000;
    const randomByte = () => host.random.below(256);
    this.vfs = new Vfs({ files: guestFiles(fs, cwd), nowMs, randomByte });
    this.#boot = boot;
    this.#channel = host.channel(SQLITE_STATEMENT);
    this.#disk = sqliteOn(systemCallsOf(host.disk).fileSystem);
    this.#disk.databases = this;
    // The disk outlives the boot, and must not keep its memory.
    eventHooks().afterBoot.push(() => Object.assign(this.#disk, { databases: null }));
  }

  get incarnation(): number {
    return this.#boot.host.boot.incarnation;
  }

  refuse(what: string): never {
    const remedy = "turn this feature of the program off.";
    const why = { property: SQLITE, cause: `${what} cannot run in a simulation`, remedy: `T${remedy.slice(1)}` };
    // The program may catch the error, and answer with 500.
    this.#boot.host.observe(UNDECIDED, (): Undecided => why);
    throw new GuestError(what, remedy);
  }

  onOpen(connection: Connection): void {
    if (connection.path !== "") this.#disk.files.add(connection.path);
    this.#numbers.set(connection, ++this.#count);
  }

  announce(connection: Connection, textOf: () => string): ((outcome: string) => void) | null {
    const { host } = this.#boot;
    const { watcher } = this.#disk;
    const file = connection.path;
    let text: string | undefined;
    const lazily = (): string => (text ??= oneLine(textOf()));
    const site = this.#site ?? this.#siteNow();
    // The fields of a decoded write to a connection, which explanations read.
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

  /** The same work. Its statements belong to the line that was running at the first call. */
  located<T>(work: Work<T>): Work<T> {
    if (!this.#origins.has(work))
      this.#origins.set(work, { site: this.#siteNow(), caller: this.#disk.watcher?.caller() });
    return work;
  }

  /** Does the work in a later event, as a thread would. `text` is its statement, if it has one. */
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
