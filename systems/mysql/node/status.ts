/** The parts of a server's state that MariaDB and MySQL report alike. */
import { type Replication, ServerError } from "../driver.ts";
import type { Position } from "../position.ts";
import type { Row, Session } from "./session.ts";

/** About 30 years: there is no value for "never". */
export const ACK_TIMEOUT_MS = 1_000_000_000_000;

/** The source lacks the position, or the relay log cannot be written. Lost connections have other numbers. */
const RECEIVER_FAILED = ["1236", "1593", "1595", "13114", "13117", "13122"];

/** The variable is 0 or 1, but from MariaDB 12 on one of OFF, ON, NO_LOCK and NO_LOCK_NO_ADMIN. */
export async function readIsReadOnly(session: Pick<Session, "value">): Promise<boolean> {
  return !["0", "OFF"].includes((await session.value("SELECT @@global.read_only"))!);
}

/** The connection to the source, with MySQL's names for its columns. Fails for one that has a name. */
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
  // With both threads stopped, MariaDB discards the relay log at the next start. MySQL's may have lost its end.
  const hasRelayLog = isReceiving || row["Replica_SQL_Running"] !== "No" || hasApplierFailed;
  return {
    source: `${host.includes(":") ? `[${host}]` : host}:${row["Source_Port"]}`,
    isReceiving,
    acknowledges,
    received: hasRelayLog ? received : null,
    error: hasApplierFailed ? row["Last_SQL_Error"]! : hasReceiverFailed ? row["Last_IO_Error"]! : null,
  };
}
