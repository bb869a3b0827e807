/** The manager's driver for real MariaDB servers, on `mysql2`. */
import { setTimeout as sleep } from "node:timers/promises";
import { importPackage, requirePackages } from "../../../runtime/packages.ts";
import { type Driver, ServerError, type Target } from "../driver.ts";
import { formatPosition } from "../position.ts";
import { endWaitingCommits, OWN_DATABASE, takeOver } from "./fence.ts";
import { parseServer, quoteText, Session, type SessionOptions } from "./session.ts";
import { load, openSnapshot, reset } from "./snapshot.ts";
import { ACK_TIMEOUT_MS, checkSettings, readStatus } from "./status.ts";
import { countRows, prune, readTables } from "./tables.ts";

export type MariadbOptions = {
  /** The database whose tables are sharded. */
  readonly database: string;
  /** The integer column that holds the id by which a row is routed. */
  readonly shardKey: string;
  /** For tables in which that column has another name: the column, by table. */
  readonly shardKeys?: { readonly [table: string]: string } | undefined;
  /** The manager's account on every server. */
  readonly account: { readonly user: string; readonly password: string };
  /** The account with which replicas connect to their source. They store its password. */
  readonly replicationAccount: { readonly user: string; readonly password: string };
  /** The time limit of each statement. Default: 60,000. */
  readonly timeoutMs?: number | undefined;
};

export type MariadbDriver = Driver & {
  /** Closes all connections. Calls in progress fail. */
  close(): void;
};

const RESERVED_DATABASES = [OWN_DATABASE, "mysql", "sys", "information_schema", "performance_schema"];
const REPLICATION_PASSWORD_BYTES_MAX = 96;
/** How long commits may wait for their acknowledgement once a server is being closed. */
const GRACE_MS = 500;

/** Rejects with RangeError for invalid options, and with the install command if `mysql2` is missing. */
export async function mariadbDriver(options: MariadbOptions): Promise<MariadbDriver> {
  const { account, replicationAccount, database, timeoutMs = 60_000 } = options;
  if (RESERVED_DATABASES.includes(database.toLowerCase()))
    throw new RangeError(`The database ${database} belongs to the server or the manager, and cannot be sharded.`);
  if (Buffer.byteLength(replicationAccount.password) > REPLICATION_PASSWORD_BYTES_MAX)
    throw new RangeError(`MariaDB limits the replication password to ${REPLICATION_PASSWORD_BYTES_MAX} bytes.`);
  if (!(timeoutMs >= 1 && timeoutMs < 2 ** 31)) throw new RangeError("The time limit must be from 1 ms to 24 days.");
  const [installed] = requirePackages("The MySQL manager", ["mysql2"]);
  const client = (await importPackage<{ default: SessionOptions["client"] }>(installed!)).default;
  const sessions = new Sessions({ client, account, timeoutMs });
  const run = (target: Target, ...statements: string[]): Promise<void> =>
    sessions.change(target, (session) => session.run(...statements));

  return {
    status: (server) => sessions.read(server, readStatus),
    countRows: (server, range) =>
      sessions.read(server, async (session) => await countRows(session, await readTables(session, options), range)),
    snapshot: async (server) => {
      const session = await sessions.open(server);
      return await openSnapshot(session, options).catch((error) => {
        session.close();
        throw error;
      });
    },
    openForWrites: (target, isSemiSync) =>
      run(
        target,
        `SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC, GLOBAL rpl_semi_sync_master_wait_no_slave = ON,
          GLOBAL rpl_semi_sync_master_timeout = ${ACK_TIMEOUT_MS}`,
        `SET GLOBAL rpl_semi_sync_master_enabled = ${isSemiSync ? "ON" : "OFF"}`,
        "SET GLOBAL read_only = OFF",
      ),
    closeForWrites: (target) => sessions.change(target, (session) => closeForWrites(session, sessions)),
    replicate: (target, source, acknowledges) =>
      sessions.change(target, (session) => replicate(session, source, acknowledges, replicationAccount)),
    stopReceiving: (target) => run(target, "STOP SLAVE IO_THREAD"),
    detach: (target) => run(target, "STOP SLAVE", "RESET SLAVE ALL"),
    reset: (target, schema) =>
      sessions.change(target, async (session) => {
        const { isReadOnly, replication } = await readStatus(session);
        if (!isReadOnly || replication !== null)
          throw new ServerError("failed", target.server, "only a closed and detached server can be reset");
        await reset(session, options, schema);
      }),
    load: (target, chunk) => sessions.change(target, (session) => load(session, chunk)),
    setPosition: (target, position) => {
      const text = quoteText(formatPosition(position));
      return run(
        target,
        "RESET MASTER",
        `SET GLOBAL gtid_binlog_state = ${text}`,
        `SET GLOBAL gtid_slave_pos = ${text}`,
      );
    },
    prune: (target, keep, rowsMax) =>
      sessions.change(
        target,
        async (session) => await prune(session, await readTables(session, options), keep, rowsMax),
      ),
    close: () => sessions.close(),
  };
}

/** Read-only mode waits for commits in progress. Ending semi-synchronous mode instead would report success to them. */
async function closeForWrites(session: Session, sessions: Sessions): Promise<void> {
  const id = (await session.value("SELECT CONNECTION_ID()"))!;
  const closing = session.run("SET GLOBAL read_only = ON").then(() => true);
  while (!(await Promise.race([closing, sleep(GRACE_MS, false, { ref: false })])))
    await sessions.read(session.server, (other) => endWaitingCommits(other, id));
}

async function replicate(
  session: Session,
  source: string,
  acknowledges: boolean,
  { user, password }: MariadbOptions["replicationAccount"],
): Promise<void> {
  const address = parseServer(source);
  if (address === null) throw new ServerError("failed", source, "a server is written as host:port");
  await session.run(
    "STOP SLAVE",
    "RESET SLAVE ALL",
    "SET GLOBAL rpl_semi_sync_master_enabled = OFF",
    `SET GLOBAL rpl_semi_sync_slave_enabled = ${acknowledges ? "ON" : "OFF"}`,
    "SET GLOBAL gtid_slave_pos = @@global.gtid_binlog_pos",
  );
  const change = `CHANGE MASTER TO MASTER_HOST = ${quoteText(address.host)}, MASTER_PORT = ${address.port},
    MASTER_USER = ${quoteText(user)}, MASTER_PASSWORD = ${quoteText(password)},
    MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1`;
  await session.run(change).catch((error: ServerError) => {
    if (error.code !== "failed") throw error;
    // The server's message may quote the password.
    throw new ServerError(
      "failed",
      session.server,
      "CHANGE MASTER was refused. Check the accounts and their privileges",
    );
  });
  await session.run("START SLAVE");
}

/** A connection that is kept between calls, and the last call in its queue. */
type Line = { session: Session | null; last: Promise<unknown> };

/** One connection for each server's reads, and one for each epoch's changes. */
class Sessions {
  readonly #options: SessionOptions;
  readonly #lines = new Map<string, Line>();
  readonly #open = new Set<Session>();
  readonly #serversById = new Map<string, string>();
  #isClosed = false;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  async open(server: string): Promise<Session> {
    const session = await Session.open(server, this.#options);
    for (const other of this.#open) if (!other.isOpen) this.#open.delete(other);
    this.#open.add(session);
    try {
      if (this.#isClosed) throw new ServerError("failed", server, "the driver is closed");
      const id = await checkSettings(session);
      const other = this.#serversById.get(id) ?? server;
      if (other !== server) throw new ServerError("failed", server, `its server_id ${id} is also that of ${other}`);
      this.#serversById.set(id, server);
    } catch (error) {
      session.close();
      throw error;
    }
    return session;
  }

  read<T>(server: string, work: (session: Session) => Promise<T>): Promise<T> {
    return this.#enqueue(`read ${server}`, () => this.open(server), work);
  }

  change<T>(target: Target, work: (session: Session) => Promise<T>): Promise<T> {
    const open = async (): Promise<Session> => {
      const session = await this.open(target.server);
      await takeOver(session, target).catch((error) => {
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

  #enqueue<T>(key: string, open: () => Promise<Session>, work: (session: Session) => Promise<T>): Promise<T> {
    const line = this.#lines.get(key) ?? { session: null, last: Promise.resolve() };
    const result = line.last.then(async () => {
      const kept = line.session;
      // A kept connection may have been lost since the last call.
      if (kept?.isOpen) await kept.run("DO 0").catch((error) => kept.hasTimedOut && Promise.reject(error));
      line.session = kept?.isOpen ? kept : await open();
      return await work(line.session);
    });
    line.last = result.catch(() => {});
    this.#lines.set(key, line);
    return result;
  }
}
