/**
 * Multiplexes many connections onto PGlite's single backend, like a pooler in transaction mode: a connection keeps the
 * backend until it is idle outside a transaction. The package pglite-socket switches after any message outside a
 * transaction, so under network delay a Bind could follow another client's Parse.
 */
import type { Socket } from "node:net";
import type { PGlite } from "@electric-sql/pglite";
import { AdvisoryLocks } from "./advisory-locks.ts";
import { Backend } from "./backend.ts";
import { fatalFrame, messagesOf, PostgresError } from "./protocol.ts";
import { reports } from "./reports.ts";
import { Session, type SharedState } from "./session.ts";
import { settingsAfter, startupSettings } from "./settings.ts";

/**
 * Returns the handler for client connections. A connection that holds the backend and sends nothing for `idleMsMax` is
 * closed. `setupSql` must already have run; the settings that it made become the defaults of every connection.
 */
export async function makeService(
  database: PGlite,
  idleMsMax: number,
  setupSql: string,
): Promise<(socket: Socket) => Promise<void>> {
  const backend = new Backend(database);
  const locks = new AdvisoryLocks(backend);
  locks.note(setupSql);
  const shared = { backend, locks, channels: new Map(), defaults: await settingsAfter(backend, setupSql) };
  return (socket) => serve(socket, shared, idleMsMax);
}

async function serve(socket: Socket, shared: SharedState, idleMsMax: number): Promise<void> {
  const terminate = (error: unknown): void => {
    if (!(error instanceof PostgresError)) throw error;
    console.log(`A connection was terminated: ${error.message}`);
    if (socket.writable) socket.write(fatalFrame(error));
    socket.destroy();
  };
  let session: Session | null = null;
  const ownIdleMs = (): number => session?.settings.timeoutMs("idle_in_transaction_session_timeout") ?? Infinity;
  socket.setNoDelay().on("timeout", () => {
    // Ignore the timeout if the session does not hold the backend: it is then waiting for an advisory lock, and is not
    // idle.
    if (!session?.hasBackend) return;
    if (socket.timeout === ownIdleMs())
      return terminate(new PostgresError("25P03", "terminating connection due to idle-in-transaction timeout"));
    reports.giveUp(
      `PGlite has ended a transaction that was idle for ${idleMsMax} ms (--idle-ms), which Postgres would not`,
    );
    socket.destroy();
  });
  for await (const message of messagesOf(socket)) {
    try {
      session ??= new Session(shared, startupSettings(message), (bytes) => socket.write(bytes));
      await session.run(message);
      const idleMs = Math.min(idleMsMax || Infinity, ownIdleMs());
      socket.setTimeout(session.hasBackend && idleMs !== Infinity ? idleMs : 0);
    } catch (error) {
      terminate(error);
      break;
    }
  }
  await session?.close().catch(terminate);
}
