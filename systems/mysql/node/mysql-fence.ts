/**
 * Ends other sessions on MySQL. Killing a session that waits for an acknowledgement closes its connection, but the
 * session goes on waiting, and keeps its locks. One lock would then exclude all later managers. So each session that
 * changes the server holds one of several locks, and a manager ends the holders of the others.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { kill, LOCK, LOCK_ATTEMPTS_MAX, lockIsHeld, sessionsWhere, WAITS_FOR_ACK, waiting } from "./fence.ts";
import { integer, type Session } from "./session.ts";

const LOCKS = Array.from({ length: 16 }, (_, index) => `'${LOCK} ${index}'`);
const POLLS_PER_SECOND = 50;
/** All that is left of such a session is the commit of a `prune`, for which closing the server waits. */
const IS_SPENT = `COMMAND = 'Killed' AND INFO LIKE 'DELETE %' AND (${WAITS_FOR_ACK} OR STATE = 'waiting for handler commit')`;

async function takeLock(session: Session): Promise<void> {
  for (const lock of LOCKS) if ((await session.value(`SELECT GET_LOCK(${lock}, 0)`)) === "1") return;
  throw lockIsHeld(session);
}

export async function exclude(session: Session, checkEpoch: () => Promise<void>): Promise<void> {
  await checkEpoch();
  await takeLock(session);
  for (let attempt = 0; attempt < LOCK_ATTEMPTS_MAX * POLLS_PER_SECOND; attempt++) {
    const [row] = await session.rows(`SELECT ${LOCKS.map((lock) => `IFNULL(IS_USED_LOCK(${lock}), 0)`).join()}`);
    const ids = Object.values(row!).map((id) => integer(Number(id)));
    const holders = await sessionsWhere(session, `ID IN (${ids.join()}) AND (${IS_SPENT}) IS NOT TRUE`);
    if (holders.length === 0) return;
    await checkEpoch();
    await kill(session, holders);
    await sleep(1_000 / POLLS_PER_SECOND);
  }
  throw lockIsHeld(session);
}

/**
 * Only ending semi-synchronous mode releases the commits, and it reports success to them. So the clients are
 * disconnected first, also the idle ones, which may be about to commit. New ones cannot write while `closer` waits.
 */
export async function endWaitingCommits(session: Session, closer: string): Promise<void> {
  // With the lock, and with `closer` alive after it, a later manager ends this session too.
  await takeLock(session);
  const isClosing = `ID = ${integer(Number(closer))} AND COMMAND = 'Query'
    AND STATE IN ('Waiting for global read lock', 'Waiting for commit lock')`;
  if ((await sessionsWhere(session, isClosing)).length === 0 || (await waiting(session)).length === 0) return;
  const isClient = `COMMAND NOT LIKE 'Binlog Dump%' AND USER NOT IN ('system user', 'event_scheduler')
    AND (USER <> SUBSTRING_INDEX(USER(), '@', 1) OR ${WAITS_FOR_ACK} OR STATE = 'waiting for handler commit')`;
  await kill(session, await sessionsWhere(session, isClient));
  await session.run(
    // One statement, so that a manager that dies here leaves no open server that does not wait.
    "SET GLOBAL rpl_semi_sync_source_enabled = OFF, GLOBAL read_only = ON",
    "SET GLOBAL rpl_semi_sync_source_enabled = ON",
  );
}
