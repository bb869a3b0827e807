/**
 * Finds deadlocks among MySQL statements that wait for locks. The simulator interrupts such a statement in the real
 * server, and retries it later (work.ts). The statement thereby loses the locks that its rollback releases, and its
 * place in the lock queue. This file compensates for both where a deadlock depends on them.
 */
import type { Daemon } from "./daemon.ts";
import type { Session } from "./session.ts";

const INSERTS = /^\s*(?:insert|replace)\b/;
/**
 * Captures the table name of a plain INSERT. Apply it to the statement's original `text`, because its normalized `code`
 * has quoted names blanked out.
 */
const INSERTED_TABLE = /\binto\s+(?:`?[\w$]+`?\.)?`?([\w$]+)/i;

/**
 * True if the simulator's interruption of the session's waiting statement has released row locks, which the statement
 * would keep while it waits in a normal server.
 */
export function losesLocks({ isParked, work, mayBeInTransaction }: Session): boolean {
  return isParked && work!.wait?.hasLocks === true && (!mayBeInTransaction || INSERTS.test(work!.statement.code));
}

/**
 * Runs `act` while the statements of `waiters` are blocked in the real server, so that each holds its locks. `act` must
 * release no lock that they wait for. Returns the sessions whose statement has completed instead of blocking.
 */
export function whileBlocked(waiters: readonly Session[], act: () => void): Session[] {
  for (const { work } of waiters) work!.attempt(true);
  act();
  // Interrupt the statements in reverse order. None waits for a statement that was attempted after it, so no
  // interruption wakes another.
  for (const { work } of waiters.toReversed()) if (work!.wait !== null) work!.interrupt();
  return waiters.filter(({ work }) => work!.wait === null);
}

/**
 * True if connection `id` is on a cycle of the wait-for graph. `holders` maps each waiting connection to the
 * connections that block it.
 */
export function isOnCycle(id: number, holders: ReadonlyMap<number, readonly number[]>): boolean {
  const reached = new Set(holders.get(id));
  for (const each of reached) for (const next of holders.get(each) ?? []) reached.add(next);
  return reached.has(id);
}

/**
 * Returns the other sessions whose INSERT waits to check the same duplicate key as that of `session`. If the duplicate
 * disappears, InnoDB grants all of them a shared lock at once. Each then blocks the others' inserts, which is a deadlock.
 */
export function rivalsOf(session: Session, sessions: Iterable<Session>, daemon: Daemon): Session[] {
  if (!checksDuplicate(session)) return [];
  const { place, sharedIn } = session.work!.wait!;
  const rivals = [...sessions].filter((it) => it !== session && checksDuplicate(it) && it.work!.wait!.place === place);
  // If the table has a foreign key to itself, the wait for a shared lock may be a check of a parent row, and not of a
  // duplicate key.
  return rivals.length === 0 || daemon.refersToItself(sharedIn!) ? [] : rivals;
}

function checksDuplicate({ isParked, work }: Session): boolean {
  if (!isParked || work!.wait?.sharedIn === undefined) return false;
  const { code, text } = work!.statement;
  const isPlain = /^\s*insert\b[^;]*(?:;[\s;]*)?$/.test(code) && !/\bselect\b/.test(code);
  // An INSERT IGNORE of several rows can succeed although the duplicate key is still there.
  const maySkip = /^\s*insert\s+ignore\b/.test(code) && /\)\s*,\s*\(/.test(code);
  return isPlain && !maySkip && INSERTED_TABLE.exec(text)?.[1] === work!.wait.sharedIn;
}
