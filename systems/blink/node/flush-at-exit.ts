/** Flushes the databases that are still open when a program runs out of work, so that a forgotten `close` loses nothing. */
import type { Blink } from "../types.ts";

/** The open databases, each with its `writtenBytes` when it was opened or last flushed by this module. */
const OPEN: Map<Blink, number> = new Map();

/**
 * Flushes each open database that has changed. Node emits `beforeExit` again after a flush, so flushing unchanged
 * databases would loop forever.
 */
function flushAll(): void {
  for (const [database, flushedBytes] of OPEN) {
    if (database.statistics().writtenBytes === flushedBytes) continue;
    database.flush().then(
      () => OPEN.has(database) && OPEN.set(database, database.statistics().writtenBytes),
      (error: Error) => {
        forget(database);
        process.emitWarning(`A database that was not closed could not be flushed: ${error.message}`);
      },
    );
  }
}

export function flushAtExit(database: Blink): void {
  if (OPEN.size === 0) process.on("beforeExit", flushAll);
  OPEN.set(database, database.statistics().writtenBytes);
}

export function forget(database: Blink): void {
  OPEN.delete(database);
  if (OPEN.size === 0) process.off("beforeExit", flushAll);
}
