/**
 * A private mongod on a Unix socket, as a replica set of one member, since transactions need that. It takes a second to
 * start, so runs share the process: each drops the databases of the last, and gets session ids of its own.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Installed } from "../../../runtime/packages/installed.ts";
import { at, binary, type Document, document, long, type Value } from "../bson.ts";
import { Framer, isOk, message, nameOf, parse } from "../wire.ts";
import { Channel, poll, ServerError } from "../../kit/channel.ts";
import { isAlive } from "../../kit/image.ts";
import { Keeper } from "../../kit/keeper.ts";

export const SYSTEM_DATABASES: readonly string[] = ["admin", "config", "local"];
/** The field of each write command that holds its statements. */
export const STATEMENTS: ReadonlyMap<string, string> = new Map([
  ["insert", "documents"],
  ["update", "updates"],
  ["delete", "deletes"],
]);

const RUN_AGAIN = "Run the command again.";
const NEVER = 2_000_000_000;
const PARAMETERS = {
  // Nothing may happen because real time has passed.
  ttlMonitorEnabled: false,
  disableLogicalSessionCacheRefresh: true,
  transactionLifetimeLimitSeconds: NEVER,
  cursorTimeoutMillis: NEVER,
  maxTransactionLockRequestTimeoutMillis: -1,
  // A plan must not depend on the queries before it.
  internalQueryDisablePlanCache: true,
  internalQueryFrameworkControl: "forceClassicEngine",
  // The files of dropped collections are kept for this long.
  minSnapshotHistoryWindowInSeconds: 1,
  diagnosticDataCollectionEnabled: false,
  enableFlowControl: false,
};
const FLAGS = [
  ...["--dbpath=data", "--nounixsocket", "--replSet=seedbed", "--oplogSize=64", "--syncdelay=5", "--quiet"],
  ...["--wiredTigerCacheSizeGB=0.25", "--wiredTigerEngineConfigString=log=(file_max=10MB,prealloc=false)"],
  ...Object.entries(PARAMETERS).map(([name, value]) => `--setParameter=${name}=${value}`),
];
const START_MS_MAX = 60_000;
/** Far beyond what a command of a test takes, also on a busy machine. */
const REPLY_MS_MAX = 120_000;
/** Sessions and the log only grow. */
const RUNS_MAX = 500;
const UUID = 4;

export class Mongod {
  readonly installed: Installed;
  /** The first database that the present run has used. */
  mainDatabase: string | null = null;
  readonly #keeper: Keeper = new Keeper("mongodb", "KILL");
  #channel: Channel | null = null;
  #hello: Document = new Map();
  #runs = 0;
  /** The real ids of the sessions of the present run. */
  readonly #sessions: Map<string, Document> = new Map();
  #sessionCount = 0;
  #probes = 0;

  constructor(installed: Installed) {
    this.installed = installed;
  }

  /** The server's own reply. */
  get hello(): Document {
    return this.#hello;
  }

  /** Begins a run without any data. */
  start(): void {
    if (++this.#runs % RUNS_MAX === 0) this.#kill();
    if (this.#channel === null) this.#launch();
    for (const $db of this.databases()) this.demand({ dropDatabase: 1, $db });
    this.mainDatabase = null;
  }

  stop(): void {
    if (this.#channel !== null) this.killSessions();
    this.#sessions.clear();
  }

  /** Aborts their transactions and closes their cursors. The record of their retryable writes stays. */
  killSessions(): void {
    if (this.#sessions.size > 0) this.demand({ killSessions: [...this.#sessions.values()] });
  }

  /** The `lsid` for the session that the run knows by this key. With the same seed, a driver makes the same ids again. */
  session(key: string): Document {
    if (!this.#sessions.has(key))
      this.#sessions.set(key, document({ id: binary(Buffer.concat([long(++this.#sessionCount).bytes], 16), UUID) }));
    return this.#sessions.get(key)!;
  }

  /** The fields of a new transaction of Seedbed's own. */
  ownTransaction(): Document {
    return document({ lsid: this.session("seedbed"), txnNumber: long(++this.#probes), autocommit: false });
  }

  /** Those of programs, sorted. */
  databases(): string[] {
    const all = this.demand({ listDatabases: 1, nameOnly: true }).get("databases") as Document[];
    return all
      .map((each) => each.get("name") as string)
      .filter((name) => !SYSTEM_DATABASES.includes(name))
      .sort();
  }

  /** Returns the reply, decoded as deep as `levels`. */
  send(command: Document, levels?: number): Document {
    const channel = this.#channel!;
    const framer = new Framer();
    channel.write(message(command, undefined, STATEMENTS.get(nameOf(command))));
    return poll((elapsedMs) => {
      for (let bytes = channel.read(); bytes !== null; bytes = channel.read()) {
        const [reply] = framer.add(bytes);
        if (reply !== undefined) return parse(reply, levels).body;
      }
      if (!channel.isEnded && elapsedMs < REPLY_MS_MAX) return undefined;
      const what = channel.isEnded ? "has exited" : `has not replied for ${REPLY_MS_MAX / 1000} s of real time`;
      this.#kill();
      throw new ServerError(`MongoDB ${what} (in: ${nameOf(command)})`, RUN_AGAIN);
    });
  }

  /** For Seedbed's own commands. Throws ServerError for any error. */
  demand(fields: { readonly [name: string]: Value | undefined } | Document, levels?: number): Document {
    const command = fields instanceof Map ? fields : document({ ...fields, $db: fields["$db"] ?? "admin" });
    const reply = this.send(command, levels);
    const error = isOk(reply) ? (reply.get("writeErrors") as Document[] | undefined)?.[0] : reply;
    if (error !== undefined) throw new ServerError(`MongoDB reported: ${at(error, "errmsg")}`, RUN_AGAIN);
    return reply;
  }

  #kill(): void {
    if (this.#channel === null) return;
    this.#channel.close();
    this.#channel = null;
    this.#keeper.stop("KILL");
  }

  #launch(): void {
    const keeper = this.#keeper;
    const [data, socket] = ["data", "mongod.sock"].map((name) => path.join(keeper.directory, name)) as [string, string];
    for (const each of [data, socket]) fs.rmSync(each, { recursive: true, force: true });
    fs.mkdirSync(data);
    keeper.give(data);
    const pid = keeper.start([path.join(this.installed.folder, "mongod"), `--bind_ip=${socket}`, ...FLAGS]);
    const awaitStart = (isDone: () => boolean): void =>
      void poll((elapsedMs) => {
        if (isDone()) return true;
        if (elapsedMs < START_MS_MAX && isAlive(pid) && !hasFailed()) return undefined;
        const user = keeper.owner === undefined ? "" : ' As root, Seedbed runs it as the user "nobody".';
        const remedy = `Check the installation in ${this.installed.folder}.${user}`;
        const error = new ServerError(`MongoDB did not start: ${keeper.logTail}`, remedy);
        this.#channel?.close();
        this.#channel = null;
        keeper.stop("KILL");
        throw error;
      });
    const log: string[] = [];
    // The keeper does not collect a server that has exited, so its id may still be in use.
    const hasFailed = (): boolean => log.some((line) => !line.startsWith("{") || /"s":"F"|"exitCode"/.test(line));
    awaitStart(
      () => log.push(...keeper.newLines()) > 0 && log.some((line) => line.includes("Waiting for connections")),
    );
    this.#channel = Channel.connect(socket);
    const members = [document({ _id: 0, host: socket })];
    this.demand({ replSetInitiate: document({ _id: "seedbed", members, writeConcernMajorityJournalDefault: false }) });
    awaitStart(() => this.demand({ hello: 1 }).get("isWritablePrimary") === true);
    this.#hello = this.demand({ hello: 1 });
    this.demand({ setDefaultRWConcern: 1, defaultWriteConcern: document({ w: 1 }) });
    // Only the versions whose planner takes random samples know this parameter.
    this.send(document({ setParameter: 1, internalQuerySamplingBySequentialScan: true, $db: "admin" }));
  }
}
