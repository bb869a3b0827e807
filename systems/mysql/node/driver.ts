/** The manager's driver for real MariaDB and MySQL servers, on `mysql2`. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { setTimeout as sleep } from "node:timers/promises";
import { importPackage, requirePackages } from "../../../runtime/packages/packages.ts";
import { type Driver, ServerError, type Target } from "../driver.ts";
import { checksumsOf } from "./checksum.ts";
import { type WithSession, dialectOf } from "./dialect.ts";
import { takeOver } from "./fence.ts";
import { parseServer, Session, type SessionOptions } from "./session.ts";
import { checkSettings } from "./settings.ts";
import { load, openSnapshot, reset } from "./snapshot.ts";
import { countRows, prune, RESERVED_DATABASES, readTables } from "./tables.ts";

export type MariadbOptions = {
  /** The database whose tables are sharded. */
  readonly database: string;
  /** The integer column that holds the id by which a row is routed. */
  readonly shardKey: string;
  /** Overrides `shardKey` for individual tables: maps a table's name to the name of its shard key column. */
  readonly shardKeys?: { readonly [table: string]: string } | undefined;
  /** The manager's account on every server. */
  readonly account: { readonly user: string; readonly password: string };
  /** The account with which replicas connect to their source. Each replica stores its password. */
  readonly replicationAccount: { readonly user: string; readonly password: string };
  /** The time limit of each SQL statement, in milliseconds. Default: 60,000. */
  readonly timeoutMs?: number | undefined;
};

export type MariadbDriver = Driver & {
  /** Closes all connections. Calls in progress fail. */
  close(): void;
};

const REPLICATION_PASSWORD_BYTES_MAX = { MariaDB: 96, MySQL: 32 } as const;
/** How long pending commits may wait for a replica's acknowledgement while their server is being made read-only. */
const GRACE_MS = 500;

export const DRIVER_OPTIONS = "account replicationAccount database shardKey shardKeys timeoutMs";

/**
 * Creates a driver for real servers, which detects whether they are MariaDB or MySQL. Rejects with RangeError for
 * invalid options, and with an error that names the install command if `mysql2` is missing.
 */
export async function mariadbDriver(options: MariadbOptions): Promise<MariadbDriver> {
  refuseUnknown("mariadbDriver", options, { names: DRIVER_OPTIONS });
  for (const name of ["account", "replicationAccount"] as const)
    refuseUnknown(`options.${name}`, options[name], { names: "user password" });
  const { account, replicationAccount, database, timeoutMs = 60_000 } = options;
  if (RESERVED_DATABASES.includes(database.toLowerCase()))
    throw new RangeError(`The database ${database} belongs to the server or the manager, and cannot be sharded.`);
  const passwordBytes = Buffer.byteLength(replicationAccount.password);
  if (passwordBytes > REPLICATION_PASSWORD_BYTES_MAX.MariaDB) throw new RangeError(`${passwordLimitOf("MariaDB")}.`);
  if (!(timeoutMs >= 1 && timeoutMs < 2 ** 31)) throw new RangeError("The time limit must be from 1 ms to 24 days.");
  const [installed] = requirePackages("The MySQL manager", ["mysql2"]);
  const client = (await importPackage<{ default: SessionOptions["client"] }>(installed!)).default;
  const sessions = new Sessions({ client, account, timeoutMs }, passwordBytes);

  return {
    status: (server) => sessions.read(server, (session) => dialectOf(session).status(session)),
    countRows: (server, range) =>
      sessions.read(server, async (session) => await countRows(session, await readTables(session, options), range)),
    checksums: (server) =>
      sessions.withSession(server)(async (session) => await checksumsOf(session, await readTables(session, options))),
    snapshot: async (server) => {
      const session = await sessions.open(server);
      return await openSnapshot(session, options, sessions.withSession(server)).catch((error) => {
        session.close();
        throw error;
      });
    },
    openForWrites: (target, isSemiSync) =>
      sessions.change(target, async (session) => {
        // Check again: the server's settings may have changed since this connection was opened.
        await checkSettings(session);
        await dialectOf(session).openForWrites(session, isSemiSync);
      }),
    closeForWrites: (target) => sessions.change(target, (session) => closeForWrites(session, sessions)),
    replicate: (target, server, acknowledges) =>
      sessions.change(target, async (session) => {
        const address = parseServer(server);
        if (address === null) throw new ServerError("failed", server, "a server is written as host:port");
        const source = { server, ...address, account: replicationAccount, ask: sessions.withSession(server) };
        await checkSettings(session);
        await dialectOf(session).detach(session);
        await dialectOf(session).replicate(session, source, acknowledges);
      }),
    stopReceiving: (target) => sessions.change(target, (session) => session.run(dialectOf(session).stopReceiving)),
    detach: (target) => sessions.change(target, (session) => dialectOf(session).detach(session)),
    reset: (target, schema) =>
      sessions.change(target, async (session) => {
        const { isReadOnly, replication } = await dialectOf(session).status(session);
        if (!isReadOnly || replication !== null)
          throw new ServerError("failed", target.server, "only a closed and detached server can be reset");
        await reset(session, options, schema);
      }),
    load: (target, chunk) => sessions.change(target, (session) => load(session, chunk)),
    setPosition: (target, position) =>
      sessions.change(target, (session) => dialectOf(session).setPosition(session, position)),
    prune: (target, keep, rowsMax) =>
      sessions.change(
        target,
        async (session) => await prune(session, await readTables(session, options), keep, rowsMax),
      ),
    close: () => sessions.close(),
  };
}

function passwordLimitOf(product: Session["product"]): string {
  return `${product} limits the replication password to ${REPLICATION_PASSWORD_BYTES_MAX[product]} bytes`;
}

/**
 * Makes a server read-only. That waits for pending commits, so after `GRACE_MS` their sessions are ended. Simply
 * switching off semi-synchronous mode would wrongly report success to them.
 */
async function closeForWrites(session: Session, sessions: Sessions): Promise<void> {
  const id = (await session.value("SELECT CONNECTION_ID()"))!;
  const closing = session.run("SET GLOBAL read_only = ON").then(() => true);
  while (!(await Promise.race([closing, sleep(GRACE_MS, false, { ref: false })])))
    await sessions.withSession(session.server)((other) => dialectOf(other).endWaitingCommits(other, id));
}

/** A reusable connection, and the promise of the last call queued on it. */
type QueuedSession = { session: Session | null; last: Promise<unknown> };

/**
 * The driver's connection pool. For each server it keeps one connection for reads, and one for each epoch's changes.
 */
class Sessions {
  readonly #options: SessionOptions;
  readonly #queues = new Map<string, QueuedSession>();
  readonly #open = new Set<Session>();
  readonly #serversById = new Map<string, string>();
  readonly #passwordBytes: number;
  #first: Pick<Session, "server" | "product"> | null = null;
  #isClosed = false;

  /** `passwordBytes` is the length of the replication password. */
  constructor(options: SessionOptions, passwordBytes: number) {
    this.#passwordBytes = passwordBytes;
    this.#options = options;
  }

  async open(server: string): Promise<Session> {
    const session = await Session.open(server, this.#options);
    for (const other of this.#open) if (!other.isOpen) this.#open.delete(other);
    this.#open.add(session);
    try {
      await this.#admit(session);
    } catch (error) {
      session.close();
      throw error;
    }
    return session;
  }

  /**
   * Returns a function that runs work on a temporary connection, for work that is slow or leaves state in its session.
   */
  withSession(server: string): WithSession {
    return async (work) => {
      const session = await this.open(server);
      return await work(session).finally(() => session.close());
    };
  }

  read<T>(server: string, work: (session: Session) => Promise<T>): Promise<T> {
    return this.#enqueue(`read ${server}`, () => this.open(server), work);
  }

  change<T>(target: Target, work: (session: Session) => Promise<T>): Promise<T> {
    const open = async (): Promise<Session> => {
      const session = await this.open(target.server);
      await takeOver(session, target, dialectOf(session)).catch((error) => {
        session.close();
        throw error;
      });
      return session;
    };
    return this.#enqueue(`${target.epoch} ${target.server}`, open, work);
  }

  close(): void {
    this.#isClosed = true;
    for (const session of this.#open) session.close();
  }

  async #admit(session: Session): Promise<void> {
    const { server, product } = session;
    const refuse = (detail: string): ServerError => new ServerError("failed", server, detail);
    if (this.#isClosed) throw refuse("the driver is closed");
    this.#first ??= { server, product };
    if (product !== this.#first.product)
      throw refuse(
        `it is ${product}, and ${this.#first.server} is ${this.#first.product}. All servers must be of one kind`,
      );
    if (this.#passwordBytes > REPLICATION_PASSWORD_BYTES_MAX[product]) throw refuse(passwordLimitOf(product));
    for (const id of await checkSettings(session)) {
      const other = this.#serversById.get(id) ?? server;
      if (other !== server) throw refuse(`its ${id} is also that of ${other}`);
      this.#serversById.set(id, server);
    }
  }

  #enqueue<T>(key: string, open: () => Promise<Session>, work: (session: Session) => Promise<T>): Promise<T> {
    const queued = this.#queues.get(key) ?? { session: null, last: Promise.resolve() };
    const result = queued.last.then(async () => {
      const kept = queued.session;
      // Ping a reused connection first, because it may have been lost since the last call.
      if (kept?.isOpen) await kept.run("DO 0").catch((error) => kept.hasTimedOut && Promise.reject(error));
      queued.session = kept?.isOpen ? kept : await open();
      return await work(queued.session);
    });
    queued.last = result.catch(() => {});
    this.#queues.set(key, queued);
    return result;
  }
}
