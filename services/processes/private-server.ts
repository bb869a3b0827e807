/**
 * Runs a private instance of an installed server, with its own data and its own sandbox. It starts when it is first
 * needed.
 */
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Installed } from "../../runtime/packages/installed.ts";
import { SERVERS, type ServerName } from "../../servers/kinds.ts";
import { APP, type Rows, type Standalone } from "../../servers/kit/standalone.ts";
import type { Address, ConnectionHandlers, Host } from "../../sim/host.ts";
import { bound, readOnly, withSystem } from "./isolation.ts";
import { type Link, linkOver } from "./link.ts";
import { endText, Sandbox } from "./sandbox.ts";
import { copy, remove, scratchFolder } from "./scratch.ts";
import { TimeLimitError, WAIT_MS_MAX, WORK_MS_MAX, within } from "./time-limit.ts";
import { inheritedVariables, toolchainOf } from "./visible.ts";
import { demandUnix } from "../../runtime/files/platform.ts";

/** The options of a private server. `image` is a folder of data that `save` returned, or undefined to start empty. */
type Options = {
  readonly host: Host;
  readonly isIsolated: boolean;
  readonly image: string | undefined;
  readonly isAlias: boolean;
  readonly onFailure: (error: Error) => void;
};

const NOBODY = 65_534;
const START = { pollUs: 10_000, pollsMax: 6_000 };

export class PrivateServer {
  readonly address: Address;
  readonly standalone: Standalone;
  readonly #kind: ServerName;
  readonly #title: string;
  readonly #options: Options;
  readonly #folder: string = scratchFolder();
  readonly #statements: Map<string, Promise<unknown>> = new Map();
  /** Maps each database name that a program has requested to the database that it is connected to. */
  readonly #databases: Map<string, Promise<string>> = new Map();
  #sandbox: Promise<Sandbox> | undefined;
  #started: Promise<void> | undefined;
  #ended: Promise<unknown> | undefined;
  #waitsAskedUs = 0;

  constructor(kind: ServerName, options: Options) {
    this.#kind = kind;
    this.#title = `The private ${SERVERS[kind].title}`;
    this.#options = options;
    this.address = { host: kind, port: SERVERS[kind].port };
    this.standalone = SERVERS[kind].standalone!;
  }

  /** Starts the server unless it has already been started. Rejects with UsageError if it fails to start. */
  start(): Promise<void> {
    this.#started ??= this.#start();
    return this.#started;
  }

  /**
   * Opens a connection to the server. `isOwn` means that the client is Seedbed itself, which gets the application's
   * database if it names none.
   */
  async connect(make: (link: Link) => ConnectionHandlers, isOwn: boolean): Promise<Link> {
    await this.start();
    const socket = net.connect(path.join(this.#folder, this.standalone.socket));
    // Seedbed's own connections carry one request each, so a long silence means that the server hangs.
    if (isOwn)
      socket.setTimeout(WAIT_MS_MAX, () =>
        this.#options.onFailure(new TimeLimitError(`${this.#title} did not reply`, WAIT_MS_MAX)),
      );
    const once = (sql: string): Promise<unknown> =>
      this.#statements.get(sql) ?? this.#statements.set(sql, this.#query(sql)).get(sql)!;
    return linkOver(socket, this.address, make, (wires) =>
      this.standalone.logIn({ ...wires, once, databaseFor: (named) => this.#databaseFor(named, isOwn) }),
    );
  }

  /** Returns the server's current lock waits, as pairs of session ids: the waiter, then the holder of the lock. */
  async waits(): Promise<number[][]> {
    const { sql } = this.standalone;
    const { clock, timers } = this.#options.host;
    if (sql === undefined) return [];
    await timers.sleep(Math.max(0, this.#waitsAskedUs + sql.waitsApartUs - clock.monotonicUs()));
    const rows = await this.#query(sql.waits());
    this.#waitsAskedUs = clock.monotonicUs();
    return rows.map((row) => row.map(Number));
  }

  /** Shuts the server down, and returns a folder with its data. Returns undefined if the server never started. */
  async save(): Promise<string | undefined> {
    if (this.#started === undefined) return undefined;
    await this.#started;
    await (await this.#sandbox)!.call("signal", "serve", this.standalone.stopSignal);
    await within(WAIT_MS_MAX, `${this.#title} did not shut down`, this.#ended!);
    const image = scratchFolder();
    fs.renameSync(path.join(this.#folder, "data"), path.join(image, "data"));
    return image;
  }

  async close(): Promise<void> {
    this.#started = Promise.resolve();
    await (await this.#sandbox)?.close();
    await remove(this.#folder);
  }

  async #start(): Promise<void> {
    const { host, isIsolated, image } = this.#options;
    const folder = this.#folder;
    const visible = withSystem([toolchainOf(requireInstalled(this.#kind).folder)]);
    const uid = !isIsolated && process.getuid?.() === 0 ? NOBODY : undefined;
    const mounts = isIsolated ? [...visible.flatMap((each) => readOnly(each)), bound("--bind", folder, folder)] : null;
    this.#sandbox = Sandbox.open({ mounts, uid });
    const sandbox = await this.#sandbox;
    if (image !== undefined) await copy(image, folder);
    if (uid !== undefined) fs.chownSync(folder, uid, uid);
    const env = { ...inheritedVariables(), LANG: "C" };
    const run = (name: "initialize" | "serve"): Promise<number | string> =>
      sandbox.run(name, this.standalone.commands(folder, this.#options.isAlias)[name], folder, env);
    const failure = (name: string, what: string): UsageError =>
      new UsageError([`${this.#title} ${what}.`, ...sandbox.lastOutputOf(name)].join("\n"));
    const initialize = (): Promise<unknown> =>
      within(WORK_MS_MAX, `${this.#title} was not initialized`, run("initialize"));
    if (image === undefined && (await initialize()) !== 0) throw failure("initialize", "could not be initialized");
    let end: string | undefined;
    this.#ended = run("serve")
      .then(endText, String)
      .then((text) => {
        end = text;
      });
    for (let polls = 0; !this.standalone.ready.test(sandbox.outputOf("serve")); polls++) {
      if (end !== undefined || polls > START.pollsMax) throw failure("serve", end ?? "did not start");
      await host.timers.sleep(START.pollUs);
    }
  }

  #query(sql: string): Promise<Rows> {
    return this.standalone.sql!.ask(this.#options.host, this.address, sql);
  }

  async #databaseFor(named: string, isOwn: boolean): Promise<string> {
    const { systemDatabases, databases, creation } = this.standalone.sql!;
    const existing = async (): Promise<string[]> =>
      (await this.#query(databases)).map(([name]) => name!).filter((name) => !systemDatabases.includes(name));
    if (isOwn && named === "") return [...this.#databases.values()][0] ?? (await existing())[0] ?? "";
    if (isOwn || named === "" || systemDatabases.includes(named)) return named;
    const choose = async (isFirst: boolean): Promise<string> => {
      const all = await existing();
      if (all.includes(named)) return named;
      // Use the prepared database: the migrations filled it through DATABASE_URL, but the program's code has another
      // name for it.
      if (isFirst && this.#options.image !== undefined && all.includes(APP)) return APP;
      for (const sql of creation(named)) await this.#query(sql);
      return named;
    };
    if (!this.#databases.has(named)) this.#databases.set(named, choose(this.#databases.size === 0));
    return this.#databases.get(named)!;
  }
}

/** Returns the installation of this kind of server. Throws UsageError if it is not installed. */
export function requireInstalled(kind: ServerName): Installed {
  demandUnix("A test of real processes");
  const { title, standalone } = SERVERS[kind];
  const installed = standalone!.installed();
  if (installed !== null) return installed;
  throw new UsageError(
    `The application needs the server programs of ${title}. Install them (apt install ${standalone!.packages}), ` +
      `or set SEEDBED_${kind.toUpperCase()}_BIN to their directory.`,
  );
}
