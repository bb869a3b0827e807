/** The driver's statements for MySQL. */
import { ServerError } from "../driver.ts";
import { formatPosition, hasReached, type Position, parsePosition, unite } from "../position.ts";
import type { WithSession, Dialect, Source } from "./dialect.ts";
import { hasOwnTable, OWN_DATABASE, waiting } from "./fence.ts";
import { endWaitingCommits, exclude } from "./mysql-fence.ts";
import { quoteText, type Session } from "./session.ts";
import { ACK_TIMEOUT_MS, readIsReadOnly, readReplica, replicationOf } from "./status.ts";
import type { Table } from "./tables.ts";

/**
 * The table that stores why the manager refused to start replication. MySQL itself would let a diverged server follow.
 */
const REFUSAL = `${OWN_DATABASE}.refusal`;
const SNAPSHOT_ROUNDS_MAX = 30;
const ATTEMPTS_PER_ROUND = 10;
/** MySQL 8.2.0, which renamed the statements for the binary log. */
const RENAMED = 8_02_00;

export const MYSQL: Dialect = {
  required: {
    log_bin: "ON",
    log_replica_updates: "ON",
    binlog_format: "ROW",
    gtid_mode: "ON",
    sync_binlog: "1",
    innodb_flush_log_at_trx_commit: "1",
    binlog_order_commits: "ON",
    replica_preserve_commit_order: "ON",
    replica_skip_errors: "OFF",
    replica_exec_mode: "STRICT",
    super_read_only: "OFF",
    // Without the performance schema, a detached server does not show its replication filters.
    performance_schema: "ON",
  },
  showReplicas: "SHOW REPLICA STATUS",
  showTables: "SELECT NAME FROM information_schema.INNODB_TABLES",
  stopReceiving: "STOP REPLICA IO_THREAD",

  async filters(session) {
    const plugins = await session.rows("SHOW GLOBAL VARIABLES LIKE 'rpl_semi_sync_%_enabled'");
    if (plugins.filter((row) => /_(source|replica)_/.test(row["Variable_name"]!)).length < 2)
      throw new ServerError(
        "failed",
        session.server,
        "the manager needs the plugins semisync_source and semisync_replica",
      );
    const [log] = await session.rows(session.version < RENAMED ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
    const names = ["Binlog_Do_DB", "Binlog_Ignore_DB"].filter((name) => log![name]);
    const rules = ["global_filters", "filters"].map(
      (table) => `SELECT CONCAT(LOWER(FILTER_NAME), '=', FILTER_RULE) AS rule
        FROM performance_schema.replication_applier_${table} WHERE FILTER_RULE <> ''`,
    );
    const rows = await session.rows(rules.join(" UNION "));
    return [...names.map((name) => `${name.toLowerCase()}=${log![name]}`), ...rows.map((row) => row["rule"]!)];
  },

  async status(session) {
    const replica = await readReplica(session, MYSQL.showReplicas);
    // Read `read_only` before the position, so that a read-only status never carries a position from before writes
    // ended.
    const isReadOnly = await readIsReadOnly(session);
    // On a replica, ignore `gtid_owned`: it includes transactions that are being applied, but are not logged yet.
    const applied = replica === undefined ? await readLogged(session) : await readSet(session, "gtid_executed");
    const [row] = await session.rows(
      `SELECT @@rpl_semi_sync_replica_enabled AS acknowledges,
        @@rpl_semi_sync_source_enabled AND @@rpl_semi_sync_source_wait_no_replica
          AND @@rpl_semi_sync_source_wait_point = 'AFTER_SYNC' AND @@rpl_semi_sync_source_timeout >= ${ACK_TIMEOUT_MS} AS waits`,
    );
    const status = { isReadOnly, isSemiSync: row!["waits"] === "1", applied, history: applied };
    if (replica === undefined) return { ...status, replication: null };
    const received = unite([...applied, ...parsePosition(replica["Retrieved_Gtid_Set"]!)]);
    const replication = replicationOf(replica, row!["acknowledges"] === "1", received);
    const mayBeRefused = replication.received === null && (await hasOwnTable(session, "refusal"));
    const refusal = mayBeRefused ? await session.value(`SELECT reason FROM ${REFUSAL}`) : null;
    return { ...status, replication: { ...replication, error: refusal ?? replication.error } };
  },

  exclude,

  openForWrites: (session, isSemiSync) =>
    session.run(
      `SET GLOBAL rpl_semi_sync_source_wait_point = AFTER_SYNC, GLOBAL rpl_semi_sync_source_wait_no_replica = ON,
        GLOBAL rpl_semi_sync_source_wait_for_replica_count = 1, GLOBAL rpl_semi_sync_source_timeout = ${ACK_TIMEOUT_MS}`,
      `SET GLOBAL rpl_semi_sync_source_enabled = ${isSemiSync ? "ON" : "OFF"}`,
      "SET GLOBAL read_only = OFF",
    ),

  endWaitingCommits,

  detach: (session) => session.run("STOP REPLICA", "RESET REPLICA ALL"),

  async replicate(session, source, acknowledges) {
    const { host, port, account } = source;
    await session.run(
      "SET GLOBAL rpl_semi_sync_source_enabled = OFF",
      `SET GLOBAL rpl_semi_sync_replica_enabled = ${acknowledges ? "ON" : "OFF"}`,
      `CREATE TABLE IF NOT EXISTS ${REFUSAL} (id INT PRIMARY KEY, reason TEXT) ENGINE = InnoDB`,
    );
    const refusal = await refusalOf(session, source);
    await session.run(`REPLACE INTO ${REFUSAL} VALUES (1, ${refusal === null ? "NULL" : quoteText(refusal)})`);
    await session.runWithPassword(
      "CHANGE REPLICATION SOURCE",
      `TO SOURCE_HOST = ${quoteText(host)}, SOURCE_PORT = ${port},
        SOURCE_USER = ${quoteText(account.user)}, SOURCE_PASSWORD = ${quoteText(account.password)},
        SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1, SOURCE_CONNECT_RETRY = 1, SOURCE_RETRY_COUNT = 1000000000`,
    );
    if (refusal === null) await session.run("START REPLICA");
  },

  setPosition: (session, position) =>
    session.run(
      session.version < RENAMED ? "RESET MASTER" : "RESET BINARY LOGS AND GTIDS",
      `SET GLOBAL gtid_purged = ${quoteText(formatPosition(position))}`,
    ),

  beginSnapshot,
};

/** Reads a GTID set from a global variable. It strips the `#session` suffixes that `gtid_owned` has. */
async function readSet(session: Session, variable: "gtid_executed" | "gtid_owned"): Promise<Position> {
  return parsePosition((await session.value(`SELECT @@global.${variable}`))!.replace(/#\d+/g, ""));
}

/**
 * Returns all transactions in a primary's binary log. A commit that awaits its acknowledgement is only in `gtid_owned`,
 * and later moves to `gtid_executed`, so the sets are read in that order.
 */
async function readLogged(session: Session): Promise<Position> {
  return unite([...(await readSet(session, "gtid_owned")), ...(await readSet(session, "gtid_executed"))]);
}

/**
 * Returns a reason to refuse replication if this server has transactions that its source lacks, or else null. An
 * unreachable source also yields null, because the manager compares the two again before it attaches the replica.
 */
async function refusalOf(session: Session, { server, ask }: Source): Promise<string | null> {
  const own = await readSet(session, "gtid_executed");
  const logged = await ask(readLogged).catch((error) => (error instanceof ServerError ? own : Promise.reject(error)));
  const other = own.find((interval) => !hasReached(logged, [interval]));
  return other === undefined ? null : `${server} lacks transactions of this server among ${formatPosition([other])}`;
}

/**
 * Starts a snapshot, and returns its position. MySQL does not report a snapshot's position, so it must begin while
 * nothing commits. If no such moment occurs, the tables are locked briefly. Writes wait for that lock, and the attempt
 * to take it gives up after a second.
 */
async function beginSnapshot(session: Session, tables: readonly Table[], withSession: WithSession): Promise<Position> {
  const whileLocked = async (other: Session): Promise<Position | null> => {
    const lock = `LOCK TABLES ${tables.map(({ path }) => `${path} READ`).join()}`;
    try {
      await other.run("SET lock_wait_timeout = 1", lock);
    } catch (error) {
      if (/Lock wait timeout|Deadlock/.test((error as ServerError).message)) return null;
      throw error;
    }
    return await beginWhenQuiet(session);
  };
  for (let round = 0; round < SNAPSHOT_ROUNDS_MAX; round++) {
    const position = (await beginWhenQuiet(session)) ?? (tables.length === 0 ? null : await withSession(whileLocked));
    if (position !== null) return position;
  }
  throw new ServerError(
    "failed",
    session.server,
    "long transactions prevent a snapshot. Try again when they have ended",
  );
}

async function beginWhenQuiet(session: Session): Promise<Position | null> {
  for (let attempt = 0; attempt < ATTEMPTS_PER_ROUND; attempt++) {
    const before = await readSet(session, "gtid_executed");
    await session.run("START TRANSACTION WITH CONSISTENT SNAPSHOT");
    // A transaction becomes visible while it is in `gtid_owned`, and only then moves to `gtid_executed`. Groups commit
    // in order, so no transaction is in that window while a group waits for its acknowledgement.
    const isSettled = (await readSet(session, "gtid_owned")).length === 0 || (await waiting(session)).length > 0;
    if (isSettled && hasReached(before, await readSet(session, "gtid_executed"))) return before;
  }
  return null;
}
