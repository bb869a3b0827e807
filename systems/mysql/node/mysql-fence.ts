/**
 * Fences earlier managers on MySQL. Killing a session that waits for an acknowledgement closes its connection, but the
 * session keeps waiting, and keeps its locks. A single lock would then block all later managers. So each session that
 * changes the server holds one of several locks, and a new manager kills the holders of the other locks.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { kill, LOCK, LOCK_ATTEMPTS_MAX, lockIsHeld, sessionsWhere, WAITS_FOR_ACK, waiting } from "./fence.ts";
import { integer, type Session } from "./session.ts";

const LOCKS = Array.from({ length: 16 }, (_, index) => `'${LOCK} ${index}'`);
const POLLS_PER_SECOND = 50;
/**
 * An SQL condition for a killed session that is harmless: it can only still commit a DELETE of `prune`, and making the
 * server read-only waits for that commit.
 */
const IS_HARMLESS = `COMMAND = 'Killed' AND INFO LIKE 'DELETE %' AND (${WAITS_FOR_ACK} OR STATE = 'waiting for handler commit')`;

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
    const holders = await sessionsWhere(session, `ID IN (${ids.join()}) AND (${IS_HARMLESS}) IS NOT TRUE`);
    if (holders.length === 0) return;
    await checkEpoch();
    await kill(session, holders);
    await sleep(1_000 / POLLS_PER_SECOND);
  }
  throw lockIsHeld(session);
}

/**
 * Releases the commits that await an acknowledgement. On MySQL, only switching off semi-synchronous mode does that, and
 * it reports success to them. So all clients are disconnected first, including idle ones, which may be about to commit.
 * New clients cannot write while the session `closer` waits to set read-only mode.
 */
export async function endWaitingCommits(session: Session, closer: string): Promise<void> {
  // Take a lock, and then check that `closer` is still alive. That ensures that a later manager kills this session too.
  await takeLock(session);
  const isClosing = `ID = ${integer(Number(closer))} AND COMMAND = 'Query'
    AND STATE IN ('Waiting for global read lock', 'Waiting for commit lock')`;
  if ((await sessionsWhere(session, isClosing)).length === 0 || (await waiting(session)).length === 0) return;
  const isClient = `COMMAND NOT LIKE 'Binlog Dump%' AND USER NOT IN ('system user', 'event_scheduler')
    AND (USER <> SUBSTRING_INDEX(USER(), '@', 1) OR ${WAITS_FOR_ACK} OR STATE = 'waiting for handler commit')`;
  await kill(session, await sessionsWhere(session, isClient));
  await session.run(
    // Use one statement, so that a crash of the manager cannot leave a writable server without semi-synchronous
    // commits.
    "SET GLOBAL rpl_semi_sync_source_enabled = OFF, GLOBAL read_only = ON",
    "SET GLOBAL rpl_semi_sync_source_enabled = ON",
  );
}
