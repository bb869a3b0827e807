/**
 * Runs a mongod process on a Unix socket, as a one-member replica set because transactions require one. It takes a
 * second to start, so runs reuse the process: each run drops the previous run's databases and gets new session ids.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Installed } from "../../../runtime/packages/installed.ts";
import { at, binary, type Document, document, long, type Value } from "../bson.ts";
import { Framer, isOk, message, nameOf, parse } from "../wire.ts";
import { Channel, poll, ServerError } from "../../kit/channel.ts";
import { isAlive } from "../../kit/image.ts";
import { ProcessSupervisor } from "../../kit/process-supervisor.ts";

export const SYSTEM_DATABASES: readonly string[] = ["admin", "config", "local"];
/** For each write command, the name of the field that holds its statements. */
export const STATEMENTS: ReadonlyMap<string, string> = new Map([
  ["insert", "documents"],
  ["update", "updates"],
  ["delete", "deletes"],
]);

const RUN_AGAIN = "Run the command again.";
const NEVER = 2_000_000_000;
const PARAMETERS = {
  // Disable everything that is triggered by the passing of real time.
  ttlMonitorEnabled: false,
  disableLogicalSessionCacheRefresh: true,
  transactionLifetimeLimitSeconds: NEVER,
  cursorTimeoutMillis: NEVER,
  maxTransactionLockRequestTimeoutMillis: -1,
  // A query's plan must not depend on earlier queries.
  internalQueryDisablePlanCache: true,
  internalQueryFrameworkControl: "forceClassicEngine",
  // Keep the snapshot history short, because the files of dropped collections are retained for this long.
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
/** Real-time limit for one reply. It is far above what a test's command takes, even on a busy machine. */
const REPLY_MS_MAX = 120_000;
/** Number of runs after which mongod is restarted, because its sessions and its log only grow. */
const RUNS_MAX = 500;
const UUID = 4;

export class Mongod {
  readonly installed: Installed;
  /** The first database that the current run has used, or null if there is none yet. */
  mainDatabase: string | null = null;
  readonly #supervisor: ProcessSupervisor = new ProcessSupervisor("mongodb", "KILL");
  #channel: Channel | null = null;
  #hello: Document = new Map();
  #runs = 0;
  /**
   * The session ids (`lsid`) used on the real server in the current run, by the key that the run uses for each session.
   */
  readonly #sessions: Map<string, Document> = new Map();
  #sessionCount = 0;
  #probes = 0;

  constructor(installed: Installed) {
    this.installed = installed;
  }

  /** The real server's reply to the `hello` command. */
  get hello(): Document {
    return this.#hello;
  }

  /** Prepares the server for a new run: launches it if necessary, and drops all user databases. */
  start(): void {
    if (++this.#runs % RUNS_MAX === 0) this.#kill();
    if (this.#channel === null) this.#launch();
    for (const $db of this.databases()) this.sendOrThrow({ dropDatabase: 1, $db });
    this.mainDatabase = null;
  }

  stop(): void {
    if (this.#channel !== null) this.killSessions();
    this.#sessions.clear();
  }

  /**
   * Kills the run's sessions, which aborts their transactions and closes their cursors. The record of their retryable
   * writes is kept.
   */
  killSessions(): void {
    if (this.#sessions.size > 0) this.sendOrThrow({ killSessions: [...this.#sessions.values()] });
  }

  /**
   * Returns the server-side `lsid` for a client's session key. Ids must be mapped because a driver generates the same
   * ones in every run with the same seed, and runs share the server.
   */
  session(key: string): Document {
    if (!this.#sessions.has(key))
      this.#sessions.set(key, document({ id: binary(Buffer.concat([long(++this.#sessionCount).bytes], 16), UUID) }));
    return this.#sessions.get(key)!;
  }

  /** Returns the command fields for a new transaction in Seedbed's own session. */
  ownTransaction(): Document {
    return document({ lsid: this.session("seedbed"), txnNumber: long(++this.#probes), autocommit: false });
  }

  /** Returns the sorted names of all databases except the system databases. */
  databases(): string[] {
    const all = this.sendOrThrow({ listDatabases: 1, nameOnly: true }).get("databases") as Document[];
    return all
      .map((each) => each.get("name") as string)
      .filter((name) => !SYSTEM_DATABASES.includes(name))
      .sort();
  }

  /** Sends a command and blocks until the reply arrives. The reply is decoded `levels` deep. */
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

  /** Runs one of Seedbed's own commands, and returns the reply. Throws ServerError if the reply reports any error. */
  sendOrThrow(fields: { readonly [name: string]: Value | undefined } | Document, levels?: number): Document {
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
    this.#supervisor.stop("KILL");
  }

  #launch(): void {
    const supervisor = this.#supervisor;
    const [data, socket] = ["data", "mongod.sock"].map((name) => path.join(supervisor.directory, name)) as [
      string,
      string,
    ];
    for (const each of [data, socket]) fs.rmSync(each, { recursive: true, force: true });
    fs.mkdirSync(data);
    supervisor.chown(data);
    const pid = supervisor.start([path.join(this.installed.folder, "mongod"), `--bind_ip=${socket}`, ...FLAGS]);
    const awaitStart = (isDone: () => boolean): void =>
      void poll((elapsedMs) => {
        if (isDone()) return true;
        if (elapsedMs < START_MS_MAX && isAlive(pid) && !hasFailed()) return undefined;
        const user = supervisor.owner === undefined ? "" : ' As root, Seedbed runs it as the user "nobody".';
        const remedy = `Check the installation in ${this.installed.folder}.${user}`;
        const error = new ServerError(`MongoDB did not start: ${supervisor.logTail}`, remedy);
        this.#channel?.close();
        this.#channel = null;
        supervisor.stop("KILL");
        throw error;
      });
    const log: string[] = [];
    // Detect failure from the log: the supervising shell does not reap a server that has exited, so its process id may
    // still seem alive.
    const hasFailed = (): boolean => log.some((line) => !line.startsWith("{") || /"s":"F"|"exitCode"/.test(line));
    awaitStart(
      () => log.push(...supervisor.newLines()) > 0 && log.some((line) => line.includes("Waiting for connections")),
    );
    this.#channel = Channel.connect(socket);
    const members = [document({ _id: 0, host: socket })];
    this.sendOrThrow({
      replSetInitiate: document({ _id: "seedbed", members, writeConcernMajorityJournalDefault: false }),
    });
    awaitStart(() => this.sendOrThrow({ hello: 1 }).get("isWritablePrimary") === true);
    this.#hello = this.sendOrThrow({ hello: 1 });
    this.sendOrThrow({ setDefaultRWConcern: 1, defaultWriteConcern: document({ w: 1 }) });
    // Make the planner's sampling deterministic. An error is ignored, because only versions that sample at random have
    // this parameter.
    this.send(document({ setParameter: 1, internalQuerySamplingBySequentialScan: true, $db: "admin" }));
  }
}
