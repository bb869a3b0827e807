/** Fences earlier managers on a real server: ends their sessions, and stores the epoch of the latest manager. */
import { ServerError, type Target } from "../driver.ts";
import type { Dialect } from "./dialect.ts";
import { integer, type Session } from "./session.ts";

/** The name of the manager's own database on each server. It is never replicated. */
export const OWN_DATABASE = "seedbed";
export const LOCK = "seedbed";
/** Maximum number of attempts to exclude other managers from a server. Each attempt takes about a second. */
export const LOCK_ATTEMPTS_MAX = 30;
export const WAITS_FOR_ACK = "STATE LIKE 'Waiting for semi-sync ACK%'";

/** Makes this session the only one through which a manager changes the server. */
export async function takeOver(session: Session, { server, epoch }: Target, dialect: Dialect): Promise<void> {
  const table = `${OWN_DATABASE}.fence`;
  const checkEpoch = async (): Promise<void> => {
    if (!(await hasOwnTable(session, "fence"))) return;
    const seen = Number(await session.value(`SELECT epoch FROM ${table}`));
    if (seen > epoch) throw new ServerError("fenced", server, `it has seen epoch ${seen}, which is after ${epoch}`);
  };
  await dialect.exclude(session, checkEpoch);
  await checkEpoch();
  await session.run(
    `CREATE DATABASE IF NOT EXISTS ${OWN_DATABASE}`,
    `CREATE TABLE IF NOT EXISTS ${table} (id INT PRIMARY KEY, epoch BIGINT NOT NULL) ENGINE = InnoDB`,
    `REPLACE INTO ${table} VALUES (1, ${integer(epoch)})`,
  );
}

export async function hasOwnTable(session: Session, name: string): Promise<boolean> {
  const where = `TABLE_SCHEMA = '${OWN_DATABASE}' AND TABLE_NAME = '${name}'`;
  return (await session.value(`SELECT 1 FROM information_schema.TABLES WHERE ${where}`)) !== null;
}

export function lockIsHeld({ server }: Session): ServerError {
  return new ServerError("unreachable", server, "another manager's session does not end");
}

/**
 * Returns the ids of the sessions that await a semi-synchronous acknowledgement. Each waits for a whole commit group.
 */
export function waiting(session: Session): Promise<string[]> {
  return sessionsWhere(session, WAITS_FOR_ACK);
}

export async function sessionsWhere(session: Session, condition: string): Promise<string[]> {
  const sql = `SELECT ID FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND ${condition}`;
  return (await session.rows(sql)).map((row) => row["ID"]!);
}

export async function kill(session: Session, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    try {
      await session.run(`KILL CONNECTION ${integer(Number(id))}`);
    } catch (error) {
      if ((await sessionsWhere(session, `ID = ${integer(Number(id))}`)).length > 0) throw error;
    }
  }
}
