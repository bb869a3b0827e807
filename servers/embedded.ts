/** Connects episodes to SQLite, which runs inside a program and therefore has no network connection to decode. */
import { sqliteOn, type Watcher } from "../runtime/guests/sqlite/databases.ts";
import { RESULT_CODES, SqliteFailure } from "../runtime/guests/sqlite/failure.ts";
import type { FileSystem } from "../sim/disk/file-system.ts";
import type { Response } from "./kit/reader.ts";

export type { Connection } from "../runtime/guests/sqlite/connection.ts";
export { isSqliteFile as isEmbeddedFile } from "../runtime/guests/sqlite/images.ts";
export { SqliteStore as EmbeddedStore } from "./sqlite/store.ts";
export { SQLITE_ADVICE as EMBEDDED_ADVICE, sqliteStatement as embeddedStatement } from "./sqlite/statement.ts";
export type { Watcher };

/**
 * Attaches `watcher` to the SQLite databases on this file system. Call the returned function when the host's boot has
 * ended.
 */
export function watchEmbedded(files: FileSystem, watcher: Watcher): () => void {
  const disk = Object.assign(sqliteOn(files), { watcher });
  return () => void Object.assign(disk, { databases: null });
}

/** Returns the error that a SQLite statement throws if another connection holds the lock. */
export function lockedError(): Error & { readonly outcome: string } {
  return new SqliteFailure(RESULT_CODES["BUSY"]!, "database is locked");
}

export function errorIn(outcome: string): Response["error"] {
  if (!outcome.startsWith("ERROR")) return undefined;
  return outcome.includes("UNIQUE constraint failed") ? "duplicate" : "other";
}
