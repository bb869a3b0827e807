/** Ends other sessions on a server: those of an older operation, and commits that wait for an acknowledgement. */
import { ServerError, type Target } from "../driver.ts";
import { integer, type Session } from "./session.ts";

/** The manager's own database on each server. It is never replicated. */
export const OWN_DATABASE = "seedbed";

const LOCK = "'seedbed'";
const ATTEMPTS_MAX = 30;
const WAITS_FOR_ACK = "STATE LIKE 'Waiting for semi-sync ACK%'";

/**
 * Makes this session the only one through which a manager changes the server. It holds a lock until it ends, so no
 * statement of an earlier session can take effect later.
 */
export async function takeOver(session: Session, { server, epoch }: Target): Promise<void> {
  const table = `${OWN_DATABASE}.fence`;
  const check = async (): Promise<void> => {
    const where = `TABLE_SCHEMA = '${OWN_DATABASE}' AND TABLE_NAME = 'fence'`;
    if ((await session.value(`SELECT 1 FROM information_schema.TABLES WHERE ${where}`)) === null) return;
    const seen = Number(await session.value(`SELECT epoch FROM ${table}`));
    if (seen > epoch) throw new ServerError("fenced", server, `it has seen epoch ${seen}, which is after ${epoch}`);
  };
  for (
    let attempt = 0;
    (await session.value(`SELECT GET_LOCK(${LOCK}, ${attempt === 0 ? 0 : 1})`)) !== "1";
    attempt++
  ) {
    if (attempt === ATTEMPTS_MAX)
      throw new ServerError("unreachable", server, "another manager's session does not end");
    await check();
    const holder = await session.value(`SELECT IS_USED_LOCK(${LOCK})`);
    if (holder === null) continue;
    if ((await waiting(session)).includes(holder)) await endWaitingCommits(session);
    await kill(session, [holder]);
  }
  await check();
  await session.run(
    `CREATE DATABASE IF NOT EXISTS ${OWN_DATABASE}`,
    `CREATE TABLE IF NOT EXISTS ${table} (id INT PRIMARY KEY, epoch BIGINT NOT NULL) ENGINE = InnoDB`,
    `REPLACE INTO ${table} VALUES (1, ${integer(epoch)})`,
  );
}

/**
 * One session waits for a whole group of commits, and the others of the group report success as soon as it is killed.
 * They cannot be told from other busy sessions, so all of these are disconnected first.
 */
export async function endWaitingCommits(session: Session, spared: string = "0"): Promise<void> {
  const leaders = await waiting(session);
  if (leaders.length === 0) return;
  const busy = await sessionsWhere(
    session,
    `COMMAND IN ('Query', 'Execute', 'Bulk_execute') AND USER <> 'system user' AND ID <> ${integer(Number(spared))}
     AND NOT (USER = SUBSTRING_INDEX(USER(), '@', 1) AND INFO LIKE 'SELECT %')`,
  );
  await kill(session, [...busy.filter((id) => !leaders.includes(id)), ...leaders]);
}

function waiting(session: Session): Promise<string[]> {
  return sessionsWhere(session, WAITS_FOR_ACK);
}

async function sessionsWhere(session: Session, condition: string): Promise<string[]> {
  const sql = `SELECT ID FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND ${condition}`;
  return (await session.rows(sql)).map((row) => row["ID"]!);
}

async function kill(session: Session, ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    try {
      await session.run(`KILL CONNECTION ${integer(Number(id))}`);
    } catch (error) {
      if ((await sessionsWhere(session, `ID = ${integer(Number(id))}`)).length > 0) throw error;
    }
  }
}
