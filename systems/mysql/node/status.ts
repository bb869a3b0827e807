/** Reads a server's state, and checks the settings on which the manager's guarantees depend. */
import { type Replication, ServerError, type ServerStatus } from "../driver.ts";
import { parsePosition } from "../position.ts";
import type { Row, Session } from "./session.ts";

/** About 30 years: MariaDB has no value for "never". */
export const ACK_TIMEOUT_MS = 1_000_000_000_000;

const REQUIRED: { readonly [variable: string]: string } = {
  log_bin: "ON",
  log_slave_updates: "ON",
  binlog_format: "ROW",
  gtid_strict_mode: "ON",
  sync_binlog: "1",
  innodb_flush_log_at_trx_commit: "1",
};

/** Returns the server's id. */
export async function checkSettings(session: Session): Promise<string> {
  const names = [...Object.keys(REQUIRED), "server_id"].map((name) => `'${name}'`);
  const rows = await session.rows(`SHOW GLOBAL VARIABLES WHERE Variable_name IN (${names.join()})`);
  const values = new Map(rows.map((row) => [row["Variable_name"], row["Value"]]));
  if (!values.has("gtid_strict_mode")) throw new ServerError("failed", session.server, "it is not a MariaDB server");
  const wrong = Object.entries(REQUIRED).filter(([name, value]) => values.get(name) !== value);
  const needs = wrong.map(([name, value]) => `${name}=${value} (it is ${values.get(name)})`).join(", ");
  if (wrong.length > 0) throw new ServerError("failed", session.server, `the manager needs ${needs}`);
  return values.get("server_id")!;
}

export async function readStatus(session: Session): Promise<ServerStatus> {
  const [replica] = await session.rows("SHOW SLAVE STATUS");
  // Read-only mode is read first: if it is on, the position is not from before it.
  const isReadOnly = (await session.value("SELECT @@global.read_only + 0")) === "1";
  const [row] = await session.rows(
    `SELECT @@global.gtid_binlog_pos AS applied, @@global.gtid_binlog_state AS history,
      @@rpl_semi_sync_slave_enabled AS acknowledges,
      @@rpl_semi_sync_master_enabled AND @@rpl_semi_sync_master_wait_no_slave
        AND @@rpl_semi_sync_master_wait_point = 'AFTER_SYNC' AND @@rpl_semi_sync_master_timeout >= ${ACK_TIMEOUT_MS} AS waits`,
  );
  return {
    isReadOnly,
    isSemiSync: row!["waits"] === "1",
    applied: parsePosition(row!["applied"]!),
    history: parsePosition(row!["history"]!),
    replication: replica === undefined ? null : replicationOf(replica, row!["acknowledges"] === "1"),
  };
}

function replicationOf(row: Row, acknowledges: boolean): Replication {
  const host = row["Master_Host"]!;
  const isReceiving = row["Slave_IO_Running"] !== "No";
  const hasApplierFailed = row["Last_SQL_Errno"] !== "0";
  // The source lacks the position, or the relay log cannot be written. Lost connections have other numbers.
  const hasReceiverFailed = !isReceiving && ["1236", "1593", "1595"].includes(row["Last_IO_Errno"]!);
  // With both threads stopped, MariaDB discards the relay log at the next start.
  const hasRelayLog = isReceiving || row["Slave_SQL_Running"] !== "No" || hasApplierFailed;
  return {
    source: `${host.includes(":") ? `[${host}]` : host}:${row["Master_Port"]}`,
    isReceiving,
    acknowledges,
    received: hasRelayLog ? parsePosition(row["Gtid_IO_Pos"]!) : null,
    error: hasApplierFailed ? row["Last_SQL_Error"]! : hasReceiverFailed ? row["Last_IO_Error"]! : null,
  };
}
