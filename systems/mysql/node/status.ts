/** Reads the parts of a server's status that MariaDB and MySQL report in the same way. */
import { type Replication, ServerError } from "../driver.ts";
import type { Position } from "../position.ts";
import type { Row, Session } from "./session.ts";

/** The timeout for semi-synchronous acknowledgements: about 30 years, because servers have no value for "never". */
export const ACK_TIMEOUT_MS = 1_000_000_000_000;

/** The replication errors that are permanent: the source lacks the position, or the relay log cannot be written. */
const RECEIVER_FAILED = ["1236", "1593", "1595", "13114", "13117", "13122"];

/** True if `read_only` is set. Its value is 0 or 1, or from MariaDB 12 on OFF, ON, NO_LOCK or NO_LOCK_NO_ADMIN. */
export async function readIsReadOnly(session: Pick<Session, "value">): Promise<boolean> {
  return !["0", "OFF"].includes((await session.value("SELECT @@global.read_only"))!);
}

/**
 * Returns the replica status row, with MySQL's column names, or undefined if the server has no source. Throws if there
 * is a named replication connection (channel), because the manager controls only the default one.
 */
export async function readReplica(session: Session, showReplicas: string): Promise<Row | undefined> {
  const rows = await session.rows(showReplicas);
  const name = rows.map((row) => row["Connection_name"] ?? row["Channel_Name"]).find((one) => one !== "");
  if (name !== undefined) {
    const detail = `it has the replication connection ${JSON.stringify(name)}, and the manager controls only the unnamed one. Remove it`;
    throw new ServerError("failed", session.server, detail);
  }
  const renamed = (column: string): string => column.replace("Master", "Source").replace("Slave", "Replica");
  return rows[0] && Object.fromEntries(Object.entries(rows[0]).map(([column, value]) => [renamed(column), value]));
}

export function replicationOf(row: Row, acknowledges: boolean, received: Position): Replication {
  const host = row["Source_Host"]!;
  const isReceiving = row["Replica_IO_Running"] !== "No";
  const hasApplierFailed = row["Last_SQL_Errno"] !== "0";
  const hasReceiverFailed = !isReceiving && RECEIVER_FAILED.includes(row["Last_IO_Errno"]!);
  // With both replication threads stopped, do not count on the relay log: MariaDB discards it at the next start, and
  // MySQL may have lost its end.
  const hasRelayLog = isReceiving || row["Replica_SQL_Running"] !== "No" || hasApplierFailed;
  return {
    source: `${host.includes(":") ? `[${host}]` : host}:${row["Source_Port"]}`,
    isReceiving,
    acknowledges,
    received: hasRelayLog ? received : null,
    error: hasApplierFailed ? row["Last_SQL_Error"]! : hasReceiverFailed ? row["Last_IO_Error"]! : null,
  };
}
