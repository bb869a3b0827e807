/** The driver's statements for MariaDB. */
import { setTimeout as sleep } from "node:timers/promises";
import { ServerError } from "../driver.ts";
import { formatPosition, parsePosition } from "../position.ts";
import type { Dialect } from "./dialect.ts";
import { kill, LOCK, LOCK_ATTEMPTS_MAX, lockIsHeld, sessionsWhere, waiting } from "./fence.ts";
import { integer, quoteText, type Row, type Session } from "./session.ts";
import { ACK_TIMEOUT_MS, readIsReadOnly, readReplica, replicationOf } from "./status.ts";

const SHOW_LOG = "SHOW MASTER STATUS";
const LOG_STATUS_MS = 200;
const FILTERS = ["do_db", "ignore_db", "do_table", "ignore_table", "wild_do_table", "wild_ignore_table", "rewrite_db"];

export const MARIADB: Dialect = {
  required: {
    log_bin: "ON",
    log_slave_updates: "ON",
    binlog_format: "ROW",
    gtid_strict_mode: "ON",
    sync_binlog: "1",
    innodb_flush_log_at_trx_commit: "1",
    slave_skip_errors: "OFF",
    slave_exec_mode: "STRICT",
    sql_slave_skip_counter: "0",
    replicate_events_marked_for_skip: "REPLICATE",
    ...Object.fromEntries(FILTERS.map((name) => [`replicate_${name}`, ""])),
  },
  showReplicas: "SHOW ALL SLAVES STATUS",
  showTables: "SELECT NAME FROM information_schema.INNODB_SYS_TABLES",
  stopReceiving: "STOP SLAVE IO_THREAD",

  async filters(session) {
    // The binary log filters are global variables only from MariaDB 11.2 on. Older versions show them in the log's
    // status.
    const rows = await session.rows(
      "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('binlog_do_db', 'binlog_ignore_db')",
    );
    const values =
      rows.length > 0
        ? rows.map((row) => [row["Variable_name"], row["Value"]])
        : Object.entries(await readLogStatus(session));
    return values
      .filter(([name, value]) => /_db$/i.test(name!) && value)
      .map(([name, value]) => `${name!.toLowerCase()}=${value}`);
  },

  async status(session) {
    const replica = await readReplica(session, MARIADB.showReplicas);
    // Read `read_only` before the position, so that a read-only status never carries a position from before writes
    // ended.
    const isReadOnly = await readIsReadOnly(session);
    const [row] = await session.rows(
      `SELECT @@global.gtid_binlog_pos AS applied, @@global.gtid_binlog_state AS history,
        @@rpl_semi_sync_slave_enabled AS acknowledges,
        @@rpl_semi_sync_master_enabled AND @@rpl_semi_sync_master_wait_no_slave
          AND @@rpl_semi_sync_master_wait_point = 'AFTER_SYNC' AND @@rpl_semi_sync_master_timeout >= ${ACK_TIMEOUT_MS} AS waits`,
    );
    const acknowledges = row!["acknowledges"] === "1";
    return {
      isReadOnly,
      isSemiSync: row!["waits"] === "1",
      applied: parsePosition(row!["applied"]!),
      history: parsePosition(row!["history"]!),
      replication: replica ? replicationOf(replica, acknowledges, parsePosition(replica["Gtid_IO_Pos"]!)) : null,
    };
  },

  /** Takes the managers' lock. A session holds that lock until it ends, so an earlier manager's session is killed. */
  async exclude(session, checkEpoch) {
    for (let attempt = 0; attempt <= LOCK_ATTEMPTS_MAX; attempt++) {
      if ((await session.value(`SELECT GET_LOCK('${LOCK}', ${attempt === 0 ? 0 : 1})`)) === "1") return;
      await checkEpoch();
      const holder = await session.value(`SELECT IS_USED_LOCK('${LOCK}')`);
      if (holder === null) continue;
      if ((await waiting(session)).includes(holder)) await endWaitingCommits(session, "0");
      await kill(session, [holder]);
    }
    throw lockIsHeld(session);
  },

  openForWrites: (session, isSemiSync) =>
    session.run(
      `SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC, GLOBAL rpl_semi_sync_master_wait_no_slave = ON,
        GLOBAL rpl_semi_sync_master_timeout = ${ACK_TIMEOUT_MS}`,
      `SET GLOBAL rpl_semi_sync_master_enabled = ${isSemiSync ? "ON" : "OFF"}`,
      "SET GLOBAL read_only = OFF",
    ),

  endWaitingCommits,

  detach: (session) => session.run("STOP SLAVE", "RESET SLAVE ALL"),

  async replicate(session, { host, port, account }, acknowledges) {
    await session.run(
      "SET GLOBAL rpl_semi_sync_master_enabled = OFF",
      `SET GLOBAL rpl_semi_sync_slave_enabled = ${acknowledges ? "ON" : "OFF"}`,
      "SET GLOBAL gtid_slave_pos = @@global.gtid_binlog_pos",
    );
    await session.runWithPassword(
      "CHANGE MASTER",
      `TO MASTER_HOST = ${quoteText(host)}, MASTER_PORT = ${port},
        MASTER_USER = ${quoteText(account.user)}, MASTER_PASSWORD = ${quoteText(account.password)},
        MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1`,
    );
    await session.run("START SLAVE");
  },

  setPosition(session, position) {
    const text = quoteText(formatPosition(position));
    return session.run("RESET MASTER", `SET GLOBAL gtid_binlog_state = ${text}`, `SET GLOBAL gtid_slave_pos = ${text}`);
  },

  async beginSnapshot(session) {
    await session.run("START TRANSACTION WITH CONSISTENT SNAPSHOT");
    const status = await session.rows("SHOW STATUS LIKE 'binlog_snapshot_%'");
    const [file, offset] = ["file", "position"].map(
      (part) => status.find((row) => row["Variable_name"]!.endsWith(part))!["Value"]!,
    );
    const position = await session.value(`SELECT BINLOG_GTID_POS(${quoteText(file!)}, ${integer(Number(offset))})`);
    if (position === null) throw new ServerError("failed", session.server, `the binary log ${file} cannot be read`);
    return parsePosition(position);
  },
};

/**
 * Returns the result of SHOW MASTER STATUS. That statement hangs, and cannot be killed, while commits queue behind an
 * unacknowledged one. Such a server must stay usable, so the result is then empty. Its filters are checked again before
 * it accepts writes or replicates.
 */
async function readLogStatus(session: Session): Promise<Row> {
  const isStuck = async (): Promise<boolean> =>
    (await sessionsWhere(session, `INFO = '${SHOW_LOG}'`)).length > 0 && (await waiting(session)).length > 0;
  if (await isStuck()) return {};
  const other = await session.sibling();
  try {
    const reading = other.rows(SHOW_LOG);
    for (;;) {
      const rows = await Promise.race([reading, sleep(LOG_STATUS_MS, null, { ref: false })]);
      if (rows !== null) return rows[0]!;
      if (await isStuck()) return {};
    }
  } finally {
    other.close();
  }
}

/**
 * Kills the sessions whose commits await an acknowledgement, except `spared`. One session waits for a whole commit
 * group, and the group's other sessions report success as soon as it is killed. They are indistinguishable from other
 * busy sessions, so all busy sessions are disconnected first.
 */
async function endWaitingCommits(session: Session, spared: string): Promise<void> {
  const leaders = await waiting(session);
  if (leaders.length === 0) return;
  const busy = await sessionsWhere(
    session,
    `COMMAND IN ('Query', 'Execute', 'Bulk_execute') AND USER <> 'system user' AND ID <> ${integer(Number(spared))}
     AND NOT (USER = SUBSTRING_INDEX(USER(), '@', 1) AND INFO LIKE 'SELECT %')`,
  );
  await kill(session, [...busy.filter((id) => !leaders.includes(id)), ...leaders]);
}
